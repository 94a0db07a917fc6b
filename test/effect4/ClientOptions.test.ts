/** `failFast`, `maxWait` and `timedOut` with Effect 4. test/promise has their rules. */
import { Duration, Effect, Layer, Logger } from "effect-4"
import { KeyValueStore } from "effect-4/persistence/KeyValueStore"
import { Redis } from "effect-4/persistence/Redis"
import { expect, it } from "vitest"
import { layerKeyValueStore, layerRedis, Lease, RaftCache } from "../../src/effect4/index.js"
import { serve } from "../entrances/Connected.js"
import { freePorts } from "../process/Cluster.js"

const withStores = <E>(cache: Layer.Layer<RaftCache.RaftCache, E>, logged: Array<unknown> = []) =>
  Effect.provide(
    Layer.merge(layerRedis, layerKeyValueStore({ prefix: "s:" })).pipe(
      Layer.provideMerge(cache),
      Layer.provide(Logger.layer([
        Logger.make(({ logLevel, message }) => logLevel === "Warn" && logged.push(`${message}`))
      ]))
    )
  )

it("failFast fails calls, but not those of the adapters", async () => {
  const at = `127.0.0.1:${(await freePorts(1))[0]}`
  const Down = RaftCache.layerClient({ at, wait: false, failFast: true, requestTimeout: 20 })
  const waited = { cause: { message: expect.stringMatching(/^(?!.*failFast)/) } }
  await Effect.gen(function*() {
    yield* Effect.flip(RaftCache.ready)
    expect((yield* Effect.flip(RaftCache.command(["GET", "a"]))).message).toContain("failFast")
    expect(yield* Effect.flip((yield* KeyValueStore).get("a"))).toMatchObject(waited)
    expect(yield* Effect.flip((yield* Redis).send("GET", "a"))).toMatchObject(waited)
  }).pipe(withStores(Down), Effect.runPromise)
})

it("maxWait takes a Duration, and its error has timedOut", () =>
  Effect.gen(function*() {
    yield* Lease.acquire("a")
    const held = Lease.hold("a", () => Effect.void, { maxWait: Duration.millis(5) })
    expect(yield* Effect.flip(held)).toMatchObject({ _tag: "Unavailable", timedOut: true })
  }).pipe(Effect.scoped, withStores(RaftCache.layerMemory), Effect.runPromise))

it("a blocking command causes a warning, except in the service Redis, where it waits", async () => {
  const logged: Array<unknown> = []
  await Effect.gen(function*() {
    yield* (yield* Redis).send("BLPOP", "q", "0.001")
    yield* RaftCache.command(["BRPOP", "q", 1])
  }).pipe(withStores(RaftCache.layerClient(await serve()), logged), Effect.runPromise)
  expect(logged).toEqual([expect.stringContaining("BRPOP has returned null")])
})
