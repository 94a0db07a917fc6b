/**
 * Data folders that 0.11.0 wrote with `--feature-level`. Each cluster got a few keys, a snapshot on
 * one follower, and then requests that would have another effect at level 11:
 *
 * - `COPY text copy DB 1`, which fails below level 7.
 * - A transaction that increments `committed`, and whose last write costs too much. Only from
 *   level 9 on is the increment undone.
 * - At the levels 2 and 3, 30 writes of `fill:` keys under a memory limit. The level decides how
 *   many of them fit.
 *
 * Then both followers were paused, the leader got one more entry, and all nodes were killed. Except
 * at level 3, one follower was resumed first, so that every later leader has this uncommitted tail.
 * The expected replies are those of 0.11.0 on a copy of the folders.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { BASELINE, NEWEST } from "../../src/raft/FeatureLevel.ts"
import { cleanUp } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { assertHolds, clusterOf } from "./ReleasedFolders.ts"

const FILLED = `EXISTS ${Array.from({ length: 30 }, (_, at) => `fill:${at}`).join(" ")}`

const common: Held = [
  ["MGET text committed big", ["early-late", "1", null]],
  ["PEXPIRETIME far", 4_102_444_800_000],
  ["HGETALL user", ["name", "Ann", "age", "41"]],
  ["BITCOUNT inverse", 15]
]

const sinceFourth: Held = [
  ["HPEXPIRETIME user FIELDS 2 name age", [-1, 4_102_444_800_001]],
  ["BITFIELD_RO bits GET u8 16", [7]]
]

const keysOfDatabase1 = (count: number): Held => [["SELECT 1", "OK"], ["DBSIZE", count]]

/** The tail is the same transaction, which increments `tail`. */
const second: Held = [
  ["DBSIZE", 10],
  [FILLED, 2],
  ["MGET last tail", ["write", "1"]],
  ...keysOfDatabase1(0)
]

/** Only n2 has that tail. The other nodes elected a leader without it, and changed `last`. */
const third: Held = [
  ["DBSIZE", 25],
  [FILLED, 18],
  ["MGET last tail", ["newer", null]],
  ...keysOfDatabase1(0)
]

/** The same tail as at level 2. The learner n4 was added, and never started. */
const fourth: Held = [
  ["DBSIZE", 8],
  ["MGET last tail", ["write", "1"]],
  ...sinceFourth,
  ...keysOfDatabase1(0)
]

/**
 * The tail is a long script without a verdict, which counts `open` up. Two scripts stored that they
 * could not call ECHO and PING.
 */
const seventh: Held = [
  ["DBSIZE", 10],
  ["MGET last open echoed pinged", ["write", "3000", "table", "unknown"]],
  ...sinceFourth,
  ...keysOfDatabase1(1)
]

afterEach(cleanUp)

describe("the data folders of 0.11.0 open whole, reach their level and raise no alarm", () => {
  it.each([
    [2, "an uncommitted tail", second, NEWEST],
    [3, "a tail that must be truncated", third, NEWEST],
    // The learner may return with the last release, so it holds the level back.
    [4, "a dead learner", fourth, BASELINE],
    [7, "a script without a verdict", seventh, NEWEST]
  ])("at level %i, with %s", async (level, _, held, reached) => {
    const cluster = await clusterOf(`726266f5-level-${level}`)
    await cluster.complete()
    for (const node of cluster.nodes) {
      await assertHolds(node, [...common, ...held])
      const client = await node.connect()
      // The script writes, so it enters the log. It could not call PING at the folder's level.
      const ping = "redis.call('incr', 'pings') return redis.call('ping')"
      assert.strictEqual(await client.send("EVAL", ping, "0"), "PONG")
      await client.send("DEL", "pings")
      await node.reaches(reached)
    }
    await cluster.compare()
  })
})
