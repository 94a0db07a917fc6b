/**
 * `cached` and `getOrSet` in transactions of a real client of `effect/sql`. These tests fail if a
 * new Effect hides its transactions from live/sql/SqlTransactions.ts.
 */
import { SqliteClient } from "@effect/sql-sqlite-node"
import { expect, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Option } from "effect"
import * as Reactivity from "effect/reactivity/Reactivity"
import { join } from "node:path"
import { afterEach } from "vitest"
import { Keys, RaftCache } from "../../src/index.ts"
import { cleanUp, temporaryFolder } from "../process/Cluster.ts"

afterEach(cleanUp)

const clientOf = (filename: string) =>
  Effect.provide(SqliteClient.make({ filename }), Reactivity.layer)

/** A repository that keeps its `SqlClient` to itself. A second client is the rest of its pool. */
const makeShop = Effect.gen(function*() {
  const file = join(temporaryFolder(), "shop.db")
  const [sql, pool] = [yield* clientOf(file), yield* clientOf(file)]
  yield* sql`CREATE TABLE price AS SELECT '5' AS euros`
  const load = Effect.gen(function*() {
    const client = Option.isSome(yield* Effect.serviceOption(sql.transactionService)) ? sql : pool
    return (yield* client<{ euros: string }>`SELECT euros FROM price`)[0]!.euros
  })
  const runOutside = Effect.runPromiseWith(yield* Effect.context<RaftCache.RaftCache>())
  return {
    sql,
    load,
    change: sql`UPDATE price SET euros = '6'`,
    prices: RaftCache.cached({
      prefix: "p:",
      ttl: "1h",
      load: (id: number) => Effect.annotateLogs(load, { id }),
      tags: () => ["t"]
    }),
    /** Runs an effect as another request would. */
    outside: <A, E>(effect: Effect.Effect<A, E, RaftCache.RaftCache>) =>
      Effect.promise(() => runOutside(effect))
  }
})

type Shop = Effect.Success<typeof makeShop>

type Use<A> = (shop: Shop) => Effect.Effect<A, unknown, RaftCache.RaftCache>

const test = (name: string, use: Use<void>) =>
  it.live(name, () => Effect.provide(Effect.flatMap(makeShop, use), RaftCache.layerMemory))

const readers: Record<string, Use<unknown>> = {
  get: ({ prices }) => prices.get(1),
  refresh: ({ prices }) => prices.refresh(1),
  getMany: ({ load }) => {
    const loadMany = (ids: Array<number>) =>
      Effect.map(load, (euros) => new Map(ids.map((id) => [id, euros])))
    const prices = RaftCache.cached({ prefix: "p:", ttl: "1h", loadMany })
    return Effect.map(prices.getMany([1, 2]), ([, second]) => second)
  },
  cachedCalls: ({ load }) => RaftCache.cachedCalls({ prefix: "p:", ttl: "1h" }).get("1", load),
  getOrSet: ({ load }) => RaftCache.getOrSet("p:1", load, { ttl: "1h" })
}

for (const [name, reader] of Object.entries(readers)) {
  test(`${name} gives nobody else a row that is rolled back`, (shop) =>
    Effect.gen(function*() {
      const read = reader(shop)
      const both = Effect.all([read, shop.outside(read)], { concurrency: 2 })
      const seen = yield* Effect.flip(shop.sql.withTransaction(
        Effect.flatMap(Effect.andThen(shop.change, both), Effect.fail)
      ))
      expect([seen, yield* read]).toEqual([["6", "5"], "5"])
    }))
}

const invalidations: Record<string, Use<unknown>> = {
  invalidate: ({ prices }) => prices.invalidate(1),
  invalidateMany: ({ prices }) => prices.invalidateMany([1, 2].values()),
  clear: ({ prices }) => prices.clear(),
  refresh: ({ prices }) => prices.refresh(1),
  invalidateTags: () => RaftCache.invalidateTags(["t"]),
  "invalidate of cachedCalls": () =>
    RaftCache.cachedCalls({ prefix: "p:", ttl: "1h" }).invalidate("1"),
  "one of many invalidations": ({ prices }) =>
    Effect.forEach([2, 1, 3], prices.invalidate, { concurrency: 3 }),
  "an invalidation in a savepoint": ({ prices, sql }) => sql.withTransaction(prices.invalidate(1)),
  "an invalidation in the transaction of another database": ({ prices }) =>
    Effect.scoped(
      Effect.flatMap(clientOf(":memory:"), (other) => other.withTransaction(prices.invalidate(1)))
    )
}

for (const [name, invalidation] of Object.entries(invalidations)) {
  test(`${name} is repeated after the commit`, (shop) =>
    Effect.gen(function*() {
      const { change, outside, prices, sql } = shop
      yield* prices.get(1)
      const [, , own, other] = yield* sql.withTransaction(
        Effect.all([change, invalidation(shop), prices.get(1), outside(prices.get(1))])
      )
      expect([own, other, yield* prices.get(1)]).toEqual(["6", "5", "6"])
    }))
}

test("a transaction gets hits, and values are stored again after its commit", (shop) =>
  Effect.gen(function*() {
    const { change, prices, sql } = shop
    yield* sql.withTransaction(sql.afterCommit(Effect.ignore(prices.get(1))))
    expect(yield* sql.withTransaction(Effect.andThen(change, prices.get(1)))).toBe("5")
  }))

test("a fiber that has outlived its transaction can invalidate", ({ change, prices, sql }) =>
  Effect.gen(function*() {
    const ended = yield* Deferred.make<void>()
    const late = Effect.andThen(Deferred.await(ended), prices.invalidate(1))
    yield* prices.get(1)
    const fiber = yield* sql.withTransaction(Effect.andThen(change, Effect.forkDetach(late)))
    yield* Deferred.succeed(ended, undefined)
    yield* Fiber.join(fiber)
    expect(yield* prices.get(1)).toBe("6")
  }))

test("inTransaction lets a loader of another source store its values", ({ sql }) =>
  Effect.gen(function*() {
    const load = (id: number) => Effect.succeed(id)
    const rates = RaftCache.cached({ prefix: "r:", ttl: "1h", load, inTransaction: () => false })
    yield* sql.withTransaction(rates.get(1))
    expect(yield* Keys.size("r:")).toBe(1)
  }))
