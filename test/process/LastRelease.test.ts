/**
 * The data folders and the backup of 3d94a0af. They have the same keys and tags in the namespaces
 * `shop:` and `blog:` and outside of them, leases, and values of `cached`. The keys `s:` were
 * written before a snapshot, which n2 lacks, and `l:` after it. n3 was killed.
 */
import { afterEach, assert } from "@effect/vitest"
import type { RaftCache } from "../../src/promise/index.ts"
import { connect } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { testDataOf } from "./ReleasedFolders.ts"

const cartOf = (owner: string) => JSON.stringify({ id: `${2n ** 60n + 3n}`, owner })

const held: Held = [
  ["DBSIZE", 116],
  ["MGET last shop:last", ["write", "of the shop"]],
  // Keys of `--evictable` gave way to this key. The log is replayed without that flag.
  ["GET kept", "session"],
  ["PEXPIRETIME kept", Date.UTC(2100, 0, 1)],
  ["EXISTS blog:page:0 blog:page:5 blog:page:7", 0],
  ["EXISTS blog:page:1 blog:page:2 blog:page:3 blog:page:4 blog:page:6", 5],
  // Its load was still running.
  ["EXISTS shop:slow:open", 0],
  ...["s", "l"].flatMap((part): Held => {
    const everywhere = (name: string) => `shop:${part}:${name} blog:${part}:${name} ${part}:${name}`
    return [
      [`MGET ${everywhere("counter")}`, ["5", "4", "5"]],
      [`MGET ${everywhere("cart:ann")}`, ["shop", "blog", "plain"].map(cartOf)],
      [`EXISTS ${everywhere("gone")}`, 0],
      [`EXISTS ${everywhere("sess:ann")}`, 3],
      [`MGET shop:${part}:declared ${part}:built`, [`shop:${part}:declared`, `${part}:built`]],
      [`GET shop:${part}:guarded`, "written"],
      [`GET shop:keyv:${part}:a`, `{"value":1}`],
      [`HGET shop:${part}:hash name`, "Ann"],
      [`LRANGE shop:${part}:jobs 0 -1`, ["b", "c"]],
      [`LRANGE shop:${part}:taken 0 -1`, ["a"]],
      [`ZRANGE shop:${part}:zset 0 -1`, ["a"]],
      [`XPENDING shop:${part}:stream workers`, [1, "1-1", "1-1", [["ann", "1"]]]]
    ]
  })
]

/** What the loader returns, which runs if the cache finds no valid value. */
const MISS = "miss"

const range = <A>(length: number, make: (at: number) => A) =>
  Array.from({ length }, (_, at) => make(at))

const row = (id: number) => ({
  id,
  name: `größe ${id}`,
  at: new Date(1_700_000_000_123 + id),
  total: 2n ** 60n + BigInt(id),
  note: null
})

const VALUES = {
  row: row(1),
  records: range(6, row),
  absent: undefined,
  uuids: range(20, (i) => `0190a1b2-c3d4-7e5f-8a9b-${String(i).padStart(12, "0")}`),
  keyed: Object.fromEntries(range(6, (i) => [900 + i, { [`n${i}`]: i }]))
}

const cached = (cache: RaftCache, prefix: string, options = {}) => {
  const load: (id: string) => unknown = () => MISS
  return cache.cached({ prefix, ttl: 0, load, ifUnavailable: "fail", ...options })
}

const assertValues = async (shop: RaftCache, part: string): Promise<void> => {
  const values = cached(shop, `${part}:value:`)
  assert.deepStrictEqual(await values.getMany(Object.keys(VALUES)), Object.values(VALUES), part)
  const views = await values.get("views") as Array<ArrayBufferView>
  assert.deepStrictEqual(
    views.map(({ buffer, byteLength, byteOffset, constructor }) =>
      `${constructor.name} ${Buffer.from(buffer, byteOffset, byteLength).toString("hex")}`
    ),
    ["Uint16Array 02030405", "Uint16Array 04050607", "DataView 090a0b", "Buffer 746561"]
  )
  assert.deepStrictEqual(
    (await values.get("builtIn") as Array<unknown>).map(String),
    ["2023-11-14T22:13:20.123Z", "2024-02-29", "https://example.com/a?b", "/a+/gi"]
  )
}

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const options = { at: `127.0.0.1:${redisPort}`, requestTimeout: 60_000, log: () => {} }
  await using shop = await connect({ ...options, namespace: "shop:" })
  await using blog = await connect({ ...options, namespace: "blog:" })
  await using plain = await connect(options)
  assert.strictEqual(await cached(shop, "slow:").get("across"), "stored after the snapshot")
  for (const part of ["s", "l"]) {
    await assertValues(shop, part)
    const inEach = (prefix: string, id: string, options = {}) =>
      Promise.all([shop, blog, plain].map((cache) => cached(cache, prefix, options).get(id)))
    const users = (id: number) => inEach(`${part}:user:`, `${id}`, { version: 2 })
    const user = (id: number, owner: string) => ({ id, owner })
    // The blog has invalidated the tag of its second user, and the shop has called `clear`.
    assert.deepStrictEqual(await users(2), [user(2, "shop"), MISS, user(2, "plain")], part)
    assert.deepStrictEqual(await inEach(`${part}:cleared:`, "1"), [MISS, 1, MISS], part)
    await shop.invalidateTags([`${part}:user:1`])
    assert.deepStrictEqual(await users(1), [MISS, user(1, "blog"), user(1, "plain")], part)
  }
}

afterEach(cleanUp)

testDataOf("3d94a0af", held, assertCached)
