import { Effect, Layer, ManagedRuntime, Option, Schema } from "effect"
import { TestClock } from "effect/testing"
import { assert, it } from "vitest"
import { RaftCache } from "../../src/index.ts"

it("a direct read of Effect 4 is synchronous", async () => {
  // The clock stands still, so that no slice of direct reads ends on a slow machine.
  const runtime = ManagedRuntime.make(Layer.provideMerge(RaftCache.layerMemory, TestClock.layer()))
  const numbers = RaftCache.collection(Schema.Finite, { prefix: "n:" })
  await runtime.runPromise(numbers.getOrSet("1", Effect.succeed(1)))
  const reads = Effect.all([
    Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get("n:1")),
    RaftCache.getMany(["n:1"]),
    RaftCache.getOrSet("n:1", Effect.succeed("2"), { ttl: "1 hour" }),
    numbers.get("1"),
    numbers.getMany(["2"]),
    numbers.getOrSet("1", Effect.succeed(2))
  ])
  assert.deepStrictEqual(
    runtime.runSync(RaftCache.withRequestOptions({ reads: "stale" })(reads)),
    [Option.some("1"), [Option.some("1")], "1", Option.some(1), [Option.none()], 1]
  )
  await runtime.dispose()
})
