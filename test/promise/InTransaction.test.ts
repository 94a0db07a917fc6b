/** The option `inTransaction`. A context of `AsyncLocalStorage` stands for an open transaction. */
import { AsyncLocalStorage } from "node:async_hooks"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import type { RaftCache } from "../../src/promise/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"

const uncommitted = new AsyncLocalStorage<string>()
const inTransaction = () => uncommitted.getStore() !== undefined
const times = { ttl: "1h", staleFor: "1d", inTransaction } as const

type Load = () => Promise<string>

const readers = {
  cached: (cache: RaftCache, load: Load) => {
    const rows = cache.cached({ prefix: "row:", ...times, load })
    return () => rows.get(1)
  },
  getMany: (cache: RaftCache, load: Load) => {
    const loadMany = async (ids: Array<number>) => {
      const value = await load()
      return new Map(ids.map((id) => [id, value]))
    }
    const rows = cache.cached({ prefix: "row:", ...times, loadMany })
    return async () => (await rows.getMany([1, 2]))[1]
  },
  cachedCalls: (cache: RaftCache, load: Load) => {
    const calls = cache.cachedCalls({ prefix: "row:", ...times })
    return () => calls.get("1", load)
  },
  getOrSet: (cache: RaftCache, load: Load) => () => cache.getOrSet("row:1", load, times),
  "getOrSet of a collection": (cache: RaftCache, load: Load) => () =>
    cache.collection(json<string>(), { prefix: "row:" }).getOrSet("1", load, times)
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
