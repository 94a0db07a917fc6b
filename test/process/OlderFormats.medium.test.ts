/**
 * The data folders and the backup of 9fb5ae20. They have all types of keys, leases, and each format
 * of `cached`. The keys `s:` were written before a snapshot, which n2 lacks, and `l:` after it. n3
 * was killed.
 */
import { afterEach, assert } from "@effect/vitest"
import { connect, json } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { testDataOf } from "./ReleasedFolders.ts"

const FAR = Date.UTC(2100, 0, 1)

const held: Held = [
  ["DBSIZE", 113],
  ["GET last", "write"],
  // Values of `cached` gave way to this key.
  ["GET kept", "session"],
  ["EXISTS evicted:0 evicted:8 evicted:10 evicted:11", 0],
  ...["s", "l"].flatMap((part): Held => [
    [`GET ${part}:text`, "hello-more"],
    [`GET ${part}:price`, "10.43"],
    [`EXISTS ${part}:gone`, 0],
    [`HMGET ${part}:hash name age short`, ["Ann", "41", null]],
    [`HPEXPIRETIME ${part}:hash FIELDS 2 age name`, [FAR + 1, -1]],
    [`LRANGE ${part}:list 0 -1`, ["a", "b", "c"]],
    [`PEXPIRETIME ${part}:list`, FAR + 2],
    [`SORT_RO ${part}:ints ALPHA`, ["-1", "3", "9007199254740993"]],
    [`ZRANGE ${part}:zset 0 -1`, ["low", "tenth", "a", "b"]],
    [`PFCOUNT ${part}:counted`, 3],
    [`GEODIST ${part}:places Berlin Oslo`, "839074.4998"],
    [`XPENDING ${part}:stream workers`, [1, "2-1", "2-1", [["ann", "1"]]]],
    [`FCALL_RO ${part}_version 0`, 12]
  ]),
  // The next results were drawn, and a replay of the log must draw the same ones.
  ["MGET s:drawn l:drawn", ["669417", "886384"]],
  ["SORT_RO s:set ALPHA", ["a", "b", "d"]],
  ["SORT_RO l:set ALPHA", ["b", "c", "d"]],
  ["SELECT 1", "OK"],
  ["MGET s:moved l:moved", ["away", "away"]]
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
  price: id + 0.25,
  note: id % 2 === 1 ? null : undefined,
  isSold: id % 3 === 0
})

const VALUES = {
  row: row(1),
  records: range(6, row),
  shapes: range(70, (i) => ({ [`f${i}`]: [i, { i }] })),
  dates: [new Date(0), new Date(-1), new Date(2 ** 42), -(2n ** 63n), 2 ** 53, NaN],
  map: new Map([["a", new Set([1n])]]),
  zero: { zero: -0, bytes: Uint8Array.of(0, 255) },
  text: "tea",
  absent: undefined,
  invalidated: MISS
}

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const at = `127.0.0.1:${redisPort}`
  const cache = await connect({ at, requestTimeout: "1 minute", log: () => {} })
  const load: (id: string) => unknown = () => MISS
  const cached = (prefix: string, options = {}) =>
    cache.cached({ prefix, ttl: 0, load, ifUnavailable: "fail", ...options })
  try {
    for (const part of ["s", "l"]) {
      for (const values of [cached(`${part}:first:`), cached(`${part}:third:`, { version: 3 })]) {
        const found = await values.getMany(Object.keys(VALUES))
        assert.deepStrictEqual(found, Object.values(VALUES), part)
      }
      assert.strictEqual(await cached(`${part}:replaced:`).get("1"), MISS, part)
      const parsed = cached(`${part}:json:`, { version: 2, schema: json() })
      assert.deepStrictEqual(await parsed.get("1"), { id: 1 }, part)
      const documents = cache.collection(json(), { prefix: `${part}:doc:`, version: 2 })
      assert.deepStrictEqual(await documents.get("1"), { changes: 5 }, part)
      await cache.invalidateTags([`${part}:all`])
      assert.strictEqual(await cached(`${part}:first:`).get("row"), MISS, part)
    }
  } finally {
    await cache.close()
  }
}

afterEach(cleanUp)

testDataOf("9fb5ae20", held, assertCached)
