/** One cluster holds sessions and the values of `cached`, under the default policy. */
import { afterEach, expect, it, vi } from "vitest"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { nextCache } from "../../src/adapters/next/index.ts"
import { internalsOf } from "../../src/api/Stores.ts"
import { connect, json } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"

afterEach(cleanUp)

const GENEROUS_TIMEOUTS = { timeout: 30_000, interval: 20 }

const LIMIT_BYTES = 2_000_000

const numbers = (length: number, first = 0) => Array.from({ length }, (_, at) => first + at)

const connectTo = ({ redisPort }: Node) =>
  connect({ at: `127.0.0.1:${redisPort}`, requestTimeout: "1 minute", log: () => {} })

const infoOf = async (node: Node, field: string): Promise<number> => {
  const info = await node.ask((client) => client.send("INFO"))
  return Number(new RegExp(`^${field}:(\\d+)`, "m").exec(String(info))![1])
}

const start = async (size: number) => {
  const cluster = await Cluster.make({ size, flags: ["--max-memory", `${LIMIT_BYTES}`] })
  await cluster.heal()
  return { cluster, leader: await cluster.agreed() }
}

it("logins succeed in a cluster that is full of pages, and earlier sessions stay", async () => {
  const { leader } = await start(1)
  await using cache = await connectTo(leader)
  const sessions = cache.collection(json(), { prefix: "session:", ttl: "30m" })
  await sessions.setMany(numbers(100).map((id) => [`${id}`, { id }]))
  const load = vi.fn<() => string>(() => "x".repeat(10_000))
  const pages = cache.cached({ prefix: "page:", ttl: "1d", load, tags: () => ["pages"] })
  for (let first = 0; first < 600; first += 20) await pages.getMany(numbers(20, first))
  await sessions.set("new", { cart: "x".repeat(10_000) })
  expect(await cache.keys.size("session:")).toBe(101)
  load.mockClear()
  await vi.waitFor(async () => {
    await pages.get("new")
    load.mockClear()
    await pages.get("new")
    expect(load).not.toHaveBeenCalled()
  }, GENEROUS_TIMEOUTS)
})

it("values of every format and version give way, but not the record of Next.js", async () => {
  const { leader } = await start(1)
  await using cache = await connectTo(leader)
  const codecs = [String, Buffer.from].map((encode) => ({ codec: { encode, decode: String } }))
  const kinds = [
    ...[undefined, "text", [{ id: 1 }], new Set([1])].map((value) => ({ load: () => value })),
    ...[{ schema: json() }, ...codecs].map((format) => ({ ...format, load: () => "text" }))
  ]
  for (const [at, kind] of kinds.entries()) {
    for (const version of [1, 12]) {
      const options = { ...kind as { load: () => unknown }, version, tags: () => ["größe"] }
      await cache.cached({ ...options, prefix: `größe:${at}:`, ttl: Infinity }).get(version)
    }
  }
  await cache.cachedCalls({ prefix: "calls:", ttl: "1h", staleFor: "1m" }).get("a", () => 1)
  const pages = nextCache(cache)
  await vi.waitFor(() => pages.get("a", []).then(() => cache.get("next:clock")).then((clock) => {
    expect(clock).toBeDefined()
  }), GENEROUS_TIMEOUTS)
  const record = await cache.keys.size("next:")
  const value = new Blob(["page"]).stream()
  const times = { stale: 60, revalidate: 60, expire: 60, timestamp: Date.now() + 1_000 }
  await pages.set("a", Promise.resolve({ ...times, value, tags: [] }))
  expect(await cache.keys.size("")).toBe(record + 2 * kinds.length + 3)
  await leader.ask((client) => client.send("CONFIG", "SET", "maxmemory", "1"))
  await vi.waitFor(async () => expect(await cache.keys.size("")).toBe(record), GENEROUS_TIMEOUTS)
  expect(await infoOf(leader, "used_memory_reloadable")).toBe(0)
})

it("a flood of loads at followers gets its values, and leaves room for other writes", async () => {
  const { cluster, leader } = await start(3)
  await using writer = await connectTo(leader)
  const onError = vi.fn<() => void>()
  const flood = Promise.all(
    cluster.others(leader).map(async (node, at) => {
      // The settings of the leader decide.
      await node.ask((client) => client.send("CONFIG", "SET", "maxmemory", at === 0 ? "0" : "1"))
      await using cache = await connectTo(node)
      const rows = cache.cached({
        prefix: `row${at}:`,
        ttl: "1h",
        ifUnavailable: "fail",
        load: (id: number) => `${id}`.padEnd(2_000),
        tags: (_, id) => [`${at}:${id}`],
        onError
      })
      for (let first = 0; first < 4_000; first += 1_000) {
        const ids = numbers(1_000, first)
        expect((await rows.getMany(ids)).map(Number)).toEqual(ids)
      }
    })
  )
  let hasEnded = false
  void Promise.allSettled([flood]).then(() => hasEnded = true)
  let logins = 0
  for (; logins < 1_000; logins++) {
    if (hasEnded) break
    await writer.set(`session:${logins}`, "1", { ttl: "1h" })
  }
  await flood
  expect(await writer.keys.size("session:")).toBe(logins)
  expect(await infoOf(leader, "shed_values")).toBeGreaterThan(0)
  expect(await infoOf(leader, "used_memory_peak")).toBeLessThan(1.25 * LIMIT_BYTES)
  expect(await infoOf(leader, "used_memory_reloadable")).toBeGreaterThan(LIMIT_BYTES / 2)
})

const manualCacheOf = (cache: object, onError = () => {}) =>
  internalsOf(cache).manualCache({ prefix: "page:", maxWaitMillis: 60_000, onError })

const pageOf = (bytes: number) => ({
  payload: new Uint8Array(bytes),
  freshMillis: 3_600_000,
  staleMillis: 0
})

it("a page of Next.js is discarded if its successor is shed", async () => {
  await using cache = await connectTo((await start(1)).leader)
  const manualCache = manualCacheOf(cache)
  await manualCache.put("home", pageOf(100))
  const { ticket } = await manualCache.contend(
    "home",
    (await manualCache.look("home", []))!.revision,
    true
  )
  await ticket!.store(pageOf(2 * LIMIT_BYTES))
  expect(await cache.get("page:home")).toBeUndefined()
})

it("a burst of pages without claims leaves room for other writes", async () => {
  await using cache = await connectTo((await start(1)).leader)
  const onError = vi.fn<() => void>()
  const manualCache = manualCacheOf(cache, onError)
  const puts = numbers(200).map((at) => manualCache.put(`${at}`, pageOf(50_000)))
  await Promise.all([...puts, cache.set("session", "1")])
  expect(onError).not.toHaveBeenCalled()
  await manualCache.put("later", pageOf(50_000))
  expect(await cache.get("page:later")).toBeDefined()
})

it("the values of Keyv give way with --evictable, also those from a snapshot", async () => {
  const flags = ["--max-memory", `${LIMIT_BYTES}`, "--evictable", "*:page:*"]
  const cluster = await Cluster.make({ size: 1, flags })
  await cluster.heal()
  const node = await cluster.agreed()
  {
    await using cache = await connectTo(node)
    const store = new KeyvStore(cache)
    await Promise.all(
      numbers(200).map(async (id) => {
        expect(await store.set(`shop:page:${id}`, "x".repeat(30_000), 3_600_000)).toBe(true)
        await cache.set(`session:${id}`, "{}", { ttl: "1h" })
      })
    )
    expect(await cache.keys.size("session:")).toBe(200)
  }
  await node.ask((client) => client.send("RAFT", "SNAPSHOT"))
  await node.end("SIGKILL")
  await cluster.heal()
  await node.ask((client) => client.send("CONFIG", "SET", "maxmemory", "1"))
  const size = () => node.ask((client) => client.send("DBSIZE"))
  await vi.waitFor(async () => expect(await size()).toBe(200), GENEROUS_TIMEOUTS)
  await using cache = await connectTo(node)
  await expect(cache.set("a", "1")).rejects.toThrow(/OOM.*--evictable/)
})
