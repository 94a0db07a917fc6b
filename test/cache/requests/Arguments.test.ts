/**
 * Mistakes that only the API for Effect allows. test/entrypoints/Calls.ts has those of all APIs.
 */
import { assert, layer } from "@effect/vitest"
import { Cause, Duration, Effect, Option } from "effect"
import { TestClock } from "effect/testing"
import { Messages, RaftCache } from "../../../src/index.ts"

/** The error or defect of an effect, as text. */
const problemOf = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.matchCause(effect, {
    onFailure: (cause) => String(Cause.squash(cause)),
    onSuccess: () => ""
  })

layer(RaftCache.layerMemory)("a call", (it) => {
  it.effect("is refused at once if it would do something else than it says", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const setMany = RaftCache.setMany as (...given: Array<unknown>) => Effect.Effect<unknown>
      const within = (options: unknown) => RaftCache.withRequestOptions(options as never)
      const calls: Array<[Effect.Effect<unknown, unknown, RaftCache.RaftCache>, string]> = [
        [cache.get("a", "Stale" as never), `reads: "Stale" is not a mode`],
        [RaftCache.getMany(["a"], { reads: "stale" } as never), "reads: an object is not a mode"],
        [cache.set("a", "1", Duration.seconds(1) as never), `Pass { ttl: "60 seconds" }`],
        [setMany([["a", "1"]], { ttl: 1 }), "the TTL in each entry"],
        [within({ timeout: NaN })(cache.set("a", "1")), "timeout: NaN is not a duration"],
        [within(200)(cache.set("a", "1")), "the options are a number"],
        [RaftCache.transaction((tx) => tx.set("a", "1") as never), "did not return a Result"],
        [Effect.scoped(Messages.channel({} as never).subscribe), "the channel is an object"]
      ]
      for (const [call, text] of calls) {
        const problem = yield* problemOf(call)
        assert.match(problem, /^Invalid: /)
        assert.include(problem, text)
      }
      assert.deepStrictEqual(yield* cache.get("a"), Option.none())
    }))

  it.effect("with an iterator does the same each time it is run", () =>
    Effect.gen(function*() {
      const entries = new Map([["b", "1"], ["c", "2"]])
      const both = Effect.andThen(
        RaftCache.setMany(entries.entries()),
        RaftCache.deleteMany(entries.keys())
      )
      assert.deepStrictEqual([yield* both, yield* both], [2, 2])
    }))

  it.effect("of getOrSet with an infinite staleFor computes again only after its ttl", () =>
    Effect.gen(function*() {
      const get = (key: string, ttl: Duration.Input, next: string) =>
        RaftCache.getOrSet(key, Effect.succeed(next), { ttl, staleFor: Infinity })
      const both = (next: string) =>
        Effect.all([get("hourly", "1 hour", next), get("once", Infinity, next)])
      for (let count = 0; count < 20; count++) {
        assert.deepStrictEqual(yield* both(String(count)), ["0", "0"])
      }
      yield* TestClock.adjust("2 hours")
      assert.deepStrictEqual(yield* both("new"), ["0", "0"])
      const refreshed = yield* Effect.repeat(both("new"), { until: ([hourly]) => hourly === "new" })
      assert.deepStrictEqual(refreshed, ["new", "0"])
    }))
})
