/** Runs everything. */
import * as Caches from "./Caches.js"
import * as Core from "./Core.js"
import * as Simulations from "./Simulations.js"
import * as SlowLinks from "./SlowLinks.js"

Core.run()
SlowLinks.run()
await Caches.run()
await Simulations.run()

console.log("passed")
