/** Caches calls, and asks for replies of a given shape. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { RaftCache } from "raftcache"

const options: RaftCache.CachedCallsOptions = { prefix: "app:", ttl: "5 minutes" }
const calls: RaftCache.CachedCalls = RaftCache.cachedCalls(options)
const storing: RaftCache.CachedCallOptions<number> = { tags: (count) => [count.toFixed()] }

export const program = Effect.gen(function*() {
  const count: number = yield* calls.get("orders", Effect.succeed(3), storing)
  assert.equal(yield* calls.get("orders", Effect.succeed(4)), count)
  yield* calls.invalidate("orders")
  assert.equal(yield* Effect.flip(calls.get("orders", Effect.fail("down"))), "down")

  const length: number = yield* RaftCache.command(["RPUSH", "teas", "green"], { as: "number" })
  const teas = yield* RaftCache.command(["LRANGE", "teas", 0, length], { as: "strings" })
  assert.deepEqual(teas.map((tea) => tea.toUpperCase()), ["GREEN"])
}).pipe(Effect.provide(RaftCache.layerMemory))
