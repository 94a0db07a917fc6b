/** Uses each module of `raftcache/effect4`. */
import { Effect, Option, Result, Schema, Stream } from "effect"
import assert from "node:assert/strict"
import { Keys, Lease, Messages, RaftCache } from "raftcache/effect4"

const Visits = RaftCache.collection(Schema.Struct({ count: Schema.Int }), { prefix: "visits:" })
const News = Messages.channel("news", Schema.Int)

export const program = Effect.gen(function*() {
  const cache = yield* RaftCache.RaftCache
  yield* cache.set("a", "1", { ttl: "1 hour" })
  assert.deepEqual(yield* cache.get("a", "stale"), Option.some("1"))
  assert.equal(yield* RaftCache.getOrSet("b", Effect.succeed("2"), { ttl: "1 hour" }), "2")
  assert.equal((yield* Effect.flip(cache.increment("a", 0.5)))._tag, "Invalid")
  yield* Visits.set("home", { count: 1 })
  yield* Visits.modify("home", ({ count }) => ({ count: count + 1 }))
  assert.deepEqual(yield* Stream.runCollect(Visits.entries()), [["home", { count: 2 }]])
  const news = yield* News.subscribe
  yield* Lease.hold(
    "desk",
    (lease) => RaftCache.transaction((tx) => Result.succeed(tx.delete("a")), { lease })
  )
  yield* News.publish(yield* Lease.singleton("desk", () => Effect.succeed(7)))
  assert.deepEqual(yield* Stream.runHead(news), Option.some(7))
  assert.equal(yield* Keys.size(), 2)
  assert.equal(yield* Keys.deletePrefix("visits:"), 1)
}).pipe(
  RaftCache.withRequestOptions({ timeout: "5 seconds" }),
  Effect.scoped,
  Effect.provide(RaftCache.layerMemory)
)
