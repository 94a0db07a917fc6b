/** Runs everything. */
import * as Reads from "./Reads.js"
import * as Refreshes from "./Refreshes.js"

Reads.run()
await Refreshes.run()

console.log("passed")
