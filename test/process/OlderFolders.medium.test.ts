/** The data folders and backups of the releases without `cached`, up to 0.3.0. */
import { afterEach, describe, it } from "@effect/vitest"
import { restore } from "./Backups.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { assertHolds, clusterOf, pathOf } from "./ReleasedFolders.ts"

/**
 * Strings, a hash, binary values and keys with a TTL. Two nodes have a snapshot and later log
 * entries. A member had joined and left.
 */
const firstFormats: Held = [
  ["DBSIZE", 208],
  ["GET key:1", "value-1-more"],
  ["GET key:2", null],
  ["GET renamed", "value-2"],
  ["GET key:7", null],
  ["GET key:200", "value-200"],
  ["GET counter", "42"],
  ["GET price", "10.43"],
  // The value's last byte is 0xff, which is not valid UTF-8.
  ["GET binary", "a\0b\ufffd"],
  ["BITCOUNT binary 3 3", 8],
  ["GET far", "later"],
  ["PEXPIRETIME far", 4_102_444_800_000],
  ["GET gone", null],
  ["GET last", "write"],
  ["GETBIT bits 100", 1],
  ["HGETALL user:1", ["name", "Ann", "age", "41"]],
  ["HLEN big", 300],
  ["HGET big f300", "v300"]
]

/**
 * The same keys, and TTLs of hash fields, a long string, bit fields and leases. The logs were synced
 * once a second. n2 has no snapshot, and n3 was killed.
 */
const fifthLevel: Held = [
  ["DBSIZE", 211],
  ...firstFormats.filter(([request]) => request !== "DBSIZE"),
  ["HPEXPIRETIME big FIELDS 4 f1 f2 f3 f301", [4_102_444_800_000, 4_102_444_800_002, -1, -2]],
  ["HPEXPIRETIME user:1 FIELDS 1 age", [4_102_444_800_001]],
  ["STRLEN long", 20_003],
  ["BITFIELD_RO inverse GET u8 8", [55]],
  ["GET page", "computed"]
]

/**
 * Each type, before and after a snapshot, which n2 lacks. The log ends with a script that was
 * stopped at the default limit of work, after it had counted `stopped` up and before it set `done`.
 */
const sixthLevel: Held = [
  ["DBSIZE", 6],
  ["LRANGE list 0 -1", ["a", "b"]],
  ["SMEMBERS set", ["1", "2"]],
  ["ZRANGE sorted 0 -1 WITHSCORES", ["a", "1", "b", "2"]],
  ["XRANGE stream - +", [["1-1", ["f", "a"]], ["2-1", ["f", "b"]]]],
  ["GET long", "2"],
  ["GET stopped", "68"],
  ["GET done", null]
]

/**
 * Several databases, functions, HyperLogLogs, restored values, evictions, and long scripts that were
 * kept or stopped. The keys `s:` were written before a snapshot, which n2 lacks, and `l:` after it.
 * `s:around` shows from which count of work a script is long.
 */
const seventhLevel: Held = [
  ["DBSIZE", 47],
  ["MGET s:counter l:counter s:kept l:kept last", ["30", "15", "20", "10", "write"]],
  ["LRANGE s:around 0 -1", ["1550", "1575"]],
  ["LRANGE l:sorted 0 -1", ["10", "", "3", "10", "2", "20", "1", "30"]],
  ["PFCOUNT s:merged", 2523],
  ["PFCOUNT l:sparse", 4],
  ["SELECT 1", "OK"],
  ["DBSIZE", 28],
  ["GET s:swapped", "ends-in-1"],
  ["GEOSEARCH l:places FROMLONLAT 13 53 BYRADIUS 50 km ASC", ["place-25", "place-28"]],
  ["SELECT 2", "OK"],
  ["DBSIZE", 22],
  ["HPEXPIRETIME s:restored:own FIELDS 2 a m", [4_102_444_800_002, -1]],
  ["XPENDING l:restored:stream g", [2, "1-1", "2-1", [["ann", "1"], ["bob", "1"]]]],
  ["SELECT 15", "OK"],
  ["DBSIZE", 19],
  ["PEXPIRETIME l:moved3", 4_102_444_800_000],
  ["FCALL s_restored_add 1 new 2", 14],
  ["DEL new", 1]
]

afterEach(cleanUp)

describe("the data folders of a released version", () => {
  it.each([
    ["fcb4abf", firstFormats],
    ["6a32a0df", fifthLevel],
    ["729048f9", sixthLevel],
    ["a08cf7f7", seventhLevel]
  ])("%s still contain all data, and raise no alarm", async (commit, held) => {
    const cluster = await clusterOf(commit)
    await cluster.complete()
    for (const node of cluster.nodes) await assertHolds(node, held)
    await cluster.compare()
  })
})

it("the backup of a08cf7f7 still has its databases and functions", async () => {
  await assertHolds(await restore(pathOf("a08cf7f7", "backup")), seventhLevel)
})
