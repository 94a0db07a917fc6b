/** A value becomes outdated with the cached values that its load has read. */
import { describe, expect, it, onTestFinished, vi } from "vitest"
import type { CachedOptions, RaftCache } from "../../src/promise/index.ts"
import { openMemory } from "../../src/promise/index.ts"

type Options = Partial<CachedOptions<number, number | undefined>>

const range = (count: number): Array<number> => Array.from({ length: count }, (_, at) => at + 1)

const tags = (_: unknown, id: number) => ["menu", `item:${id}`]

/** A page is the sum of the prices of `ids`. Each price is 1 at first. */
const open = async (
  { ids = [1], inner = {} as Options, outer = {} as Options, namespace = "", isLocal = false } = {}
) => {
  const clock = { nowMillis: 1_000 }
  const cache = await openMemory({ now: () => clock.nowMillis, ...namespace && { namespace } })
  onTestFinished(cache.close)
  const table = new Map(ids.map((id) => [id, 1]))
  const onError = vi.fn<(error: unknown) => void>()
  const loadMany = (all: Array<number>) => new Map(all.map((id) => [id, table.get(id)]))
  const prices = cache.cached({ prefix: "price:", ttl: "1h", loadMany, tags, onError, ...inner })
  const during = vi.fn<() => unknown>()
  const load = vi.fn<(id: number) => Promise<number | undefined>>(async () => {
    const all = ids.length === 1
      ? [await prices.get(1, isLocal ? { reads: "local" } : {})]
      : await prices.getMany(ids)
    await during()
    return all.reduce<number>((sum, each) => sum + Number(each ?? 0), 0)
  })
  const pages = cache.cached({ prefix: "page:", ttl: "1d", load, onError, ...outer })
  return { cache, clock, during, load, onError, pages, prices, table }
}

type Shop = Awaited<ReturnType<typeof open>>

const INVALIDATIONS: Record<string, (shop: Shop) => Promise<unknown>> = {
  invalidate: ({ prices }) => prices.invalidate(1),
  invalidateMany: ({ prices }) => prices.invalidateMany([2, 1]),
  refresh: ({ prices }) => prices.refresh(1),
  clear: ({ prices }) => prices.clear(),
  invalidateTags: ({ cache }) => cache.invalidateTags(["item:1"]),
  "DEL of a tag": ({ cache }) => cache.delete("raftcache:tag:item:1"),
  INVALIDATE: ({ cache }) => cache.command(["INVALIDATE", "price:1"])
}

/** Returns by how much the page changes, which must have been stored before. */
const change = async (shop: Shop, invalidate: (shop: Shop) => Promise<unknown>) => {
  const before = await shop.pages.get(0)
  await shop.pages.get(0)
  expect(shop.load).toHaveBeenCalledOnce()
  shop.table.set(1, (shop.table.get(1) ?? 0) + 1)
  await invalidate(shop)
  return await shop.pages.get(0).then((after) => after! - before!)
}

describe.each(Object.entries(INVALIDATIONS))("%s outdates a page", (_, invalidate) => {
  it("whose load has missed the price", async () => {
    expect(await change(await open(), invalidate)).toBe(1)
  })

  it.each([1, 2])("whose load has had %d hits", async (count) => {
    const shop = await open({ ids: range(count) })
    await shop.prices.getMany(range(count))
    expect(await change(shop, invalidate)).toBe(1)
  })

  it("whose load has read the price directly from memory", async () => {
    const shop = await open({ isLocal: true })
    await shop.prices.get(1)
    expect(await change(shop, invalidate)).toBe(1)
  })

  it("whose price was not found", async () => {
    const shop = await open({ inner: { notFoundTags: (id) => [`item:${id}`] } })
    shop.table.clear()
    expect(await change(shop, invalidate)).toBe(1)
  })

  it("whose price is not stored", async () => {
    expect(await change(await open({ inner: { ttl: 0 } }), invalidate)).toBe(1)
  })

  it("whose price cannot be encoded", async () => {
    const codec = { encode: (): string => expect.unreachable(), decode: Number }
    expect(await change(await open({ inner: { codec } }), invalidate)).toBe(1)
  })

  it("whose price has expired", async () => {
    const shop = await open()
    const later = (shop: Shop) => (shop.clock.nowMillis += 7_200_000, invalidate(shop))
    expect(await change(shop, later)).toBe(1)
  })

  it.each(["", "shop:"])(
    "of more prices than it has tags, in the namespace %j",
    async (namespace) => {
      expect(await change(await open({ ids: range(1_100), namespace }), invalidate)).toBe(1)
    }
  )

  it("while it is being loaded", async () => {
    const shop = await open()
    const [isLoading, isChanged] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    shop.during.mockImplementationOnce(() => (isLoading.resolve(), isChanged.promise))
    const first = shop.pages.get(0)
    await isLoading.promise
    shop.table.set(1, 2)
    await invalidate(shop)
    isChanged.resolve()
    expect([await first, await shop.pages.get(0)]).toEqual([1, 2])
  })

  it.each(["a miss", "a hit"])("and the site for which the page is %s", async (kind) => {
    const shop = await open()
    if (kind === "a hit") await shop.pages.get(0)
    const pages = shop.cache.cached({
      prefix: "site:",
      ttl: "1d",
      load: (id: number) => shop.pages.get(id)
    })
    expect(await change({ ...shop, pages }, invalidate)).toBe(1)
  })

  it("and the site that has caught the error of the page", async () => {
    const shop = await open()
    shop.during.mockRejectedValueOnce(new Error("sold out"))
    const load = (id: number) => shop.pages.get(id).catch(() => 0)
    const pages = shop.cache.cached({ prefix: "site:", ttl: "1d", load })
    expect(await change({ ...shop, pages }, invalidate)).toBe(2)
  })

  it("unless it has inherit: false", async () => {
    expect(await change(await open({ outer: { inherit: false } }), invalidate)).toBe(0)
  })
})

describe("a refresh that stores nothing outdates a page", () => {
  const refresh = INVALIDATIONS["refresh"]!

  it("if other data is in its key", async () => {
    const shop = await open()
    await shop.cache.set("price:1", "other")
    expect([await change(shop, refresh), await shop.cache.get("price:1")]).toEqual([1, "other"])
  })

  it("if a DEL has overtaken it", async () => {
    let during = async (): Promise<unknown> => undefined
    const load = async (id: number) => (await during(), shop.table.get(id))
    const shop: Shop = await open({ inner: { load } })
    const overtaken = () => {
      during = () => shop.cache.delete("price:1")
      return refresh(shop)
    }
    expect(await change(shop, overtaken)).toBe(1)
  })
})

describe("a page stays stored", () => {
  it("when its prices expire and are loaded again", async () => {
    const shop = await open()
    const reload = ({ clock, prices }: Shop) => (clock.nowMillis += 7_200_000, prices.get(1))
    expect(await change(shop, reload)).toBe(0)
  })

  it.each([200, 490])(
    "with %d prices and their tags, while others are invalidated",
    async (count) => {
      const shop = await open({ ids: range(count) })
      const others = async ({ cache, prices }: Shop) => {
        await prices.invalidateMany([count + 1, count + 2])
        await prices.refresh(count + 3)
        await cache.invalidateTags([`item:${count + 1}`])
      }
      expect([await change(shop, others), shop.onError.mock.calls]).toEqual([0, []])
    }
  )

  it("with wildcards, while other caches are invalidated. Its cache reports them once", async () => {
    const shop = await open({ ids: range(1_100) })
    expect(await change(shop, ({ cache }) => cache.invalidateTags(["user:1"]))).toBe(0)
    await shop.pages.get(1)
    expect(shop.onError).toHaveBeenCalledExactlyOnceWith(
      expect.objectContaining({ message: expect.stringContaining("inherit: false") }),
      { key: "page:0" }
    )
  })
})

it("the values of one loadMany do not all record a thousand tags", async () => {
  const { cache, prices, table } = await open({ ids: range(900) })
  const loadMany = async (ids: Array<number>) =>
    new Map((await prices.getMany(ids)).map((price, at) => [ids[at]!, price]))
  const labels = cache.cached({ prefix: "label:", ttl: "1d", loadMany, onError: () => {} })
  await labels.getMany(range(900))
  expect(await cache.command(["STRLEN", "label:1"])).toBeLessThan(1_000)
  table.set(7, 2)
  await prices.invalidate(7)
  expect(await labels.get(7)).toBe(2)
})

it("a nested value is loaded again when its cache gets the option tags", async () => {
  const { cache, pages } = await open()
  await pages.get(0)
  const tagged = { prefix: "page:", ttl: "1d", tags: () => ["a"], onError: () => {} } as const
  expect(await cache.cached({ ...tagged, load: () => "anew" }).get(0)).toBe("anew")
})

it.each<[string, (shop: Shop) => unknown, Options]>([
  ["has called refresh", ({ prices }) => prices.refresh(1), {}],
  ["leave no room", () => {}, { tags: () => range(1_000).map(String) }]
])(
  "a value is not stored, and onError says that its load or tags %s",
  async (why, during, outer) => {
    const shop = await open({ outer })
    shop.during.mockImplementation(() => during(shop))
    expect(await shop.pages.get(0)).toBe(1)
    expect(await shop.cache.keys.size("page:")).toBe(0)
    expect(String(shop.onError.mock.calls[0]![0])).toContain(why)
  }
)

it("the option inherit must be a boolean", async () => {
  const { pages } = await open({ outer: { inherit: "false" as never } })
  await expect(pages.get(0)).rejects.toThrow("neither true nor false")
})

describe("a program that nests nothing", () => {
  /** The number of entries that a call adds to the log. */
  const entriesOf = async (cache: RaftCache, call: () => Promise<unknown>): Promise<number> => {
    const before = await cache.set("mark", "")
    await call()
    return await cache.set("mark", "") - before - 1
  }

  it.each([["invalidate", 1], ["refresh", 2]] as const)(
    "pays for %s with %d writes",
    async (name, count) => {
      const { cache, prices } = await open()
      await prices.get(1)
      expect(await entriesOf(cache, () => prices[name](1))).toBe(count)
    }
  )
})

it.each(["invalidate", "refresh"] as const)(
  "%s in a database transaction keeps a key that cached has not stored",
  async (name) => {
    const { cache, prices } = await open()
    await cache.command(["HSET", "price:1", "theme", "dark"])
    await cache.databaseTransaction<unknown>(() => prices[name](1))
    expect(await cache.command(["HGET", "price:1", "theme"])).toBe("dark")
  }
)

it("the keys of implicit tags are text, which no tag of an application can be", async () => {
  const { cache, pages } = await open({ ids: range(1_100) })
  await pages.get(0)
  await cache.deleteMany(await Array.fromAsync(cache.keys.withPrefix("")))
  expect(await cache.keys.size("")).toBe(0)
  await expect(cache.invalidateTags(["price:1\ufdd0"])).rejects.toThrow("reserves")
})

it("each tag of many nested hits is checked, although they take several reads", async () => {
  const { cache, prices, table } = await open({ ids: range(9_000), inner: { tags: undefined } })
  const load = vi.fn<(page: number) => Promise<unknown>>(async (page) =>
    (await prices.getMany(range(900).map((id) => 900 * (page - 1) + id))).at(-1)
  )
  const pages = cache.cached({ prefix: "long:", ttl: "1d", load })
  await pages.getMany(range(10))
  table.set(9_000, 2)
  await prices.invalidate(9_000)
  expect(await pages.getMany(range(10))).toEqual([...Array(9).fill(1), 2])
  expect(load).toHaveBeenCalledTimes(11)
})

it("a transaction takes no hit with a wildcard after an invalidation", async () => {
  const inTransaction = (shop: Shop) =>
    shop.cache.databaseTransaction(async () => {
      await shop.prices.invalidate(1)
      expect(await shop.pages.get(0)).toBe(1_101)
    })
  expect(await change(await open({ ids: range(1_100) }), inTransaction)).toBe(1)
})
