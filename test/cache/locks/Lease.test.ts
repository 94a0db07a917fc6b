import { assert, layer } from "@effect/vitest"
import { Deferred, Effect, Fiber, Option, Result } from "effect"
import * as Lease from "../../../src/cache/locks/Lease.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Requests from "../../../src/cache/requests/Requests.ts"
import type { Store } from "../../../src/kv/store/Store.ts"
import { until } from "../../Turn.ts"
import { endLeases } from "../EndLeases.ts"

layer(RaftCache.layerMemory, { excludeTestServices: true })("a lease", (it) => {
  it.effect("is held by one at a time, in the order of the requests, with growing tokens", () =>
    Effect.gen(function*() {
      // A new cluster raises its feature level first. Requests that wait for that may overtake
      // others.
      yield* Effect.scoped(Lease.acquire("first"))
      const order: Array<string> = []
      const work = (name: string) =>
        Lease.hold("a", ({ token }) =>
          Effect.sync(() => order.push(`${name} begins`)).pipe(
            Effect.andThen(Effect.yieldNow),
            Effect.andThen(Effect.sync(() => order.push(`${name} ends`))),
            Effect.as(token)
          ))
      const tokens = yield* Effect.all(["x", "y", "z"].map(work), { concurrency: "unbounded" })
      assert.deepStrictEqual(
        order,
        ["x", "y", "z"].flatMap((name) => [`${name} begins`, `${name} ends`])
      )
      assert.deepStrictEqual(tokens, [...tokens].sort((one, other) => one - other))
      assert.strictEqual(new Set(tokens).size, 3)
    }))

  it.effect("can be taken only if it is free, and has as many holders as permitted", () =>
    Effect.gen(function*() {
      const options = { permits: 2 }
      const taken = yield* Effect.scoped(
        Effect.all([1, 2, 3].map(() => Lease.acquireIfFree("b", options)))
      )
      assert.deepStrictEqual(taken.map(Option.isSome), [true, true, false])
      assert.isTrue(Option.isSome(yield* Effect.scoped(Lease.acquireIfFree("b"))))
    }))

  it.effect("is not waited for any more when the caller is interrupted", () =>
    Effect.gen(function*() {
      const store = (yield* Requests.ofService).backend.local!.store as Store
      yield* Effect.scoped(Effect.gen(function*() {
        yield* Lease.acquire("c")
        const waiter = yield* Effect.forkChild(Lease.acquire("c"))
        yield* until(() => store.leases.counts.waiting === 1)
        yield* Fiber.interrupt(waiter)
        assert.deepStrictEqual(yield* Lease.holders("c"), store.leases.holders("lc"))
        yield* until(() => store.leases.counts.waiting === 0)
      }))
      assert.deepStrictEqual(yield* Lease.holders("c"), [])
    }))

  it.effect("interrupts the work when it is lost, and a singleton begins again", () =>
    Effect.gen(function*() {
      const interrupted = yield* Deferred.make<void>()
      const begun = yield* Deferred.make<void>()
      const work = () =>
        Deferred.succeed(begun, undefined).pipe(
          Effect.andThen(Effect.never),
          Effect.onInterrupt(() => Deferred.succeed(interrupted, undefined))
        )
      const held = yield* Effect.forkChild(Effect.result(Lease.hold("d", work)))
      yield* Deferred.await(begun)
      yield* endLeases
      const result = yield* Fiber.join(held)
      assert.deepInclude(Result.getOrThrow(Result.flip(result)), { _tag: "LeaseLost", lease: "d" })
      yield* Deferred.await(interrupted)

      const tokens: Array<number> = []
      const token = yield* Lease.singleton("d", ({ token }) => {
        tokens.push(token)
        return tokens.length === 1
          ? Effect.andThen(endLeases, Effect.never)
          : Effect.succeed(token)
      })
      assert.deepStrictEqual(tokens, [token! - 1, token])
    }))

  it.effect("guards a transaction, which the cluster refuses after the lease has ended", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const lease = yield* Lease.acquire("e")
      const write = (value: string) =>
        RaftCache.transaction((tx) => Result.succeed(tx.set("guarded", value)), { lease })
      yield* write("1")
      yield* endLeases
      const error = yield* Effect.flip(write("2"))
      assert.deepInclude(error, { _tag: "LeaseLost", lease: "e", token: lease.token })
      assert.deepStrictEqual(yield* cache.get("guarded"), Option.some("1"))
      assert.strictEqual((yield* Effect.flip(lease.lost)).token, lease.token)
    }).pipe(Effect.scoped))

  it.effect("guards it in the log, too, if this node does not know yet that it has ended", () =>
    Effect.gen(function*() {
      const lease = yield* Lease.acquire("f")
      let runs = 0
      const write = RaftCache.transaction((tx) => {
        runs++
        return Result.succeed(tx.set("late", "1"))
      }, { lease })
      const [, result] = yield* Effect.all([endLeases, Effect.result(write)], {
        concurrency: "unbounded"
      }).pipe(RaftCache.withRequestOptions({ reads: "stale" }))
      assert.strictEqual(runs, 1, "it was still held when the transaction read")
      assert.deepInclude(Result.getOrThrow(Result.flip(result)), { _tag: "LeaseLost" })
    }).pipe(Effect.scoped))

  it.effect("is refused with invalid options", () =>
    Effect.gen(function*() {
      const cases = [
        [{ ttl: "1 second" }, /cannot last 1s: its TTL must be at least 2 seconds/],
        [{ ttl: Infinity }, /its TTL must be at least 2 seconds, and finite/],
        [{ permits: 0 }, /permits: 0 is not a positive whole number/]
      ] as const
      for (const [options, expected] of cases) {
        const error = yield* Effect.flip(Effect.scoped(Lease.acquire("g", options)))
        assert.match(error.message, expected)
      }
    }))
})
