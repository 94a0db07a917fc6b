import { Deferred, Effect, Exit, Fiber, Layer, Option, Result, Scope } from "effect"
import { assert, describe, it } from "vitest"
import { Lease, RaftCache } from "../../src/index.ts"

const run = <A, E>(program: Effect.Effect<A, E, RaftCache.RaftCache | Scope.Scope>) =>
  Effect.runPromise(Effect.scoped(Effect.provide(program, RaftCache.layerMemory)))

describe("a lease of Effect 4", () => {
  it("is held until the scope closes", () =>
    run(Effect.gen(function*() {
      const seen = yield* Effect.scoped(Effect.gen(function*() {
        const { token } = yield* Lease.acquire("a")
        const [holder] = yield* Lease.holders("a")
        assert.strictEqual(holder?.token, token)
        return yield* Lease.acquireIfFree("a")
      }))
      assert.isTrue(Option.isNone(seen))
      assert.deepStrictEqual(yield* Lease.holders("a"), [])
    })))

  it("interrupts the work when it is lost, here because the node stops", () =>
    Effect.runPromise(Effect.gen(function*() {
      const scope = yield* Scope.make()
      const context = yield* Layer.buildWithScope(RaftCache.layerMemory, scope)
      const begun = yield* Deferred.make<void>()
      const interrupted = yield* Deferred.make<void>()
      const work = Effect.andThen(Deferred.succeed(begun, undefined), Effect.never).pipe(
        Effect.onInterrupt(() => Deferred.succeed(interrupted, undefined))
      )
      const holding = yield* Effect.forkChild(
        Effect.provide(Effect.result(Lease.hold("b", () => work)), context)
      )
      yield* Deferred.await(begun)
      yield* Scope.close(scope, Exit.void)
      const result = yield* Fiber.join(holding)
      assert.isTrue(Result.isFailure(result))
      assert.deepInclude(Result.merge(result), { _tag: "LeaseLost", lease: "b" })
      yield* Deferred.await(interrupted)
    })))

  it("guards a transaction, which is refused after it was released", () =>
    run(Effect.gen(function*() {
      const write = (lease: Lease.Grant) =>
        RaftCache.transaction((tx) => Result.succeed(tx.set("guarded", "1")), { lease })
      const released = yield* Effect.scoped(
        Effect.tap(Lease.acquire("c"), (lease) => write(lease))
      )
      const error = yield* Effect.flip(write(released))
      assert.deepInclude(error, { _tag: "LeaseLost", lease: "c", token: released.token })
    })))
})

describe("getOrSet of Effect 4", () => {
  it("fails with the error of its own computation, and then computes again", () =>
    run(Effect.gen(function*() {
      const ttl = "1 minute" as const
      const error = yield* Effect.flip(RaftCache.getOrSet("a", Effect.fail("broken"), { ttl }))
      assert.strictEqual(error, "broken")
      const scoped = Effect.acquireRelease(Effect.succeed("1"), () => Effect.void)
      assert.strictEqual(yield* RaftCache.getOrSet("a", scoped, { ttl }), "1")
      assert.strictEqual(yield* RaftCache.getOrSet("a", Effect.succeed("2"), { ttl }), "1")
    })))
})
