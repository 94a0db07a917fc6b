import { Clock, Deferred, Effect, Layer } from "effect"
import { Redis } from "effect/persistence/Redis"
import { expect, it } from "vitest"
import { layerRedis, RaftCache } from "../../src/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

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

it.each<readonly [string, Effect.Effect<unknown, unknown, RaftCache.RaftCache | Redis>]>([
  ["command", RaftCache.command(["BLPOP", "jobs", 0])],
  ["layerRedis", Redis.use(({ send }) => send("BLPOP", "jobs", "0"))]
])(
  "workers that end with their scope lose no job of %s",
  (_, take) =>
    simulate({ nodes: 1, seed: 1 }, async (cluster) => {
      const [jobs, workers] = [2_000, 10]
      let taken = 0
      // It ends while the replies of the other workers are arriving.
      const deployment = (count: number) =>
        Effect.scoped(Effect.gen(function*() {
          const [enough, last] = [yield* Deferred.make<void>(), taken + count]
          const work = Effect.map(
            take,
            () => ++taken >= last && Deferred.doneUnsafe(enough, Effect.void)
          )
          yield* Effect.replicateEffect(Effect.forkScoped(Effect.forever(work)), workers)
          yield* Deferred.await(enough)
        }))
      const program = Effect.gen(function*() {
        yield* RaftCache.command(["RPUSH", "jobs", ...Array(jobs).keys()])
        for (let count = 1; count <= workers; count++) yield* deployment(count)
        return yield* RaftCache.command(["LLEN", "jobs"])
      })
      const layer = Layer.provideMerge(layerRedis, RaftCache.layerClient(cluster.url))
      expect(await Effect.runPromise(Effect.provide(program, layer))).toBe(jobs - taken)
    })
)
