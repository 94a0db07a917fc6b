/** `failFast`, `maxWait` and `timedOut` with Effect. test/promise has their rules. */
import { expect, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer, References } from "effect"
import { KeyValueStore } from "effect/persistence/KeyValueStore"
import { Redis } from "effect/persistence/Redis"
import { TestClock } from "effect/testing"
import { layerKeyValueStore, layerRedis, Lease, RaftCache } from "../../../src/index.ts"
import { freePorts } from "../../process/Cluster.ts"

const prefix = "a:"

const Down = Layer.unwrap(Effect.promise(async () => {
  const at = `127.0.0.1:${(await freePorts(1))[0]}`
  return RaftCache.layerClient({ at, wait: false, failFast: true, requestTimeout: 20 })
})).pipe(Layer.tap((cache) => Effect.provide(Effect.ignore(RaftCache.ready), cache)))

const Stores = Layer.mergeAll(
  layerKeyValueStore({ prefix }),
  layerRedis
).pipe(Layer.provideMerge(Down), Layer.provide(Layer.succeed(References.MinimumLogLevel, "None")))

const failsFast = <R>(call: Effect.Effect<unknown, unknown, R>) =>
  Effect.map(Effect.flip(call), (error) => JSON.stringify(error).includes("(failFast)"))

it.live("failFast fails calls, but not those of the adapters or invalidations", () =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache

    const withoutFailFast: Array<Effect.Effect<unknown, unknown, RaftCache.RaftCache>> = [
      RaftCache.invalidateTags(["a"]),
      (yield* KeyValueStore).get("a"),
      (yield* Redis).send("GET", "a")
    ]
    expect(yield* failsFast(cache.get("a"))).toBe(true)
    expect(yield* failsFast(cache.set("a", "1"))).toBe(true)
    expect(yield* Effect.forEach(withoutFailFast, failsFast)).toEqual(
      withoutFailFast.map(() => false)
    )
  }).pipe(Effect.provide(Stores)))

it.live("a loop that retries at once lets the event loop run, so the client can reconnect", () =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    let hasTurned = false
    setImmediate(() => hasTurned = true)
    yield* Effect.repeat(Effect.flip(cache.get("a")), { times: 3 })
    expect(hasTurned).toBe(true)
  }).pipe(Effect.provide(Stores)))

it.effect("maxWait follows the clock of the application", () =>
  Effect.gen(function*() {
    yield* Lease.acquire("a", { ttl: "1 day" })
    const waiting = yield* Effect.forkChild(Lease.acquire("a", { maxWait: Duration.minutes(1) }))
    yield* TestClock.adjust("1 minute")
    expect(yield* Effect.flip(Fiber.join(waiting))).toMatchObject({ timedOut: true })
  }).pipe(Effect.provide(RaftCache.layerMemory)))
