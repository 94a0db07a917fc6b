import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema } from "effect"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { failing } from "../../../src/testing/effect/ClusterTest.ts"

const numbers = RaftCache.collection(Schema.Number, { prefix: "n:" })

const stale = RaftCache.withRequestOptions({ reads: "stale" })

const reads = [
  Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get("n:1")),
  RaftCache.getMany(["n:1"]),
  RaftCache.getOrSet("n:1", Effect.succeed("2"), { ttl: "1 hour" }),
  numbers.get("1"),
  numbers.getMany(["2"]),
  numbers.getOrSet("1", Effect.succeed(2))
] as const

describe("a direct read with Effect", () => {
  it.effect("is synchronous", () =>
    Effect.gen(function*() {
      yield* numbers.getOrSet("1", Effect.succeed(1))
      const runSync = Effect.runSyncWith(yield* Effect.context<RaftCache.RaftCache>())
      assert.deepStrictEqual(
        runSync(stale(Effect.all(reads))),
        [Option.some("1"), [Option.some("1")], "1", Option.some(1), [Option.none()], 1]
      )
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.effect("fails if a test makes all requests fail", () =>
    Effect.gen(function*() {
      yield* numbers.getOrSet("1", Effect.succeed(1))
      const outcomes = yield* failing("Unavailable")(stale(Effect.all(reads, { mode: "result" })))
      assert.deepStrictEqual(outcomes.map(({ _tag }) => _tag), reads.map(() => "Failure"))
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})
