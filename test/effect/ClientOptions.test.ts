/** `failFast`, `maxWait` and `timedOut` with Effect 4. test/promise has their rules. */
import { Duration, Effect, Layer } from "effect"
import { KeyValueStore } from "effect/persistence/KeyValueStore"
import { Redis } from "effect/persistence/Redis"
import { expect, it } from "vitest"
import { layerKeyValueStore, layerRedis, Lease, RaftCache } from "../../src/index.ts"
import { freePorts } from "../process/Cluster.ts"

const withStores = <E>(cache: Layer.Layer<RaftCache.RaftCache, E>) =>
  Effect.provide(
    Layer.provideMerge(Layer.merge(layerRedis, layerKeyValueStore({ prefix: "s:" })), cache)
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
