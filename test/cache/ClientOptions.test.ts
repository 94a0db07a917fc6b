/** `failFast`, `maxWait` and `timedOut` with Effect 3. test/promise has their rules. */
import { PersistedQueue, Persistence, RateLimiter } from "@effect/experimental"
import { KeyValueStore } from "@effect/platform/KeyValueStore"
import { expect, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer, Logger, LogLevel, TestClock } from "effect"
import * as Experimental from "../../src/adapters/effect/Experimental.js"
import { layerKeyValueStore } from "../../src/adapters/effect/Platform.js"
import { Lease, RaftCache } from "../../src/index.js"
import { freePorts } from "../process/Cluster.js"

const prefix = "a:"

const Down = Layer.unwrapEffect(Effect.promise(async () => {
  const at = `127.0.0.1:${(await freePorts(1))[0]}`
  return RaftCache.layerClient({ at, wait: false, failFast: true, requestTimeout: 20 })
})).pipe(Layer.tap((cache) => Effect.provide(Effect.ignore(RaftCache.ready), cache)))

const Stores = Layer.mergeAll(
  layerKeyValueStore({ prefix }),
  Experimental.layerBackingPersistence({ prefix }),
  Experimental.layerRateLimiterStore({ prefix }),
  Experimental.layerPersistedQueueStore({ prefix })
).pipe(Layer.provideMerge(Down), Layer.provide(Logger.minimumLogLevel(LogLevel.None)))

const failsFast = <R>(call: Effect.Effect<unknown, unknown, R>) =>
  Effect.map(Effect.flip(call), (error) => JSON.stringify(error).includes("(failFast)"))

it.scopedLive("failFast fails calls, but not those of the adapters or invalidations", () =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    const window = { key: "a", limit: 1, tokens: 1, refillRate: Duration.seconds(1) }
    const item = { element: 1, id: "a", isCustomId: false, name: "a" }
    const patient: Array<Effect.Effect<unknown, unknown, RaftCache.RaftCache>> = [
      RaftCache.invalidateTags(["a"]),
      (yield* KeyValueStore).get("a"),
      (yield* (yield* Persistence.BackingPersistence).make("a")).get("a"),
      (yield* RateLimiter.RateLimiterStore).fixedWindow(window),
      (yield* PersistedQueue.PersistedQueueStore).offer(item)
    ]
    expect(yield* failsFast(cache.get("a"))).toBe(true)
    expect(yield* failsFast(cache.set("a", "1"))).toBe(true)
    expect(yield* Effect.forEach(patient, failsFast)).toEqual(patient.map(() => false))
  }).pipe(Effect.provide(Stores)))

it.live("a loop that retries at once lets the event loop run, so the client can reconnect", () =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    let hasTurned = false
    setImmediate(() => hasTurned = true)
    yield* Effect.repeatN(Effect.flip(cache.get("a")), 3)
    expect(hasTurned).toBe(true)
  }).pipe(Effect.provide(Stores)))

it.scoped("maxWait follows the clock of the application", () =>
  Effect.gen(function*() {
    yield* Lease.acquire("a", { ttl: "1 day" })
    const waiting = yield* Effect.fork(Lease.acquire("a", { maxWait: Duration.minutes(1) }))
    yield* TestClock.adjust("1 minute")
    expect(yield* Effect.flip(Fiber.join(waiting))).toMatchObject({ timedOut: true })
  }).pipe(Effect.provide(RaftCache.layerMemory)))
