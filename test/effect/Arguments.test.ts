/** Mistakes that only Effect allows. test/entrypoints/Calls.ts has those of all APIs. */
import { Cause, Duration, Effect, Exit, Option, Schema } from "effect"
import { assert, it } from "vitest"
import { RaftCache } from "../../src/index.ts"

const run = <E>(test: Effect.Effect<void, E, RaftCache.RaftCache>) =>
  Effect.runPromise(Effect.provide(test, RaftCache.layerMemory))

it("a call is refused if it would do something else than it says", () =>
  run(Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    const setMany = RaftCache.setMany as (...given: Array<unknown>) => Effect.Effect<unknown>
    const counts = RaftCache.collection(Schema.Number, { prefix: "" })
    const calls: Array<[Effect.Effect<unknown, unknown, RaftCache.RaftCache>, string]> = [
      [cache.get("a", "Stale" as never), `reads: "Stale" is not a mode`],
      [cache.set("a", "1", { ttl: { seconds: NaN } }), "is not a duration"],
      [cache.set("a", "1", Duration.seconds(1) as never), `Pass { ttl: "60 seconds" }`],
      [setMany([["a", "1"]], { ttl: 1 }), "the TTL in each entry"],
      [counts.set("a", 1, 60 as never), "the options are a number"],
      [counts.setMany(["a1"] as never), "an entry is a string"],
      [RaftCache.withRequestOptions(200 as never)(cache.set("a", "1")), "the options are a number"],
      [RaftCache.transaction((tx) => tx.set("a", "1") as never), "did not return a Result"]
    ]
    for (const [call, text] of calls) {
      const exit = yield* Effect.exit(call)
      const problem = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
      assert.instanceOf(problem, RaftCache.Invalid, text)
      assert.include(problem.message, text)
    }
    assert.isTrue(Option.isNone(yield* cache.get("a")))
  })))

it("takes a duration by its parts, an iterator more than once, and an infinite number", () =>
  run(Effect.gen(function*() {
    const entries = [["b", "1", { ttl: { hours: 1, minutes: undefined } }]] as const
    const both = Effect.andThen(
      RaftCache.setMany(entries.values()),
      RaftCache.deleteMany(["b"].values())
    )
    assert.deepStrictEqual([yield* both, yield* both], [1, 1])
    const counts = RaftCache.collection(Schema.Number, { prefix: "" })
    yield* counts.set("c", Infinity)
    assert.strictEqual(Option.getOrThrow(yield* counts.get("c")), Infinity)
  })))
