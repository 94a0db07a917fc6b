/** What a loading cache adds for Effect 4 to that of `raftcache/promise`. */
import { Context, Deferred, Effect, Fiber, Metric, Option, Redacted, Schema } from "effect"
import { expect, it } from "vitest"
import { RaftCache } from "../../src/index.ts"

const run = <E>(program: Effect.Effect<void, E, RaftCache.RaftCache>) =>
  Effect.runPromise(Effect.provide(program, RaftCache.layerMemory))

class Price extends Context.Service<Price, bigint>()("Price") {}

it("loads with the services of the caller, in a span, and counts that", () =>
  run(Effect.gen(function*() {
    const prices = RaftCache.cached({
      prefix: "price:",
      ttl: { minutes: 5 },
      staleFor: "1h",
      schema: Schema.Struct({ price: Schema.BigInt, span: Schema.String }),
      load: () =>
        Effect.all({ price: Price, span: Effect.map(Effect.currentSpan, ({ name }) => name) }),
      tags: ({ price }) => [`${price}`]
    })
    const at = (price: bigint) => Effect.provideService(prices.get(1), Price, price)
    yield* at(1n)
    expect(yield* at(2n)).toEqual({ price: 1n, span: "raftcache.load" })
    yield* RaftCache.invalidateTags(["1"])
    expect((yield* at(3n)).price).toBe(3n)
    yield* prices.invalidate(1)
    expect((yield* at(4n)).price).toBe(4n)
    expect(yield* Metric.snapshot).toContainEqual(expect.objectContaining({
      id: "raftcache_cached_loads_total",
      attributes: { prefix: "price:" },
      state: expect.objectContaining({ count: 3 })
    }))
  })))

it("gives all callers the error of the source", () =>
  run(Effect.gen(function*() {
    const { get, getMany } = RaftCache.cached({
      prefix: "p:",
      ttl: "5m",
      loadMany: () => Effect.fail("down")
    })
    const calls = [Effect.flip(get(1)), Effect.flip(getMany([1, 2]))]
    expect(yield* Effect.all(calls, { concurrency: 2 })).toEqual(["down", "down"])
  })))

it("interrupts a load with its last caller", () =>
  run(Effect.gen(function*() {
    const [begun, ended] = [yield* Deferred.make<void>(), yield* Deferred.make<string>()]
    const load = () =>
      Effect.ensuring(
        Effect.andThen(Deferred.succeed(begun, undefined), Effect.never),
        Deferred.succeed(ended, "ended")
      )
    const caller = yield* Effect.forkChild(
      RaftCache.cached({ prefix: "p:", ttl: "5m", load }).get(1)
    )
    yield* Deferred.await(begun)
    yield* Fiber.interrupt(caller)
    expect(yield* Deferred.await(ended)).toBe("ended")
  })))

it("refreshes, invalidates many and clears, by the option key", () =>
  run(Effect.gen(function*() {
    let loads = 0
    const rows = RaftCache.cached({
      prefix: "p:",
      ttl: "5m",
      key: (id: { shop: number }) => [id.shop, "row"],
      load: ({ shop }) => Effect.sync(() => shop > 0 ? { version: ++loads } : undefined),
      tags: ({ version }) => [`${version}`]
    })
    const id = { shop: 1 }
    const versions = yield* Effect.forEach(
      [Effect.void, rows.refresh(id), rows.invalidateMany([id]), rows.clear(), Effect.void],
      (before) => Effect.andThen(before, rows.get(id))
    )
    expect(versions.map((row) => row?.version)).toEqual([1, 2, 3, 4, 4])
  })))

it("refuses a secret as an id, also with a label", () =>
  run(Effect.gen(function*() {
    const { get } = RaftCache.cached({ prefix: "p:", ttl: "5m", load: () => Effect.succeed(1) })
    for (const id of [Redacted.make("a"), Redacted.make("a", { label: "token" })]) {
      expect(yield* Effect.flip(get(id))).toMatchObject({ _tag: "Invalid" })
    }
  })))

it("does not let a load wait for its own batch", () =>
  run(Effect.gen(function*() {
    const first: RaftCache.LoadingCache<number, string | undefined, unknown, RaftCache.RaftCache> =
      RaftCache.cached({
        prefix: "p:",
        ttl: "5m",
        maxWait: Infinity,
        load: () => Effect.succeed("alone"),
        loadMany: (ids: Array<number>) =>
          Effect.map(first.get(ids[0]!), (value) => new Map(ids.map((id) => [id, value!])))
      })
    expect(yield* first.getMany([1, 2])).toEqual(["alone", "alone"])
  })))

it.each(["own", "not found"])(
  "gives Option.none() its %s tags",
  (tag) =>
    run(Effect.gen(function*() {
      let row = Option.none<string>()
      const users = RaftCache.cached({
        prefix: "user:",
        ttl: "1h",
        schema: Schema.Option(Schema.String),
        load: () => Effect.sync(() => row),
        tags: () => ["own"],
        notFoundTags: () => ["not found"]
      })
      yield* users.get(7)
      row = Option.some("ann")
      expect(yield* users.get(7)).toEqual(Option.none())
      yield* RaftCache.invalidateTags([tag])
      expect(yield* users.get(7)).toEqual(row)
    }))
)

it("outdates a value with those that its load has read, also in a fork and in a transaction", () =>
  run(Effect.gen(function*() {
    let price = 5
    const prices = RaftCache.cached({
      prefix: "price:",
      ttl: "1h",
      load: () => Effect.sync(() => price)
    })
    const carts = RaftCache.cachedCalls({ prefix: "cart:", ttl: "1h" })
    const cart = carts.get("ann", Effect.flatMap(Effect.forkChild(prices.get("tea")), Fiber.join))
    const totals = [yield* prices.get("tea"), yield* cart]
    price = 6
    totals.push(yield* cart)
    yield* Effect.exit(RaftCache.databaseTransaction(Effect.gen(function*() {
      yield* prices.invalidate("tea")
      totals.push(yield* cart)
      return yield* Effect.interrupt
    })))
    expect([...totals, yield* cart]).toEqual([5, 5, 5, 6, 6])
  })))

it("refuses an inTransaction that returns an effect", () =>
  run(Effect.gen(function*() {
    const inTransaction = (() => Effect.succeed(false)) as never
    const rows = RaftCache.cached({
      prefix: "row:",
      ttl: "1h",
      load: Effect.succeed,
      inTransaction
    })
    expect((yield* Effect.flip(rows.get(1)))._tag).toBe("Invalid")
  })))
