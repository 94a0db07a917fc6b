/** Runs everything: `node main.js FOLDER PORT`, where the folder takes the data. */
import { Effect, Logger, LogLevel } from "effect"
import assert from "node:assert/strict"
import { RaftCache, StateMachine } from "raftcache"
import { ClusterTest } from "raftcache/testing"
import { adapters, Counter, counting, operations } from "./Effects.js"
import { values } from "./Exports.js"

assert.equal(values.includes(undefined), false)

const node = { id: "n1", peers: `n1=127.0.0.1:${process.argv[3]!}`, data: process.argv[2]! }

await Effect.gen(function*() {
  yield* Effect.provide(operations, RaftCache.layer(node))
  yield* Effect.provide(adapters, RaftCache.layerMemory)
  yield* Effect.provide(counting, StateMachine.layerMemory(Counter))
}).pipe(Logger.withMinimumLogLevel(LogLevel.None), Effect.runPromise)

await ClusterTest.run({ seeds: 1 }, ClusterTest.on("n2", operations))

console.log("passed")
