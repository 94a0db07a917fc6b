// Uses the services of effect/persistence while its test kills the leader, and prints the results.
import { Effect, Exit, Fiber, Layer, Queue, Schema } from "effect"
import { KeyValueStore, PersistedQueue, Persistence, RateLimiter, Redis } from "effect/persistence"
import { layerKeyValueStore, layerRedis, RaftCache } from "raftcache"

const options = { ...JSON.parse(process.argv[2]), requestTimeout: "1 minute" }

const services = Layer.mergeAll(
  Layer.provide(PersistedQueue.layer, PersistedQueue.layerStoreRedis({ pollInterval: 20 })),
  Layer.provide(RateLimiter.layer, RateLimiter.layerStoreRedis()),
  Persistence.layerBackingRedis,
  layerKeyValueStore({ prefix: "store:" })
).pipe(
  Layer.provideMerge(layerRedis),
  Layer.provide("at" in options ? RaftCache.layerClient(options) : RaftCache.layer(options))
)

const program = Effect.gen(function*() {
  const redis = yield* Redis.Redis
  const store = yield* KeyValueStore.KeyValueStore
  const limiter = yield* RateLimiter.RateLimiter
  const persisted = yield* (yield* Persistence.BackingPersistence).make("persisted")
  const queue = yield* PersistedQueue.make({ name: "jobs", schema: Schema.Number })
  const messages = yield* redis.subscribe("news")
  const stop = yield* Effect.forkChild(redis.send("BLPOP", "stop", "0"))
  const add = store.modify("count", (text) => String(Number(text) + 1))
  const taken = []
  let [rounds, allowed] = [0, 0]
  yield* store.set("count", "0")
  while (stop.pollUnsafe() === undefined) {
    yield* Effect.all([add, add], { concurrency: 2 })
    yield* queue.offer(rounds)
    yield* queue.take((job) => Effect.sync(() => taken.push(job)))
    for (const algorithm of ["fixed-window", "token-bucket"]) {
      const limit = { key: algorithm, algorithm, limit: 3, window: "1 day", onExceeded: "fail" }
      if (Exit.isSuccess(yield* Effect.exit(limiter.consume(limit)))) allowed++
    }
    yield* persisted.set("last", { rounds: ++rounds }, undefined)
    console.log(`round ${rounds}`)
  }
  yield* redis.send("PUBLISH", "news", "done")
  return {
    rounds,
    allowed,
    taken,
    count: yield* store.get("count"),
    last: yield* persisted.get("last"),
    popped: yield* Fiber.join(stop),
    message: (yield* Queue.take(messages)).message
  }
})

const results = await Effect.runPromise(Effect.provide(Effect.scoped(program), services))
console.log(`results ${JSON.stringify(results)}`)
