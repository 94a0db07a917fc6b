/** `databaseTransaction`, around a database whose open transaction only its own caller sees. */
import { AsyncLocalStorage } from "node:async_hooks"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { openMemory } from "../../src/promise/index.ts"

const open = async () => {
  // While the time stands still, the log has only the writes of the test.
  const cache = await openMemory({ now: () => 1_000 })
  onTestFinished(cache.close)
  const own = new AsyncLocalStorage<{ euros?: number }>()
  const database = { euros: 5 }
  const load = vi.fn<(id: string) => number>(() => own.getStore()?.euros ?? database.euros)
  const prices = cache.cached({ prefix: "price:", ttl: "1h", load, tags: (_, id) => [id] })
  const carts = cache.cached({
    prefix: "cart:",
    ttl: "1h",
    load: async (id: string) => 2 * await prices.get(id)
  })
  /** The transaction of the database library, which sets the price. */
  const bare = async <A>(euros: number, work: () => Promise<A>): Promise<A> => {
    const result = await own.run({ euros }, work)
    database.euros = euros
    return result
  }
  return {
    cache,
    carts,
    database,
    load,
    prices,
    bare,
    transaction: <A>(euros: number, work: () => Promise<A>) =>
      cache.databaseTransaction(() => bare(euros, work)),
    /** Runs work as another request would. */
    outside: AsyncLocalStorage.snapshot()
  }
}

type Shop = Awaited<ReturnType<typeof open>>

const INVALIDATIONS: Record<string, (shop: Shop) => Promise<unknown>> = {
  invalidate: ({ prices }) => prices.invalidate("tea"),
  invalidateMany: ({ prices }) => prices.invalidateMany(["rice", "tea"]),
  invalidateTags: ({ cache }) => cache.invalidateTags(["tea"]),
  clear: ({ prices }) => prices.clear(),
  refresh: ({ prices }) => prices.refresh("tea"),
  "an aborted invalidate": ({ prices }) =>
    expect(prices.invalidate("tea", { signal: AbortSignal.abort() })).rejects.toThrow("aborted")
}

describe.each(Object.entries(INVALIDATIONS))("%s in a transaction", (_, invalidate) => {
  it("applies to the transaction at once, and to others at its end", async () => {
    const shop = await open()
    const both = async () => [await shop.prices.get("tea"), await shop.carts.get("tea")]
    await both()
    const seen = await shop.transaction(6, async () => {
      await invalidate(shop)
      return [await shop.outside(both), await both()]
    })
    expect([...seen, await both()]).toEqual([[5, 10], [6, 12], [6, 12]])
  })

  it("writes nothing before the end", async () => {
    const shop = await open()
    await shop.prices.get("tea")
    const keys = await shop.transaction(6, async () => {
      await invalidate(shop)
      return await shop.cache.keys.size("")
    })
    expect(keys).toBe(2)
  })

  it("is sent if the library fails after its COMMIT", async () => {
    const shop = await open()
    await shop.prices.get("tea")
    const lost = shop.cache.databaseTransaction(async () => {
      await shop.bare(6, () => invalidate(shop))
      throw new Error("the connection was lost")
    })
    await expect(lost).rejects.toThrow("the connection was lost")
    expect(await shop.prices.get("tea")).toBe(6)
  })

  it("is sent again at the end of the outer transaction, if it was in a savepoint", async () => {
    const shop = await open()
    await shop.transaction(6, async () => {
      await shop.cache.databaseTransaction(() => invalidate(shop))
      expect([await shop.outside(() => shop.prices.get("tea")), await shop.prices.get("tea")])
        .toEqual([5, 6])
    })
    expect(await shop.prices.get("tea")).toBe(6)
  })

  it("is sent at its own end, within the transaction of another database", async () => {
    const shop = await open()
    await shop.prices.get("tea")
    await shop.cache.databaseTransaction(async () => {
      await shop.transaction(6, () => invalidate(shop))
      expect(await shop.outside(() => shop.prices.get("tea"))).toBe(6)
    })
  })
})

it("a transaction takes the hits that its invalidations do not concern", async () => {
  const { load, prices, transaction } = await open()
  await prices.get("tea")
  expect(await transaction(6, () => prices.invalidate("rice").then(() => prices.get("tea")))).toBe(
    5
  )
  expect(load).toHaveBeenCalledOnce()
})

it.each<[string, (shop: Shop) => Promise<unknown>]>([
  ["get", ({ prices }) => prices.get("tea")],
  ["a nested get", ({ carts }) => carts.get("tea")],
  ["getOrSet", ({ cache, load }) => cache.getOrSet("tea", () => String(load("")), { ttl: "1h" })]
])("%s stores and shares nothing in a transaction", async (_, read) => {
  const shop = await open()
  const [inside, beside] = await shop.transaction(0, async () => {
    const first = await read(shop)
    expect(await shop.cache.keys.size("")).toBe(0)
    return [first, ...await Promise.all([read(shop), shop.outside(() => read(shop))])].slice(1)
  })
  expect([Number(inside), Number(beside) % 5, Number(beside) > 0]).toEqual([0, 0, true])
})

it("work that outlives its transaction invalidates at once, and stores its loads", async () => {
  const { cache, database, prices } = await open()
  await prices.get("tea")
  const ended = Promise.withResolvers<void>()
  const { late } = await cache.databaseTransaction(() => ({
    late: ended.promise.then(async () => {
      database.euros = 6
      await prices.invalidate("tea")
      return await prices.get("tea")
    })
  }))
  ended.resolve()
  expect([await late, await cache.keys.size("price:")]).toEqual([6, 1])
})

it("the invalidations of all caches and tags are one write", async () => {
  const { cache, carts, prices } = await open()
  const before = await cache.set("mark", "")
  await cache.databaseTransaction(async () => {
    for (let id = 0; id < 100; id++) await prices.invalidate(`${id}`)
    await Promise.all([carts.invalidate("tea"), cache.invalidateTags(["tea"])])
  })
  expect(await cache.set("mark", "") - before - 1).toBe(1)
})

it("the wrapper and its notes cover the loading caches of other clients", async () => {
  const [{ cache, prices: written }, { bare, prices }] = [await open(), await open()]
  await prices.get("tea")
  const seen = await cache.databaseTransaction(() =>
    bare(6, () => written.invalidate("tea").then(() => prices.getMany(["tea", "rice"])))
  )
  expect([seen, await prices.get("tea")]).toEqual([[6, 6], 5])
})

it("a loader that is said to read no database stores no row that it gets from another", async () => {
  const { cache, prices, transaction } = await open()
  const labels = cache.cached({
    prefix: "label:",
    ttl: "1h",
    load: (id: string) => prices.get(id),
    inTransaction: () => false
  })
  expect([await transaction(0, () => labels.get("tea")), await cache.keys.size("")]).toEqual([0, 0])
})

it("a load may read other caches in a transaction of its own, and is stored", async () => {
  const { cache, prices } = await open()
  const load = (id: string) => cache.databaseTransaction(() => prices.get(id))
  await cache.cached({ prefix: "label:", ttl: "1h", load }).get("tea")
  expect(await cache.keys.size("label:")).toBe(1)
})

it("a closed cache does not keep a transaction from running, but reports what is lost", async () => {
  const cache = await openMemory()
  const onError = vi.fn<(error: unknown) => void>()
  const prices = cache.cached({ prefix: "price:", ttl: "1h", load: String, onError })
  await cache.close()
  expect(await cache.databaseTransaction(() => prices.invalidate(7).then(() => "done"))).toBe(
    "done"
  )
  expect(onError).toHaveBeenCalledExactlyOnceWith(
    expect.objectContaining({ message: expect.stringContaining("was closed") }),
    { key: "price:7" }
  )
})

it("the work must be a function, and its wrong options are refused", async () => {
  const { cache, prices } = await open()
  await expect(cache.databaseTransaction(Promise.resolve() as never)).rejects.toThrow(
    "not a function"
  )
  const wrong = () => prices.invalidate("tea", { timeOut: 1 } as never)
  await expect(cache.databaseTransaction(wrong)).rejects.toThrow("timeOut")
})
