/**
 * `cached` and `getOrSet` in transactions of a real client of `effect/sql`. These tests fail if a
 * new Effect hides its transactions from live/sql/SqlTransactions.ts.
 */
import { SqliteClient } from "@effect/sql-sqlite-node"
import { expect, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Logger, Option } from "effect"
import * as Reactivity from "effect/reactivity/Reactivity"
import * as SqlClient from "effect/sql/SqlClient"
import * as Statement from "effect/sql/Statement"
import { subscribe, unsubscribe } from "node:diagnostics_channel"
import { join } from "node:path"
import { afterEach, vi } from "vitest"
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

const TRACING: Record<string, Around> = {
  "with spans": (self) => self,
  "without spans": (self) => Effect.withTracerEnabled(self, false),
  "without spans, but wrapped": (self) =>
    RaftCache.databaseTransaction(Effect.withTracerEnabled(self, false))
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
  "an invalidation under a root span": ({ prices }) =>
    Effect.withSpan(prices.invalidate(1), "audit", { root: true }),
  "an invalidation in a savepoint": ({ prices, sql }) => sql.withTransaction(prices.invalidate(1)),
  "an invalidation in the transaction of another database": ({ prices }) =>
    Effect.scoped(
      Effect.flatMap(clientOf(":memory:"), (other) => other.withTransaction(prices.invalidate(1)))
    )
}

for (const [name, invalidation] of Object.entries(invalidations)) {
  for (const [tracing, around] of Object.entries(TRACING)) {
    test(`${name} applies to others after the commit, ${tracing}`, (shop) =>
      Effect.gen(function*() {
        const { change, outside, prices, sql } = shop
        yield* prices.get(1)
        const [, , own, other] = yield* around(sql.withTransaction(
          Effect.all([change, invalidation(shop), prices.get(1), outside(prices.get(1))])
        ))
        expect(yield* Keys.size(name === "invalidateTags" ? "raftcache:tag:" : "p:")).toBe(0)
        expect([own, other, yield* prices.get(1)]).toEqual(["6", "5", "6"])
      }))
  }

  test(`${name} hides what another request stores before the commit`, (shop) =>
    Effect.gen(function*() {
      const { change, outside, prices, sql } = shop
      const [, , , own] = yield* sql.withTransaction(
        Effect.all([change, invalidation(shop), outside(prices.get(1)), prices.get(1)])
      )
      expect(own).toBe("6")
    }))
}

type Around = <A, E, R>(self: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>

/** The ways in which `afterCommit` misses an invalidation. */
const misses: Record<
  string,
  (shop: Shop, commit: Commit) => Effect.Effect<unknown, unknown, RaftCache.RaftCache>
> = {
  "in a fork that runs during the commit": ({ prices }, commit) =>
    Effect.map(
      Effect.forkDetach(Effect.andThen(Deferred.await(commit.begun), prices.invalidate(1))),
      (fiber) => commit.before = Fiber.join(fiber)
    ),
  "in a savepoint that is rolled back": ({ prices }, { sql }) =>
    Effect.ignore(sql.withTransaction(Effect.andThen(prices.invalidate(1), Effect.fail("no")))),
  "before a commit whose reply is lost": ({ prices }, commit) =>
    Effect.map(prices.invalidate(1), () => commit.after = Effect.die("the connection broke"))
}

interface Commit {
  readonly begun: Deferred.Deferred<void>
  sql: SqlClient.SqlClient
  before: Effect.Effect<unknown, unknown>
  after: Effect.Effect<void>
}

/** For another client on the same connection. */
const optionsOf = (sql: SqlClient.SqlClient) => ({
  acquirer: sql.reserve,
  compiler: Statement.makeCompilerSqlite(),
  spanAttributes: [],
  driver: "sqlite" as const
})

/** A client on the same connection, during whose COMMIT another request reads the price. */
const withSlowCommit = ({ outside, prices, sql }: Shop) =>
  Effect.gen(function*() {
    const begun = yield* Deferred.make<void>()
    const commit: Commit = { begun, sql, before: Effect.void, after: Effect.void }
    commit.sql = yield* SqlClient.make({
      ...optionsOf(sql),
      commit: (connection) =>
        Effect.gen(function*() {
          yield* Deferred.succeed(begun, undefined)
          yield* Effect.orDie(commit.before)
          expect(yield* outside(prices.get(1))).toBe("5")
          yield* connection.executeUnprepared("COMMIT", [], undefined)
          yield* commit.after
        })
    }).pipe(Effect.provide(Reactivity.layer))
    return commit
  })

for (const [name, miss] of Object.entries(misses)) {
  for (const tracing of ["with spans", "without spans, but wrapped"]) {
    test(`an invalidation ${name} follows the commit, ${tracing}`, (shop) =>
      Effect.gen(function*() {
        const commit = yield* withSlowCommit(shop)
        const { sql } = commit
        const body = Effect.andThen(sql`UPDATE price SET euros = '6'`, miss(shop, commit))
        yield* Effect.exit(TRACING[tracing]!(sql.withTransaction(body)))
        expect(yield* shop.prices.get(1)).toBe("6")
      }))
  }
}

test("an invalidation follows the commit if a bundler has copied effect/sql", (shop) =>
  Effect.gen(function*() {
    const { outside, prices } = shop
    const copy = `${import.meta.resolve("effect/sql/SqlClient")}?copy`
    const { make }: typeof SqlClient = yield* Effect.promise(() => import(copy))
    const sql = yield* Effect.provide(make(optionsOf(shop.sql)), Reactivity.layer)
    const change = sql`UPDATE price SET euros = '6'`
    const [, , other] = yield* sql.withTransaction(
      Effect.all([change, prices.invalidate(1), outside(prices.get(1))])
    )
    expect([other, yield* prices.get(1)]).toEqual(["5", "6"])
  }))

test("the invalidations of a transaction and its savepoints are one write", ({ prices, sql }) =>
  Effect.gen(function*() {
    const started = vi.fn<(request: unknown) => void>()
    subscribe("tracing:raftcache:command:start", started)
    yield* sql.withTransaction(
      Effect.forEach([1, 2, 3], (id) => sql.withTransaction(prices.invalidate(id)))
    )
    unsubscribe("tracing:raftcache:command:start", started)
    expect(started.mock.calls.map(([request]) => request)).toMatchObject([{
      command: "INVALIDATE"
    }])
  }))

test("a transaction within that of another database invalidates at its own end", (shop) =>
  Effect.scoped(Effect.gen(function*() {
    const { change, outside, prices, sql } = shop
    yield* prices.get(1)
    const [, other] = yield* (yield* clientOf(":memory:")).withTransaction(Effect.all([
      sql.withTransaction(Effect.andThen(change, prices.invalidate(1))),
      outside(prices.get(1))
    ]))
    expect(other).toBe("6")
  })))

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

/** Returns the commands that a cache has sent, and its warnings. */
const inLayerOfItsOwn = <E>(program: Effect.Effect<unknown, E, RaftCache.RaftCache>) =>
  Effect.gen(function*() {
    const warnings: Array<unknown> = []
    const logger = Logger.make(({ logLevel, message }) =>
      logLevel === "Warn" && warnings.push(message)
    )
    const ended = vi.fn<(request: unknown) => void>()
    subscribe("tracing:raftcache:command:asyncEnd", ended)
    yield* program.pipe(
      Effect.provide(RaftCache.layerMemory, { local: true }),
      Effect.provide(Logger.layer([logger]))
    )
    unsubscribe("tracing:raftcache:command:asyncEnd", ended)
    return { requests: ended.mock.calls.map(([request]) => request), warnings }
  })

test("a layer that closes just after a rollback sends the invalidations first", ({ prices, sql }) =>
  Effect.gen(function*() {
    const failed = sql.withTransaction(Effect.andThen(prices.invalidate(1), Effect.fail("no")))
    expect((yield* inLayerOfItsOwn(Effect.ignore(failed))).warnings).toEqual([])
  }))

test("a layer that closes within a transaction sends its invalidations early", ({ prices, sql }) =>
  Effect.gen(function*() {
    const { requests } = yield* sql.withTransaction(inLayerOfItsOwn(prices.invalidate(1)))
    expect(requests).toMatchObject([{ command: "INVALIDATE" }])
  }))
