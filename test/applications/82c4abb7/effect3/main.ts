/** Runs everything. */
import { Effect, Logger, LogLevel } from "effect"
import { program } from "./Effects.js"
import * as SlowDisks from "./SlowDisks.js"

SlowDisks.run()
await Effect.runPromise(Logger.withMinimumLogLevel(program, LogLevel.None))

console.log("passed")
