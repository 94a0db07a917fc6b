import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Option, Result } from "effect"
import { TestClock } from "effect/testing"
import * as Lease from "../../src/cache/locks/Lease.ts"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as Requests from "../../src/cache/requests/Requests.ts"
import * as Command from "../../src/contract/Command.ts"

describe("the cache in memory under TestClock", () => {
  it.effect("answers although the clock stands still", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("a", "1")
      assert.deepStrictEqual(yield* cache.get("a"), Option.some("1"))
      yield* RaftCache.ready
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.effect("shows a write in its status as soon as it has acknowledged it", () =>
    Effect.gen(function*() {
      const { node } = (yield* Requests.ofService).backend.local!
      const set = Command.encodeCall(Command.words("set", "a", "1"))
      let acknowledged: unknown
      // Both are applied in one batch, of which the core learns a turn later.
      const index = yield* Effect.callback<number>((resume) => {
        node.write(set, (outcome) => void (acknowledged = outcome))
        node.write(set, () => resume(Effect.succeed(node.status().appliedIndex)))
      })
      assert.isAtLeast(index, (acknowledged as { index: number }).index)
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.effect("lets keys expire by that clock, to the millisecond", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("session", "ann", { ttl: "30 seconds" })
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(
        yield* RaftCache.ttl("session"),
        Option.some(Duration.fromInputUnsafe("20 seconds"))
      )
      yield* TestClock.adjust(Duration.toMillis("20 seconds") - 1)
      assert.deepStrictEqual(yield* cache.get("session", "stale"), Option.some("ann"))
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* cache.get("session", "stale"), Option.none())
      assert.isTrue(yield* RaftCache.setIfAbsent("session", "bob", { ttl: 1 }))
      yield* TestClock.adjust(1)
      assert.isTrue(yield* RaftCache.setIfAbsent("session", "eve"))
      const now = yield* RaftCache.transaction((tx) => Result.succeed(tx.now))
      assert.strictEqual(now, Duration.toMillis("30 seconds") + 1)
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.effect("does not end a lease when the test moves that clock", () =>
    Effect.gen(function*() {
      const lease = yield* Lease.acquire("job")
      yield* TestClock.adjust("1 hour")
      yield* (yield* RaftCache.RaftCache).set("a", "1")
      assert.deepStrictEqual(yield* Lease.holders("job"), [{ node: "n1", token: lease.token }])
    }).pipe(Effect.scoped, Effect.provide(RaftCache.layerMemory)))
})
