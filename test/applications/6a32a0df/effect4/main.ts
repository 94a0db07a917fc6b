/** Runs everything: `node main.js FOLDER PORT`, where the folder takes the data. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { program } from "./Effects.js"
import { values } from "./Exports.js"
import * as Promises from "./Promises.js"

assert.equal(values.includes(undefined), false)
await Promises.run(process.argv[2]!, process.argv[3]!)
await Effect.runPromise(program)

console.log("passed")
