/** The option `inTransaction`. A context of `AsyncLocalStorage` stands for an open transaction. */
import { AsyncLocalStorage } from "node:async_hooks"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import type { RaftCache } from "../../src/promise/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"

const uncommitted = new AsyncLocalStorage<string>()
const inTransaction = () => uncommitted.getStore() !== undefined
const times = { ttl: "1h", staleFor: "1d", inTransaction } as const

type Load = () => Promise<string>

interface Own {
  readonly inTransaction: () => boolean
}

const readers = {
  cached: (cache: RaftCache, load: Load, own?: Own) => {
    const rows = cache.cached({ prefix: "row:", ...times, ...own, load })
    return () => rows.get(1)
  },
  getMany: (cache: RaftCache, load: Load, own?: Own) => {
    const loadMany = async (ids: Array<number>) => {
      const value = await load()
      return new Map(ids.map((id) => [id, value]))
    }
    const rows = cache.cached({ prefix: "row:", ...times, ...own, loadMany })
    return async () => (await rows.getMany([1, 2]))[1]
  },
  cachedCalls: (cache: RaftCache, load: Load, own?: Own) => {
    const calls = cache.cachedCalls({ prefix: "row:", ...times, ...own })
    return () => calls.get("1", load)
  },
  getOrSet: (cache: RaftCache, load: Load, own?: Own) => () =>
    cache.getOrSet("row:1", load, { ...times, ...own }),
  "getOrSet of a collection": (cache: RaftCache, load: Load, own?: Own) => () =>
    cache.collection(json<string>(), { prefix: "row:" }).getOrSet("1", load, { ...times, ...own })
}

describe.each(Object.entries(readers))("%s in a transaction", (_, reader) => {
  const start = async () => {
    const clock = { nowMillis: 1_000 }
    const cache = await openMemory({ now: () => clock.nowMillis })
    onTestFinished(cache.close)
    const load = vi.fn<Load>(async () => uncommitted.getStore() ?? "committed")
    return { cache, clock, load, read: reader(cache, load) }
  }

  it("stores nothing", async () => {
    const { cache, read } = await start()
    expect(await uncommitted.run("own", read)).toBe("own")
    expect(await cache.keys.size("row:")).toBe(0)
  })

  it("shares no load with other transactions, or with callers outside of one", async () => {
    const { read } = await start()
    const all = [uncommitted.run("a", read), read(), uncommitted.run("b", read), read()]
    expect(await Promise.all(all)).toEqual(["a", "committed", "b", "committed"])
  })

  it("gets a stored value, and does not refresh a stale one", async () => {
    const { cache, clock, load, read } = await start()
    await read()
    expect(await uncommitted.run("own", read)).toBe("committed")
    clock.nowMillis += 7_200_000
    expect(await uncommitted.run("own", read)).toBe("committed")
    for (let count = 0; count < 10; count++) await cache.increment("round trips")
    expect(load).toHaveBeenCalledOnce()
  })
})

it("refresh in a transaction stores nothing, and removes the old value", async () => {
  await using cache = await openMemory()
  const rows = cache.cached({ prefix: "row:", ...times, load: () => uncommitted.getStore() ?? "" })
  await rows.get(1)
  expect(await uncommitted.run("own", () => rows.refresh(1))).toBe("own")
  expect(await cache.keys.size("row:")).toBe(0)
})

it("a load that asks for its own id fails in a transaction, too", async () => {
  await using cache = await openMemory()
  const load = (id: number): Promise<unknown> => rows.get(id)
  const rows = cache.cached({ prefix: "row:", ...times, load })
  await expect(uncommitted.run("own", () => rows.get(1))).rejects.toThrow("infinite recursion")
})

it("the option must be a function", async () => {
  await using cache = await openMemory()
  const options = { ttl: "1h", inTransaction: true as never } as const
  await expect(cache.getOrSet("a", () => "", options)).rejects.toThrow("inTransaction")
  await expect(cache.cached({ ...options, prefix: "a", load: String }).get(1))
    .rejects.toThrow("inTransaction")
})

describe.each(Object.entries(readers))("%s with one connection", (name, reader) => {
  /**
   * `inTransaction` asks the connection, whose transaction another caller may begin at any time.
   */
  const start = async () => {
    const cache = await openMemory()
    onTestFinished(cache.close)
    const connection = { isInside: false }
    const load = vi.fn<Load>(async () => connection.isInside ? "uncommitted" : "committed")
    const read = reader(cache, load, { inTransaction: () => connection.isInside })
    return { cache, connection, load, read }
  }

  it("stores nothing if a transaction has begun before the load, and ends during it", async () => {
    const { connection, load, read } = await start()
    load.mockImplementationOnce(async () => (connection.isInside = false, "uncommitted"))
    const reading = read()
    connection.isInside = true
    expect([await reading, await read()]).toEqual(["uncommitted", "committed"])
  })

  it("stores and shares nothing if a transaction begins during the load", async () => {
    const { cache, connection, load, read } = await start()
    load.mockImplementationOnce(async () => (connection.isInside = true, "first"))
    expect(await Promise.all([read(), read()])).toEqual(["first", "uncommitted"])
    expect(await cache.keys.size("row:")).toBe(0)
  })

  it.each([
    ["a promise", async () => false],
    ["a rejected promise", () => Promise.reject(new Error("no connection"))]
  ])(`is refused if inTransaction returns %s`, async (_, inTransaction) => {
    await using cache = await openMemory()
    await expect(reader(cache, async () => name, { inTransaction: inTransaction as never })())
      .rejects.toMatchObject({ code: "Invalid", message: expect.stringContaining("a promise") })
  })
})

it("a value is not stored if only a load within its own has met a transaction", async () => {
  await using cache = await openMemory()
  let isInside = false
  const options = { ttl: "1h", inTransaction: () => isInside } as const
  const rows = cache.cached({ ...options, prefix: "row:", load: () => isInside = true })
  const load = (id: number) => rows.get(id).finally(() => isInside = false)
  await cache.cached({ ...options, prefix: "page:", load }).get(1)
  expect(await cache.keys.size("")).toBe(0)
})

it("a value is not stored, and onError is called, if inTransaction throws after the call", async () => {
  await using cache = await openMemory()
  const [inTransaction, onError] = [
    vi.fn<() => boolean>(() => false),
    vi.fn<(error: unknown) => void>()
  ]
  const load = () => void inTransaction.mockThrow("released")
  await cache.cached({ prefix: "row:", ttl: "1h", load, inTransaction, onError }).get(1)
  expect([await cache.keys.size(""), onError.mock.calls]).toEqual([0, [["released", {
    key: "row:1"
  }]]])
})
