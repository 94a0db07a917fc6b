/** Runs everything. */
import * as Core from "./Core.js"
import * as Simulations from "./Simulations.js"

Core.run()
await Simulations.run()

console.log("passed")
