/** Uses the cache, its adapters and a state machine. */
import { MessageStorage, RunnerStorage, ShardingConfig } from "@effect/cluster"
import { Persistence, RateLimiter } from "@effect/experimental"
import { KeyValueStore } from "@effect/platform"
import { Duration, Effect, Either, Layer, Option, Schema, Stream } from "effect"
import assert from "node:assert/strict"
import { Keys, Lease, Messages, RaftCache, StateMachine } from "raftcache"
import { layerMessageStorage, layerRunnerStorage } from "raftcache/cluster"
import * as Experimental from "raftcache/experimental"
import { layerKeyValueStore } from "raftcache/platform"

const Visits = RaftCache.collection(Schema.Struct({ count: Schema.Int }), { prefix: "visits:" })
const News = Messages.channel("news", Schema.Int)

export const operations = Effect.gen(function*() {
  yield* RaftCache.ready
  yield* RaftCache.setMany([["a", "1", { ttl: Duration.hours(1) }], ["b", "2"]])
  assert.equal(yield* RaftCache.setIfAbsent("a", "3", { ttl: "1 minute" }), false)
  assert.deepEqual(yield* RaftCache.getMany(["a", "z"]), [Option.some("1"), Option.none()])
  assert.deepEqual(yield* RaftCache.getAndTouch("a", 60_000), Option.some("1"))
  assert.equal(yield* RaftCache.expire("a", Duration.infinity), true)
  assert.deepEqual(yield* RaftCache.ttl("a"), Option.some(Duration.infinity))
  assert.equal(yield* RaftCache.deleteMany(["b"]), 1)
  assert.equal(yield* RaftCache.getOrSet("b", Effect.succeed("2"), { ttl: "1 hour" }), "2")
  yield* Visits.set("home", { count: 1 })
  yield* Visits.modify("home", ({ count }) => ({ count: count + 1 }))
  assert.deepEqual([...yield* Stream.runCollect(Visits.entries())], [["home", { count: 2 }]])
  assert.deepEqual(
    yield* Stream.runHead(Keys.changes("", { after: 0 })),
    Option.some({ _tag: "Reset" })
  )
  const news = yield* News.subscribe
  yield* Lease.hold(
    "desk",
    (lease) => RaftCache.transaction((tx) => Either.right(tx.delete("a")), { lease })
  )
  yield* News.publish(yield* Lease.singleton("desk", () => Effect.succeed(7), { ttl: "5 seconds" }))
  assert.deepEqual(yield* Stream.runHead(news), Option.some(7))
  assert.equal(yield* Keys.deletePrefix("visits:"), 1)
}).pipe(RaftCache.withRequestOptions({ reads: "linearizable" }), Effect.scoped)

const Adapters = Layer.mergeAll(
  layerKeyValueStore({ prefix: "kv:" }),
  Experimental.layerBackingPersistence({ prefix: "backing:" }),
  Experimental.layerPersistence({ prefix: "results:" }),
  Experimental.layerPersistedQueueStore({ prefix: "queue:" }),
  Layer.provide(RateLimiter.layer, Experimental.layerRateLimiterStore({ prefix: "limit:" })),
  layerMessageStorage({ prefix: "messages:", keepFinished: "2 days" }),
  layerRunnerStorage({ prefix: "runners:", shardLockExpiration: "35 seconds" })
).pipe(Layer.provide(ShardingConfig.layerDefaults))

export const adapters = Effect.gen(function*() {
  const store = yield* KeyValueStore.KeyValueStore
  yield* store.set("a", "1")
  assert.deepEqual(yield* store.modify("a", (text) => `${text}2`), Option.some("12"))
  const backing = yield* (yield* Persistence.BackingPersistence).make("store")
  yield* backing.set("a", { b: 1 }, Option.none())
  assert.deepEqual(yield* backing.get("a"), Option.some({ b: 1 }))
  const limiter = yield* RateLimiter.RateLimiter
  assert.equal((yield* limiter.consume({ key: "a", limit: 5, window: "1 hour" })).remaining, 4)
  assert.deepEqual(yield* (yield* RunnerStorage.RunnerStorage).getRunners, [])
  assert.deepEqual(yield* (yield* MessageStorage.MessageStorage).unprocessedMessages([]), [])
}).pipe(Effect.scoped, Effect.provide(Adapters))

export const Counter = StateMachine.make({
  name: "counter",
  command: Schema.Int,
  initial: 0,
  apply: (count, add) => [count + add, count + add],
  part: Schema.Int,
  snapshot: (count) => [count],
  restore: ([count]) => count!
})

export const counting = Effect.gen(function*() {
  assert.equal(yield* Counter.submit(2), 2)
  assert.equal(yield* Counter.read((count) => count), 2)
})
