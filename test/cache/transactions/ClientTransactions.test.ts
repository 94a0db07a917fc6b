/** How the function of a transaction runs where there is no replica, and keys must be fetched. */
import { assert, layer } from "@effect/vitest"
import { Effect, Option, Result } from "effect"
import * as CacheService from "../../../src/cache/CacheService.ts"
import * as Requests from "../../../src/cache/requests/Requests.ts"
import { RaftCache } from "../../../src/index.ts"

/**
 * Runs `self` as on a client, with the keys `a` and `b` at 1, and `between` after each fetch.
 * Returns its result and the keys of each fetch.
 */
const withoutReplica = <A, E>(
  self: Effect.Effect<A, E, RaftCache.RaftCache>,
  between: (cache: RaftCache.Service) => Effect.Effect<unknown, unknown> = () => Effect.void
) =>
  Effect.gen(function*() {
    yield* RaftCache.setMany([["a", "1"], ["b", "1"]])
    const cache = yield* RaftCache.RaftCache
    const requests = yield* Requests.ofService
    const fetches: Array<string> = []
    const read: Requests.Requests["read"] = (query, ...rest) => {
      if (query._tag === "Fetch") fetches.push(query.keys.join())
      return Effect.tap(requests.read(query, ...rest), Effect.orDie(between(cache)))
    }
    const client = {
      ...cache,
      [CacheService.node]: {
        ...requests,
        backend: { ...requests.backend, local: undefined },
        read
      }
    }
    return { result: yield* Effect.provideService(self, RaftCache.RaftCache, client), fetches }
  })

const both = (tx: RaftCache.Transaction) =>
  Result.succeed(["a", "b"].map((key) => Option.getOrThrow(tx.get(key))).join())

layer(RaftCache.layerMemory)("a transaction without a replica", (it) => {
  it.effect("fetches all keys again for each new one, and so sees one moment", () =>
    Effect.gen(function*() {
      const change = (cache: RaftCache.Service) =>
        Effect.andThen(cache.increment("a"), cache.increment("b"))
      assert.deepStrictEqual(yield* withoutReplica(RaftCache.transaction(both), change), {
        result: "2,2",
        fetches: ["a", "a,b"]
      })
    }))

  it.effect("fetches once if it names its keys", () =>
    Effect.gen(function*() {
      const { fetches } = yield* withoutReplica(RaftCache.transaction(both, { keys: ["a", "b"] }))
      assert.deepStrictEqual(fetches, ["a,b"])
    }))

  it.effect("fetches nothing if it only writes", () =>
    Effect.gen(function*() {
      const writing = RaftCache.transaction((tx) => Result.succeed(tx.set("a", "2")))
      assert.isEmpty((yield* withoutReplica(writing)).fetches)
      assert.deepStrictEqual(yield* RaftCache.getMany(["a"]), [Option.some("2")])
    }))

  it.effect("drops a run that has caught the exception for a key that was not fetched", () =>
    Effect.gen(function*() {
      const catching = RaftCache.transaction((tx) => {
        const value = Result.try(() => Option.getOrThrow(tx.get("a")))
        if (Result.isFailure(value)) tx.set("b", "spoiled")
        return value
      })
      assert.strictEqual((yield* withoutReplica(catching)).result, "1")
      assert.deepStrictEqual(yield* RaftCache.getMany(["b"]), [Option.some("1")])
    }))
})
