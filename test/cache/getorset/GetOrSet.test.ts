import { assert, layer, vi } from "@effect/vitest"
import { Data, Deferred, Duration, Effect, Exit, Fiber, Option, Schema } from "effect"
import { LocalTurns } from "../../../src/cache/getorset/LocalTurns.ts"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { turn, until } from "../../Turn.ts"
import { layerFixedDate } from "../FixedDate.ts"

const { getOrSet } = RaftCache

class Down extends Data.TaggedError("Down")<{ readonly by: string }> {}

const ttl = "1 minute" as const

/** A computation that ends when the test says so, and how often it has begun. */
const controlled = Effect.gen(function*() {
  const begun = yield* Deferred.make<void>()
  const result = yield* Deferred.make<string, Down>()
  const state = { runs: 0 }
  const make = Effect.suspend(() => {
    state.runs++
    return Effect.andThen(Deferred.succeed(begun, undefined), Deferred.await(result))
  })
  return { begun: Deferred.await(begun), make, result, state }
})

/** Starts callers, and returns when they are overdue: each has then joined its second queue. */
const forkOverdue = <A, E, R>(count: number, call: Effect.Effect<A, E, R>) =>
  Effect.gen(function*() {
    using joined = vi.spyOn(LocalTurns.prototype, "within")
    const callers = yield* Effect.forkChild(
      Effect.all(Array.from({ length: count }, () => call), { concurrency: "unbounded" })
    )
    yield* until(() => joined.mock.calls.length === 2 * count)
    return callers
  })

layer(layerFixedDate(), { excludeTestServices: true })("getOrSet", (it) => {
  it.effect("computes a value once for all callers, and stores it with its TTL", () =>
    Effect.gen(function*() {
      const { begun, make, result, state } = yield* controlled
      const callers = yield* Effect.forkChild(Effect.all(
        Array.from({ length: 20 }, () => getOrSet("a", make, { ttl })),
        { concurrency: "unbounded" }
      ))
      yield* begun
      yield* Deferred.succeed(result, "1")
      assert.deepStrictEqual(new Set(yield* Fiber.join(callers)), new Set(["1"]))
      assert.strictEqual(state.runs, 1)
      assert.strictEqual(yield* getOrSet("a", Effect.die("must not run"), { ttl }), "1")
      const left = Option.getOrThrow(yield* RaftCache.ttl("a"))
      assert.strictEqual(Duration.toSeconds(left), 60)
    }))

  it.effect("shares a value that is not stored with all that asked before its computation", () =>
    Effect.gen(function*() {
      const { begun, make, result, state } = yield* controlled
      const call = getOrSet("unstored", make, { ttl: 0 })
      const early = yield* Effect.forkChild(
        Effect.all(Array.from({ length: 40 }, () => call), { concurrency: "unbounded" })
      )
      yield* begun
      const late = yield* Effect.forkChild(
        Effect.all(Array.from({ length: 40 }, () => call), { concurrency: "unbounded" })
      )
      yield* Effect.promise(turn)
      yield* Deferred.succeed(result, "1")
      yield* Effect.forEach([early, late], Fiber.join)
      assert.strictEqual(state.runs, 2)
    }))

  it.effect("lets the next caller compute when one fails or is interrupted", () =>
    Effect.gen(function*() {
      const [first, second] = [yield* controlled, yield* controlled]
      const failing = yield* Effect.forkChild(getOrSet("b", first.make, { ttl }))
      yield* first.begun
      const interrupted = yield* Effect.forkChild(getOrSet("b", second.make, { ttl }))
      const last = yield* Effect.forkChild(getOrSet("b", Effect.succeed("3"), { ttl }))
      yield* Deferred.fail(first.result, new Down({ by: "first" }))
      assert.deepStrictEqual(yield* Fiber.await(failing), Exit.fail(new Down({ by: "first" })))
      yield* second.begun
      yield* Fiber.interrupt(interrupted)
      assert.strictEqual(yield* Fiber.join(last), "3")
    }))

  it.effect("returns, but does not store, a value that was invalidated while it was computed", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const { begun, make, result } = yield* controlled
      const caller = yield* Effect.forkChild(getOrSet("c", make, { ttl }))
      yield* begun
      assert.isFalse(yield* cache.delete("c"), "the key does not exist yet")
      yield* Deferred.succeed(result, "old")
      assert.strictEqual(yield* Fiber.join(caller), "old")
      assert.deepStrictEqual(yield* cache.get("c"), Option.none())
    }))

  it.effect("does not overwrite a value that was written while it computed", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const { begun, make, result } = yield* controlled
      const caller = yield* Effect.forkChild(getOrSet("d", make, { ttl }))
      yield* begun
      const other = yield* Effect.forkChild(getOrSet("d", Effect.succeed("other"), { ttl }))
      yield* cache.set("d", "new")
      yield* Deferred.succeed(result, "old")
      assert.strictEqual(yield* Fiber.join(caller), "old")
      assert.strictEqual(yield* Fiber.join(other), "new")
    }))

  it.effect("computes beside another caller that takes longer than maxWait", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const { begun, make, result } = yield* controlled
      const slow = yield* Effect.forkChild(getOrSet("e", make, { ttl }))
      yield* begun
      const options = { ttl, maxWait: 10 } as const
      assert.strictEqual(yield* getOrSet("e", Effect.succeed("quick"), options), "quick")
      yield* Deferred.succeed(result, "slow")
      assert.strictEqual(yield* Fiber.join(slow), "slow")
      assert.deepStrictEqual(yield* cache.get("e"), Option.some("quick"))
    }))

  /** Lets many callers become overdue behind a first one. Their computation is `second`. */
  const overdue = (key: string, options: RaftCache.GetOrSetOptions<string>) =>
    Effect.gen(function*() {
      const [first, second] = [yield* controlled, yield* controlled]
      const slow = yield* Effect.forkChild(getOrSet(key, first.make, options))
      yield* first.begun
      const waiters = yield* forkOverdue(
        20,
        Effect.catch(getOrSet(key, second.make, { ...options, maxWait: 0 }), Effect.succeed)
      )
      yield* second.begun
      return { first, second, slow, waiters }
    })

  it.effect("lets one overdue caller compute, and gives its result to the others", () =>
    Effect.gen(function*() {
      const { second, waiters } = yield* overdue("h", { ttl })
      yield* Deferred.succeed(second.result, "second")
      assert.deepStrictEqual(new Set(yield* Fiber.join(waiters)), new Set(["second"]))
      assert.strictEqual(second.state.runs, 1)
    }))

  it.effect("gives overdue callers the result of the first caller if that comes first", () =>
    Effect.gen(function*() {
      const [first, second] = [yield* controlled, yield* controlled]
      yield* Effect.forkChild(getOrSet("i", first.make, { ttl }))
      yield* first.begun
      const call = getOrSet("i", second.make, { ttl, maxWait: 0 })
      yield* Effect.forkChild(call)
      yield* second.begun
      const others = yield* forkOverdue(2, call)
      yield* Deferred.succeed(first.result, "first")
      assert.deepStrictEqual(yield* Fiber.join(others), ["first", "first"])
      assert.strictEqual(second.state.runs, 1)
    }))

  it.effect("gives overdue callers a result that is not stored, but never an error", () =>
    Effect.gen(function*() {
      const unstored = yield* overdue("j", { ttl: 0 })
      yield* Deferred.succeed(unstored.second.result, "second")
      assert.deepStrictEqual(new Set(yield* Fiber.join(unstored.waiters)), new Set(["second"]))
      assert.strictEqual(unstored.second.state.runs, 1)

      const failing = yield* overdue("k", { ttl })
      yield* Deferred.fail(failing.second.result, new Down({ by: "second" }))
      assert.lengthOf(yield* Fiber.join(failing.waiters), 20)
      assert.strictEqual(failing.second.state.runs, 20)
    }))

  it.effect("gives an overdue caller no result from before its own invalidation", () =>
    Effect.gen(function*() {
      const { second, waiters } = yield* overdue("l", { ttl })
      const [third, fourth] = [yield* controlled, yield* controlled]
      yield* Fiber.interrupt(waiters)
      const call = (make: Effect.Effect<string, Down>) =>
        Effect.forkChild(getOrSet("l", make, { ttl, maxWait: 0 }))
      const outdated = yield* call(third.make)
      yield* third.begun
      yield* (yield* RaftCache.RaftCache).delete("l")
      // The claim is taken again, so the next two callers are overdue.
      const holder = yield* controlled
      yield* Effect.forkChild(getOrSet("l", holder.make, { ttl }))
      yield* holder.begun
      yield* call(fourth.make)
      yield* fourth.begun
      const late = yield* forkOverdue(1, getOrSet("l", second.make, { ttl, maxWait: 0 }))
      yield* Deferred.succeed(third.result, "old")
      yield* Fiber.join(outdated)
      yield* Deferred.succeed(fourth.result, "new")
      assert.deepStrictEqual(yield* Fiber.join(late), ["new"])
    }))

  it.effect("does not store a value that was invalidated by its prefix", () =>
    Effect.gen(function*() {
      const [inside, outside] = [yield* controlled, yield* controlled]
      const callers = yield* Effect.forkChild(Effect.all([
        getOrSet("price:1", inside.make, { ttl }),
        getOrSet("prize:1", outside.make, { ttl })
      ], { concurrency: "unbounded" }))
      yield* Effect.all([inside.begun, outside.begun])
      assert.strictEqual(yield* Keys.deletePrefix("price:"), 0)
      for (const { result } of [inside, outside]) yield* Deferred.succeed(result, "old")
      assert.deepStrictEqual(yield* Fiber.join(callers), ["old", "old"])
      assert.deepStrictEqual(
        yield* RaftCache.getMany(["price:1", "prize:1"]),
        [Option.none(), Option.some("old")]
      )
    }))

  it.effect("returns an old value while one caller computes the next", () =>
    Effect.gen(function*() {
      const { begun, make, result, state } = yield* controlled
      const options = { ttl: "1 day", staleFor: "1 hour" } as const
      yield* (yield* RaftCache.RaftCache).set("f", "old", { ttl })
      const seen = yield* Effect.all([1, 2, 3].map(() => getOrSet("f", make, options)))
      assert.deepStrictEqual(seen, ["old", "old", "old"])
      yield* begun
      yield* Deferred.succeed(result, "new")
      yield* Effect.repeat(getOrSet("f", make, options), { until: (value) => value === "new" })
      assert.strictEqual(state.runs, 1)
    }))

  it.effect("stores a value for as long as a function of it says, and not at all for zero", () =>
    Effect.gen(function*() {
      const options = { ttl: (value: string) => value === "" ? 0 : ttl }
      assert.strictEqual(yield* getOrSet("g", Effect.succeed(""), options), "")
      assert.strictEqual(yield* getOrSet("g", Effect.succeed("1"), options), "1")
      assert.strictEqual(yield* getOrSet("g", Effect.succeed("2"), options), "1")
    }))

  it.effect("works for the values of a collection, and leaves those that it cannot decode", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const sizes = RaftCache.collection(Schema.Int, { prefix: "size:", ttl })
      assert.strictEqual(yield* sizes.getOrSet("a", Effect.succeed(7)), 7)
      assert.strictEqual(yield* sizes.getOrSet("a", Effect.succeed(8)), 7)
      yield* cache.set("size:b", "2;{}")
      assert.strictEqual(yield* sizes.getOrSet("b", Effect.succeed(9)), 9)
      assert.deepStrictEqual(yield* cache.get("size:b"), Option.some("2;{}"))
    }))
})
