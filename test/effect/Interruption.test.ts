import { Clock, Effect } from "effect"
import { expect, it } from "vitest"
import { RaftCache } from "../../src/index.js"
import { simulate } from "../../src/testing/promise/index.js"

it("an interrupted read does not delay the end of its client in an outage", () =>
  simulate({ nodes: 1, seed: 1 }, async (cluster) => {
    const program = Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* Effect.promise(() => cluster.crash("n1"))
      yield* Effect.timeoutOption(cache.get("a"), 50)
      return yield* Clock.currentTimeMillis
    })
    const ended = await Effect.runPromise(
      Effect.provide(program, RaftCache.layerClient(cluster.url))
    )
    expect(Date.now() - ended).toBeLessThan(10)
  }))

it("a write whose fiber ends with its scope is still sent", () =>
  simulate({ nodes: 1, seed: 1 }, async (cluster) => {
    const program = Effect.andThen(
      Effect.forkScoped(RaftCache.setMany([["a", "1"]])),
      Effect.yieldNow
    )
    const run = <A, E>(effect: Effect.Effect<A, E, RaftCache.RaftCache>) =>
      Effect.runPromise(Effect.provide(effect, RaftCache.layerClient(cluster.url)))
    await run(Effect.scoped(program))
    expect(await run(RaftCache.getMany(["a"]))).toMatchObject([{ value: "1" }])
  }))
