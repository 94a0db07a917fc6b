/** Uses `connect` and `cached` of `raftcache/promise`, with each of their options. */
import assert from "node:assert/strict"
import { command, connect, json, RaftCacheError } from "raftcache/promise"
import type { Cached, ClientOptions, LoadContext, OpenCache, Reply } from "raftcache/promise"

interface Product {
  readonly id: number
  readonly shop: string
  readonly since: Date
}

const productOf = (id: number): Product => ({ id, shop: `shop:${id % 2}`, since: new Date(id) })

const loading = async (cache: OpenCache, other: OpenCache): Promise<void> => {
  const loaded: Array<number> = []
  const productsOf = (client: OpenCache): Cached<number, Product | undefined> =>
    client.cached({
      prefix: "product:",
      ttl: (product, id) => product?.id === id ? "5m" : 60_000,
      staleFor: "1h",
      load: async (id: number, { signal }: LoadContext) => {
        signal.throwIfAborted()
        loaded.push(id)
        return id > 0 ? productOf(id) : undefined
      },
      tags: (product) => product === undefined ? [] : [product.shop],
      ifUnavailable: "fail",
      maxWait: "10 seconds",
      retryAfter: 500,
      onError: (error, { key }) => assert.fail(`${key}: ${String(error)}`)
    })
  const [mine, theirs] = [productsOf(cache), productsOf(other)]
  assert.deepEqual(await mine.getMany(new Set([1, 2, 0])), [productOf(1), productOf(2), undefined])
  const since: Date | undefined = (await theirs.get(1, { timeout: "1m" }))?.since
  assert.deepEqual(since, new Date(1))
  assert.equal(await theirs.get(0), undefined)
  assert.deepEqual(loaded.splice(0).sort(), [0, 1, 2])

  await other.invalidateTags(["shop:1"])
  await mine.getMany([1, 2], { reads: "linearizable" })
  assert.deepEqual(loaded.splice(0), [1])
  await theirs.invalidate(2, { signal: new AbortController().signal })
  await mine.getMany([1, 2], { reads: "linearizable" })
  assert.deepEqual(loaded.splice(0), [2])
  assert.match(await cache.metrics(), /raftcache_cached_loads_total\{prefix="product:"\} 5/)
}

const encodings = async (cache: OpenCache): Promise<void> => {
  const names = cache.cached({
    prefix: "name:",
    ttl: "1d",
    schema: json<{ name: string }>(),
    loadMany: (ids: Array<string>) => new Map(ids.map((id) => [id, { name: id }]))
  })
  const links = cache.cached({
    prefix: "link:",
    ttl: "1d",
    load: (id: string) => new URL(`https://example.org/${id}`),
    codec: { encode: (url) => url.href, decode: (text: string) => new URL(text) }
  })
  for (let round = 0; round < 2; round++) {
    const found: Array<{ name: string } | undefined> = await names.getMany(["a"])
    assert.deepEqual(found, [{ name: "a" }])
    assert.equal((await links.get("a")).pathname, "/a")
  }
  assert.equal(await cache.deleteMany(["name:a", "link:a"]), 2)
}

const requests = async (cache: OpenCache): Promise<void> => {
  assert.equal(await cache.command(["RPUSH", "jobs", "a", 2, new Uint8Array([98])]), 3)
  const bytes: Reply<true> = await command(cache, ["LPOP", "jobs"], { bytes: true })
  assert.deepEqual([...bytes as Uint8Array], [97])
  await assert.rejects(
    cache.increment("jobs"),
    (error) => error instanceof RaftCacheError && error.code === "Invalid"
  )
  await cache.lease.hold("desk", async (lease) => {
    await cache.transaction((tx) => tx.set("b", tx.get("a") ?? "none"), { lease, keys: ["a"] })
  })
  assert.equal(await cache.get("b"), "none")
  assert.equal(await cache.getOrSet("page", () => "text", { ttl: "5m", staleFor: "1m" }), "text")
  assert.equal((await cache.status()).leader, "n1")
}

export const run = async (at: string, password: string): Promise<void> => {
  const options: ClientOptions = {
    at: [at],
    user: "default",
    password,
    name: "shop",
    near: { maxBytes: "10mb", maxAge: 50 },
    reads: "local",
    requestTimeout: "1m",
    wait: false,
    log: () => {}
  }
  await using cache = await connect(options)
  await cache.ready()
  const other = await connect(`redis://:${password}@${at}`, { signal: AbortSignal.timeout(60_000) })
  await loading(cache, other)
  await encodings(cache)
  await requests(other)
  await other.close()
}
