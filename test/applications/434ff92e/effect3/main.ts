/** Limits the wait for a lock, and tells a timeout from other errors. */
import { Effect, Logger, LogLevel } from "effect"
import assert from "node:assert/strict"
import { Lease, RaftCache } from "raftcache"

/** This only has to compile. */
export const client = RaftCache.layerClient({ at: "127.0.0.1:6379", failFast: true })

const options: Lease.WaitOptions = { maxWait: "20 millis", ttl: "1 minute" }

const program = Effect.gen(function*() {
  yield* Lease.acquire("report", options)
  const error = yield* Effect.flip(Lease.hold("report", () => Effect.void, options))
  const timedOut: boolean | undefined = error._tag === "Unavailable" && error.timedOut
  assert.equal(timedOut, true)
}).pipe(Effect.scoped, Effect.provide(RaftCache.layerMemory))

await Effect.runPromise(Logger.withMinimumLogLevel(program, LogLevel.None))

console.log("passed")
