/**
 * The data folders and the backup of a33fc930. They have loads of `cached` that overlapped, and
 * sessions. The keys `s:` were written before a snapshot, which n2 lacks, `x:` by loads that span
 * the snapshot, and `l:` after it. n3 was killed.
 */
import { afterEach, assert, expect } from "@effect/vitest"
import { SessionStore } from "../../src/adapters/session/index.ts"
import { connect } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { testDataOf } from "./ReleasedFolders.ts"

const held: Held = [
  ["DBSIZE", 30],
  ["GET last", "write"],
  ...["s", "l"].flatMap((part): Held => [
    [`MGET ${part}:text370 ${part}:text390`, ["abcde".repeat(74), "abcde".repeat(78)]],
    // The first four bytes of the checksums that `DUMP` computed for these two strings.
    [`BITFIELD_RO ${part}:checksums GET u32 0 GET u32 64`, [0xbcaaba40, 0x0b060656]]
  ]),
  ["PEXPIRETIME x:load:overtaken", 4_071_513_624_695],
  ["PEXPIRETIME sess:ann", 6_374_587_129_987]
]

/** What a loading cache returns if it finds no valid value. */
const MISS = "miss"

/** For each id, the process whose load was stored. */
const STORED = {
  slow: "ann",
  deleted: MISS,
  tagged: MISS,
  // For `x:`, this needs the yielded claims of the snapshot.
  overtaken: "bob",
  both: "bob",
  failed: "bob",
  refreshed: "ann",
  batch1: "ann",
  batch2: "bob"
}

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const at = `127.0.0.1:${redisPort}`
  const cache = await connect({ at, requestTimeout: "1 minute", log: () => {} })
  const options = { ttl: 0, ifUnavailable: "fail", load: () => MISS, tags: () => [] } as const
  const find = (prefix: string, ids: ReadonlyArray<string>) =>
    cache.cached({ ...options, prefix }).getMany(ids)
  try {
    for (const prefix of ["s:load:", "x:load:", "l:load:"]) {
      assert.deepStrictEqual(await find(prefix, Object.keys(STORED)), Object.values(STORED), prefix)
    }
    // A load of this key hung while the backup was taken. Its claim must not block a new load.
    await cache.cached({ ...options, prefix: "l:load:", ttl: "1h", load: () => "new" }).get("hung")
    assert.deepStrictEqual(await find("l:load:", ["hung"]), ["new"])
    for (const prefix of ["sess:", "l:sess:"]) {
      const session = await new SessionStore(cache, { prefix }).get("ann")
      expect(session).toMatchObject({ user: "Änn", cart: [1], visits: 1 })
    }
  } finally {
    await cache.close()
  }
}

afterEach(cleanUp)

testDataOf("a33fc930", held, assertCached)
