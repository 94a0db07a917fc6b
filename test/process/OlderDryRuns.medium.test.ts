/**
 * The data folders and the backup of 726266f5. They have requests whose dry runs found nothing to
 * do, scripts that write by chance, polls of a stream consumer, and values of `cached`. The keys
 * `s:` were written before the snapshot of n3, and `l:` after it. The snapshot of n1 has all keys,
 * and n2 has no snapshot. n3 was killed.
 */
import { afterEach, assert } from "@effect/vitest"
import { connect } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { testDataOf } from "./ReleasedFolders.ts"

const held: Held = [
  ["DBSIZE", 19],
  ["GET last", "write"],
  ...["s", "l"].flatMap((part): Held => [
    [`GET ${part}:lock`, "holder-0"],
    [`LRANGE ${part}:done 0 -1`, ["job-1", "job-3", "job-5"]],
    [`HGETALL ${part}:hash`, ["b", "2"]],
    [`XPENDING ${part}:stream g`, [1, "1-1", "1-1", [["busy", "1"]]]]
  ]),
  // Scripts drew these results, and a replay of the log must draw the same ones.
  ["LLEN s:chance", 19],
  ["LRANGE l:chance -5 -1", ["48", "50", "53", "54", "58"]],
  ["SORT_RO s:set ALPHA", ["a", "b", "f"]],
  ["SORT_RO l:set ALPHA", ["a", "c", "d"]]
]

/** What the loader returns, which runs if the cache finds no valid value. */
const MISS = "miss"

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const at = `127.0.0.1:${redisPort}`
  const cache = await connect({ at, requestTimeout: "1 minute", log: () => {} })
  try {
    for (const part of ["s", "l"]) {
      const load: (id: string) => unknown = () => MISS
      const rows = cache.cached({ prefix: `${part}:row:`, ttl: 0, load, ifUnavailable: "fail" })
      assert.deepStrictEqual(await rows.get("kept"), { id: "kept" }, part)
      assert.strictEqual(await rows.get("invalidated"), MISS, part)
      await cache.invalidateTags([`${part}:kept`])
      assert.strictEqual(await rows.get("kept"), MISS, part)
    }
  } finally {
    await cache.close()
  }
}

afterEach(cleanUp)

testDataOf("726266f5", held, assertCached)
