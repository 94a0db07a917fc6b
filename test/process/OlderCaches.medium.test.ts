/**
 * The data folders and the backup of 0b98ee61. They have values of `cached` in each encoding, tags,
 * resets of the time, and a transaction that was undone for its size. The keys `s:` were written
 * before a snapshot, which n2 lacks, and `l:` after it. n3 was killed.
 */
import { afterEach, assert } from "@effect/vitest"
import { connect, json } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { testDataOf } from "./ReleasedFolders.ts"

const held: Held = [
  ["DBSIZE", 75],
  ["MGET s:text l:text s:fitted l:fitted s:rounds last", ["kept", "kept", "2", "1", "2", "write"]],
  ["LRANGE s:list 0 -1", ["a", "b"]],
  ["ZRANGE l:zset 0 -1 WITHSCORES", ["a", "1", "b", "2.5"]],
  ["HGETALL l:fields", ["stays", "2"]],
  ["PEXPIRETIME l:late", 4_071_005_206_197],
  ["XRANGE s:stream - +", [
    ["4070908806350-0", ["when", "ahead"]],
    ["4070908806350-1", ["when", "back"]]
  ]]
]

/** What a loading cache returns if it finds no valid value. */
const MISS = "miss"

const rowOf = (id: number) => ({
  id,
  shop: id % 3,
  at: new Date(1e12 + id),
  big: 2n ** 70n,
  map: new Map([["a", new Set([1, "\ud800"])]]),
  bytes: Buffer.from([0, 255]),
  none: undefined
})

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const at = `127.0.0.1:${redisPort}`
  const cache = await connect({ at, requestTimeout: "1 minute", log: () => {} })
  const options = { ttl: 0, ifUnavailable: "fail", load: (): unknown => MISS } as const
  const find = (prefix: string, ids: ReadonlyArray<number | string>, more = {}) =>
    cache.cached({ ...options, prefix, tags: () => [], ...more }).getMany(ids)
  const codec = { encode: String, decode: (bytes: Uint8Array) => [...bytes] }
  try {
    // The tags of row 2 and 5 were invalidated, and row 9 was not found.
    for (const part of ["s:", "l:"]) {
      assert.deepStrictEqual(
        await find(`${part}row:`, [1, 2, 5, 8, 9]),
        [rowOf(1), MISS, MISS, rowOf(8), undefined]
      )
      assert.deepStrictEqual(await find(`${part}plain:`, ["a"], { tags: undefined }), ["text a"])
      assert.deepStrictEqual(await find(`${part}coded:`, [7], { codec }), [[7, 200]])
      assert.deepStrictEqual(await find(`${part}json:`, [7], { schema: json() }), [{ id: 7 }])
    }
    // The loads of these two ids began before the snapshot, and only its table of tags refuses the
    // first.
    assert.deepStrictEqual(await find("slow:", ["invalidated", "untouched"]), [MISS, "untouched"])
    await cache.invalidateTags(["s:shop:1"])
    assert.deepStrictEqual(await find("s:row:", [1, 8]), [MISS, rowOf(8)])
  } finally {
    await cache.close()
  }
}

afterEach(cleanUp)

testDataOf("0b98ee61", held, assertCached)
