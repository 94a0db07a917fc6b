/** `databaseTransaction` around the transactions of database libraries, on PostgreSQL. */
import { setImmediate } from "node:timers/promises"
import { inspect } from "node:util"
import { connect } from "raftcache/promise"
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { closing, until } from "./Failover.mjs"
import { openDrizzle, openPrisma7, openPrisma8, openSequelize } from "./Orms.mjs"
import { canRun, Postgres } from "./Postgres.mjs"

const ROWS = 200

/** Each row has the price 5. A negative price makes the COMMIT fail, and not the UPDATE. */
const SCHEMA = `
  DROP TABLE IF EXISTS prices, allowed;
  CREATE TABLE allowed (euros int PRIMARY KEY);
  CREATE TABLE prices (
    id int PRIMARY KEY,
    euros int CONSTRAINT checked_at_commit REFERENCES allowed DEFERRABLE INITIALLY DEFERRED
  );
  INSERT INTO allowed SELECT generate_series(0, 9);
  INSERT INTO prices SELECT generate_series(0, ${ROWS}), 5`

const INVALIDATIONS = {
  invalidate: ({ prices }) => prices.invalidate(1),
  invalidateMany: ({ prices }) => prices.invalidateMany([1]),
  invalidateTags: ({ cache }) => cache.invalidateTags(["item:1"]),
  clear: ({ prices }) => prices.clear(),
  refresh: ({ prices }) => prices.refresh(1)
}

const CANCELLED = new Error("the order is cancelled")

let cluster, postgres
let tests = 0

/** A client with its loading caches. A cart has two items, and reads their price from `prices`. */
const clientOf = async (db, options) => {
  const at = `127.0.0.1:${cluster.nodes[0].redisPort}`
  const cache = closing(await connect({ at, namespace: `${tests}:`, log: () => {} }))
  const [loads, errors] = [[], []]
  const prices = cache.cached({
    prefix: "price:",
    ttl: "1h",
    load: (id) => (loads.push(id), db.read(id)),
    tags: (_euros, id) => [`item:${id}`],
    onError: (error) => errors.push(error),
    ...options
  })
  const load = async (id) => 2 * await prices.get(id)
  const carts = cache.cached({ prefix: "cart:", ttl: "1h", load })
  const transaction = (work) => cache.databaseTransaction(() => db.transaction(work))
  return { cache, carts, errors, loads, prices, transaction }
}

/** `shop` runs the transactions. `other` stands for another process. */
const start = async (open) => {
  const db = await open(postgres.url)
  return { db, shop: await clientOf(db), other: await clientOf(db) }
}

/**
 * Runs `work` in a transaction, and returns its result as `seen`. The transaction stays open until
 * `commit` or `rollBack`, so that the test can act as a visitor outside of it.
 */
const begin = async ({ transaction }, work) => {
  const [worked, ending] = [Promise.withResolvers(), Promise.withResolvers()]
  const ended = transaction(async () => {
    worked.resolve(await work())
    return ending.promise
  })
  const commit = (result) => (ending.resolve(result), ended)
  const rollBack = async () => {
    ending.reject(CANCELLED)
    await expect(ended).rejects.toBe(CANCELLED)
  }
  closing({ close: () => commit().catch(() => {}) })
  return { seen: await Promise.race([worked.promise, ended]), commit, rollBack }
}

describe.runIf(canRun)("on PostgreSQL", () => {
  beforeAll(async () => {
    cluster = await Cluster.start({ size: 1 })
    await cluster.nodes[0].raised()
    postgres = await Postgres.primary()
  })

  afterAll(async () => {
    await postgres?.stop()
    await cleanUp()
  })

  beforeEach(async () => {
    tests++
    await Promise.all([cluster.complete(), postgres.query(SCHEMA)])
  })

  describe.for([
    ["Drizzle", openDrizzle],
    ["Prisma 7", openPrisma7],
    ["Prisma 8", openPrisma8],
    ["Sequelize with useCLS", openSequelize]
  ])("a transaction of %s", ([, open]) => {
    describe.for(Object.entries(INVALIDATIONS))("that calls %s", ([, invalidate]) => {
      it("outdates what a visitor has read before the commit", async () => {
        const { db, other, shop } = await start(open)
        const { commit } = await begin(shop, async () => {
          await db.write(1, 6)
          await invalidate(shop)
        })
        expect([await other.prices.get(1), await other.carts.get(1)]).toEqual([5, 10])
        expect(await commit("receipt")).toBe("receipt")
        expect([await other.prices.get(1), await other.carts.get(1)]).toEqual([6, 12])
      })

      it("sees its own write, also in a nested value, and still gets other hits", async () => {
        const { db, other, shop } = await start(open)
        const unrelated = shop.cache.cachedCalls({ prefix: "banner:", ttl: "1h" })
        await Promise.all([other.carts.get(1), unrelated.get("top", () => "stored")])
        const seen = await shop.transaction(async () => {
          await db.write(1, 6)
          await invalidate(shop)
          const banner = await unrelated.get("top", () => "loaded")
          return [await shop.carts.get(1), await shop.prices.get(1), banner]
        })
        expect(seen).toEqual([12, 6, "stored"])
      })
    })

    it("neither shares nor stores a row that it rolls back", async () => {
      const { db, other, shop } = await start(open)
      const { rollBack, seen } = await begin(shop, async () => {
        await db.write(1, 0)
        await db.write(2, 0)
        return [await shop.carts.get(1), await shop.prices.get(2)]
      })
      expect([seen, await shop.prices.get(2)]).toEqual([[0, 0], 5])
      await rollBack()
      expect([await other.prices.get(1), await other.carts.get(1)]).toEqual([5, 10])
    })

    describe.for([
      ["in a call of its own", ({ shop }) => shop.transaction],
      ["without a call of its own", ({ db }) => db.transaction]
    ])("with a savepoint %s", ([, savepointOf]) => {
      it("sends the savepoint's invalidation after the outer commit", async () => {
        const { db, other, shop } = await start(open)
        const { commit } = await begin(shop, () =>
          savepointOf({ db, shop })(async () => {
            await db.write(1, 6)
            await shop.prices.invalidate(1)
          }))
        expect(await other.prices.get(1)).toBe(5)
        await commit()
        expect(await other.prices.get(1)).toBe(6)
      })

      it("forgets the row of a savepoint that is rolled back", async () => {
        const { db, other, shop } = await start(open)
        await other.prices.get(1)
        const seen = await shop.transaction(async () => {
          await db.write(1, 6)
          await shop.prices.invalidate(1)
          let inside
          await expect(
            savepointOf({ db, shop })(async () => {
              await db.write(1, 0)
              inside = await shop.prices.get(1)
              throw CANCELLED
            })
          ).rejects.toBe(CANCELLED)
          return [inside, await shop.prices.get(1)]
        })
        expect([...seen, await other.prices.get(1)]).toEqual([0, 6, 6])
      })
    })

    it("whose COMMIT fails rejects, stores nothing, and sends its invalidations", async () => {
      const { db, other, shop } = await start(open)
      await other.prices.get(2)
      const { commit, seen } = await begin(shop, async () => {
        await db.write(1, -1)
        await shop.prices.invalidate(2)
        return shop.prices.get(1)
      })
      expect(seen).toBe(-1)
      await other.prices.get(2)
      expect(other.loads).toEqual([2])
      expect(inspect(await commit().catch((error) => error), { depth: 5 }))
        .toContain("checked_at_commit")
      expect([await other.prices.get(1), await other.prices.get(2)]).toEqual([5, 5])
      expect(other.loads).toEqual([2, 1, 2])
    })

    it("sends an invalidation at once that comes after its end", async () => {
      const { db, other, shop } = await start(open)
      const later = Promise.withResolvers()
      let invalidated
      await other.prices.get(1)
      await shop.transaction(async () => {
        await db.write(1, 6)
        invalidated = later.promise.then(() => shop.prices.invalidate(1))
      })
      later.resolve()
      await invalidated
      expect(await other.prices.get(1)).toBe(6)
    })

    it("returns its result while the cache is down, and invalidates when it is back", async () => {
      const { db, other, shop } = await start(open)
      await other.prices.get(1)
      await cluster.stop("SIGKILL")
      const result = await shop.transaction(async () => {
        await db.write(1, 6)
        await shop.prices.invalidate(1)
        return "receipt"
      })
      expect([result, await db.read(1)]).toEqual(["receipt", 6])
      await until(() => shop.errors.length > 0, () => "onError is not called")
      await cluster.complete()
      // Until `other` has reconnected, it reads the database, which would prove nothing.
      await until(() => other.cache.get("key").then(() => true, () => false))
      await until(async () => await other.prices.get(1) === 6)
    })
  })

  it.for(["databaseTransaction", "inTransaction"])(
    "with Sequelize and %s, a visitor's load never runs in another caller's transaction",
    async (way) => {
      const db = openSequelize(postgres.url)
      const isWrapped = way === "databaseTransaction"
      const shop = await clientOf(db, isWrapped ? {} : { inTransaction: db.inTransaction })
      const ids = Array.from({ length: ROWS }, (_each, at) => at + 1)
      await shop.prices.get(0)
      let isOpen = true
      const { rollBack, seen } = await begin(isWrapped ? shop : db, async () => {
        await db.write(ids, 0)
        const keepReading = async () => {
          // oxlint-disable-next-line no-unmodified-loop-condition -- the visitor ends the loop
          while (isOpen) await Promise.all([shop.prices.get(0), setImmediate()])
        }
        return { reading: keepReading() }
      })
      const served = new Set()
      for (const id of ids) served.add(await shop.prices.get(id))
      isOpen = false
      await seen.reading
      await rollBack()
      expect([...served.union(new Set(await shop.prices.getMany(ids)))]).toEqual([5])
    }
  )
})
