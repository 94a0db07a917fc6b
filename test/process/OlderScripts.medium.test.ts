/**
 * The data folders and the backup of 82c4abb7, whose formats 434ff92e and 1b1a4129 also write. They
 * have scripts on the large keys of database 1, edits of expired strings, writes that were refused
 * in overload, and values of `cachedCalls`. The keys `s:` were written before a snapshot, which n2
 * lacks, and `l:` after it. n3 was killed.
 */
import { afterEach, assert } from "@effect/vitest"
import { connect } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { testDataOf } from "./ReleasedFolders.ts"

const held: Held = [
  ["DBSIZE", 23],
  ["GET last", "write"],
  ...["s", "l"].flatMap((part): Held => [
    // Each of 22 scripts ran just below and just above the work from which it is long. `SCRIPT
    // KILL` undid the long runs, so the list shows if the work is counted differently.
    [`LLEN ${part}:around`, 22],
    // The three strings had 17 KiB, and were edited after they had expired, but before their
    // removal.
    [`MGET ${part}:setbit ${part}:setrange ${part}:bitfield`, ["\x10", "\0\0new", "\x01"]],
    [`LINDEX ${part}:admitted -1`, "after"]
  ]),
  // The writes between these were refused, and their session went on.
  ["LRANGE s:admitted 52 53", ["52", "82"]],
  ["LRANGE l:admitted 45 46", ["45", "80"]],
  ["PEXPIRETIME l:calls:tagged", 4_071_513_815_466],
  ["SELECT 1", "OK"],
  ["DBSIZE", 8],
  // This string expired after the snapshot, and was then edited like those above.
  ["GET bits", "\x10"]
]

/** What the loader returns, which runs if the cache finds no valid value. */
const MISS = "miss"

const STORED = {
  plain: { at: new Date(0), größe: 1n },
  null: null,
  tagged: [7],
  deleted: MISS,
  invalidated: MISS
}

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const at = `127.0.0.1:${redisPort}`
  const cache = await connect({ at, requestTimeout: "1 minute", log: () => {} })
  try {
    for (const part of ["s", "l"]) {
      const calls = cache.cachedCalls({ prefix: `${part}:calls:`, ttl: 0, ifUnavailable: "fail" })
      const find = (key: string) => calls.get<unknown>(key, () => MISS)
      const found = await Promise.all(Object.keys(STORED).map(find))
      assert.deepStrictEqual(found, Object.values(STORED), part)
      await cache.invalidateTags([`${part}:shop:7`])
      assert.strictEqual(await find("tagged"), MISS, part)
    }
  } finally {
    await cache.close()
  }
}

afterEach(cleanUp)

testDataOf("82c4abb7", held, assertCached)
