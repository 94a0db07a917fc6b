/** The metrics of an embedded node. */
import { Effect } from "effect"
import { expect, it } from "vitest"
import { RaftCache } from "../../src/index.ts"
import { samplesOf } from "../live/metrics/Samples.ts"

it("the metrics are current each time", async () => {
  const program = Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    const before = yield* cache.metrics!
    yield* cache.set("a", "1")
    return [before, yield* RaftCache.metrics].map((text) => samplesOf(text)["keys"])
  })
  expect(await Effect.runPromise(Effect.provide(program, RaftCache.layerMemory))).toEqual([0, 1])
})

it("a read counts once, although it is first tried directly", async () => {
  const program = Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    const computed = RaftCache.getOrSet("a", Effect.succeed("1"), { ttl: "1 hour" })
    yield* Effect.all([cache.get("a"), computed, computed, cache.get("a")])
    return samplesOf(yield* RaftCache.metrics)
  })
  expect(await Effect.runPromise(Effect.provide(program, RaftCache.layerMemory)))
    .toMatchObject({ keyspace_hits_total: 2, keyspace_misses_total: 2 })
})
