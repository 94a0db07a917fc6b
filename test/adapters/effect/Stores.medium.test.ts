/** Effect's stores for Redis must do the same on `layerRedis` as on Redis. */
import * as NodeRedis from "@effect/platform-node/NodeRedis"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Duration, Effect, Fiber, Layer, Schedule, Schema } from "effect"
import { PersistedQueue, Persistence, RateLimiter, Redis } from "effect/persistence"
import { layerRedis } from "../../../src/index.ts"
import { layerCache } from "../../entrypoints/Connected.ts"
import * as RedisPair from "../../redis/conversations/RedisPair.ts"

const ours = Layer.provide(layerRedis, layerCache)

const theirs = Layer.unwrap(
  Effect.map(RedisPair.make, ({ theirs }) => NodeRedis.layer({ socket: theirs as never }))
)

const send = <A = unknown>(line: string) =>
  Redis.Redis.use((redis) => redis.send<A>(...line.split(" ") as [string, ...Array<string>]))

/** The queue `q` as a process has it that starts now. */
const makeQueue = (maxAttempts: number) =>
  PersistedQueue.make({
    name: "q",
    schema: Schema.String,
    maxAttempts,
    retrySchedule: Schedule.spaced(1)
  }).pipe(
    Effect.provideServiceEffect(PersistedQueue.PersistedQueueFactory, PersistedQueue.makeFactory),
    Effect.provideServiceEffect(PersistedQueue.PersistedQueueStore, makeStore)
  )

const makeStore = PersistedQueue.makeStoreRedis({ prefix: "", pollInterval: 5 })

type Queue = PersistedQueue.PersistedQueue<string>

const next = (queue: Queue) =>
  queue.take((element, { attempts }) => Effect.succeed(`${element} ${attempts}`))

/** Takes an element, and works on it until the fiber is interrupted. */
const hold = (queue: Queue) =>
  Effect.gen(function*() {
    const taken = yield* Deferred.make<void>()
    const work = Effect.andThen(Deferred.succeed(taken, undefined), Effect.never)
    return yield* Effect.tap(Effect.forkScoped(queue.take(() => work)), Deferred.await(taken))
  })

const failed = Effect.map(
  send<Array<string>>("LRANGE q:failed 0 -1"),
  (records) =>
    records.map((record) => {
      const { attempts, element, id, lastFailure } = JSON.parse(record)
      return [id, element, attempts, lastFailure.split("\n")[0]]
    })
)

/** Has a quote, a backslash, a character outside of ASCII, and half of a surrogate pair. */
const ODD = "\"\\ü\ud800"

describe.for<readonly [string, Layer.Layer<Redis.Redis, unknown>]>([
  ["layerRedis", ours],
  ...RedisPair.isInstalled ? [["Redis", theirs] as const] : []
])("on %s", ([, layer]) => {
  const provided = <A, E, R>(test: Effect.Effect<A, E, R>) =>
    Effect.provide(Effect.scoped(test), layer)

  it.live("a queue keeps an element that fails every attempt, and its id, until a cleanup", () =>
    Effect.gen(function*() {
      const [queue, id] = [yield* makeQueue(3), "\"\\ü"]
      yield* queue.offer(ODD, { id })
      yield* Effect.replicateEffect(Effect.flip(queue.take(() => Effect.fail("down"))), 3)
      const { cleanup } = yield* makeStore
      yield* cleanup({ timeToLive: Duration.zero, failedTimeToLive: Duration.days(1) })
      assert.deepStrictEqual(yield* failed, [[id, ODD, 3, "Error: down"]])
      yield* Effect.all([queue.offer("refused", { id }), queue.offer("other")])
      assert.strictEqual(yield* next(queue), "other 1")
      yield* cleanup({ timeToLive: Duration.zero, failedTimeToLive: Duration.days(-1) })
      assert.deepStrictEqual(yield* send("KEYS *"), [])
    }).pipe(provided))

  it.live("a queue keeps an element that its schema refuses", () =>
    Effect.gen(function*() {
      const queue = yield* makeQueue(3)
      yield* Effect.all([send(`RPUSH q {"id":"a","element":7}`), queue.offer("b")])
      assert.strictEqual(yield* next(queue), "b 1")
      assert.deepStrictEqual((yield* failed).map((each) => each.slice(0, 3)), [["a", 7, 1]])
    }).pipe(provided))

  it.live("a queue repeats the element of a dead worker, and keeps it after the last attempt", () =>
    Effect.gen(function*() {
      const dead = yield* makeQueue(2)
      yield* Effect.all([dead.offer(ODD, { id: "a" }), Effect.flip(dead.take(Effect.fail))])
      yield* Effect.all([hold(dead), dead.offer("b"), hold(dead)])
      yield* send(`DEL ${(yield* send<Array<string>>("KEYS lock:*")).join(" ")}`)
      assert.strictEqual(yield* next(yield* makeQueue(2)), "b 2")
      assert.deepStrictEqual(yield* failed, [["a", ODD, 2, "Lock expired after final attempt"]])
    }).pipe(provided))

  it.live("a queue delays elements, accepts an id once, and does not count an interruption", () =>
    Effect.gen(function*() {
      const queue = yield* makeQueue(1)
      yield* queue.offer("late", { id: "late", delay: "1 day" })
      yield* queue.offer("soon", { id: "a", delay: 1 })
      yield* queue.offer("refused", { id: "a", deduplicate: "untilExecuted" })
      yield* Fiber.interrupt(yield* hold(queue))
      assert.strictEqual(yield* next(queue), "soon 1")
      yield* queue.offer("refused", { id: "a" })
      yield* queue.offer("again", { id: "a", deduplicate: "untilExecuted" })
      assert.strictEqual(yield* next(queue), "again 1")
      assert.sameMembers(yield* send<Array<string>>("KEYS *"), ["q:delayed", "q:ids"])
    }).pipe(provided))

  it.live("a queue renews the lock of an element in progress", () =>
    Effect.gen(function*() {
      const store = yield* PersistedQueue.makeStoreRedis({ prefix: "", lockRefreshInterval: 5 })
      yield* send(`RPUSH q {"id":"a","element":7}`)
      yield* store.take({ name: "q", maxAttempts: 1, retryDelay: () => Effect.die("") })
      const lock = yield* send<string>("HGET q:owners a")
      yield* send(`PERSIST ${lock}`)
      yield* Effect.repeat(send<number>(`PTTL ${lock}`), {
        until: (millis) => millis > 0,
        schedule: Schedule.spaced(5)
      })
    }).pipe(provided))

  it.live("a persistence has separate stores, whose values have TTLs", () =>
    Effect.gen(function*() {
      const { make } = yield* Persistence.BackingPersistence
      const [users, more] = [yield* make("users*"), yield* make("users2")]
      yield* users.set("a", { n: 1 }, undefined)
      yield* users.setMany([["b", [ODD], Duration.days(1)], ["c", {}, undefined]])
      yield* more.set("a", { n: 2 }, Duration.days(1))
      assert.deepStrictEqual(yield* users.getMany(["c", "x", "b"]), [{}, undefined, [ODD]])
      const ttls = yield* Effect.forEach(
        yield* send<Array<string>>("KEYS *"),
        (key) => Effect.map(send<number>(`PTTL ${key}`), Math.sign)
      )
      assert.sameMembers(ttls, [-1, -1, 1, 1])
      yield* users.remove("a")
      assert.deepStrictEqual(yield* users.getMany(["a", "c"]), [undefined, {}])
      yield* users.clear
      assert.deepStrictEqual([yield* users.get("c"), yield* more.get("a")], [undefined, { n: 2 }])
    }).pipe(Effect.provide(Persistence.layerBackingRedis), provided))

  it.live.each(["fixed-window", "token-bucket"] as const)(
    "a rate limit by %s counts fractions, refuses, and delays",
    (algorithm) =>
      Effect.gen(function*() {
        const { consume } = yield* RateLimiter.RateLimiter
        const take = (tokens: number, onExceeded: "fail" | "delay" = "fail") =>
          Effect.match(
            consume({ algorithm, key: "k", limit: 3, window: "30 days", tokens, onExceeded }),
            {
              onFailure: ({ reason }) => reason._tag,
              onSuccess: ({ delay, remaining }) => [remaining, Math.round(Duration.toDays(delay))]
            }
          )
        assert.deepStrictEqual(
          yield* Effect.all([take(0.5), take(2), take(1), take(0.5), take(1, "delay")]),
          [
            [2.5, 0],
            [0.5, 0],
            "RateLimitExceeded",
            [0, 0],
            [-1, algorithm === "fixed-window" ? 30 : 10]
          ]
        )
      }).pipe(
        Effect.provide(Layer.provide(RateLimiter.layer, RateLimiter.layerStoreRedis())),
        provided
      )
  )

  it.live("an adaptive rate limit begins a cooldown after a refusal", () =>
    Effect.gen(function*() {
      const store = yield* RateLimiter.makeStoreRedis()
      const key = { key: "k", tokens: 1 }
      const consume = store.adaptiveConsume({
        ...key,
        fallbackLimit: 10,
        fallbackWindow: Duration.days(1)
      })
      const { epoch, phase } = yield* consume
      yield* store.adaptiveFeedback({ ...key, epoch, status: 429, retryAfter: Duration.hours(1) })
      const after = yield* consume
      assert.deepStrictEqual(
        [phase, after.phase, Math.round(Duration.toHours(after.delay))],
        ["inactive", "cooldown", 1]
      )
    }).pipe(provided))
})
