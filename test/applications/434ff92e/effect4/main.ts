/** Runs everything. */
import { Effect } from "effect"
import { program } from "./Effects.js"
import * as Promises from "./Promises.js"

await Promises.run()
await Effect.runPromise(program)

console.log("passed")
