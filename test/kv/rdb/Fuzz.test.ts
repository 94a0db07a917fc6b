/**
 * Damages what real servers have written. RAFTCACHE_FUZZ_RDB is the number of files, and of
 * payloads, for each server. RAFTCACHE_FUZZ_SEED is the seed.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import type { Draw } from "../../../src/base/PseudoRandom.ts"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { FileReader, RdbError } from "../../../src/kv/rdb/FileReader.ts"
import { CHECKSUM_BYTES } from "../../../src/kv/rdb/Format.ts"
import { runs } from "../../Long.ts"
import { bytesOf, eventsOf, withChecksum } from "./Handmade.ts"
import { Restoring } from "./Restoring.ts"
import { hasRedis, sampleOf, servers } from "./Samples.ts"

const CASES = Number(process.env["RAFTCACHE_FUZZ_RDB"] ?? runs(600))
const SEED = Number(process.env["RAFTCACHE_FUZZ_SEED"] ?? 1)
const TIMEOUT_MILLIS = 60_000 + 10 * CASES

/** How much one case may allocate in arrays of bytes: a few of the longest strings. */
const MEMORY_LIMIT_BYTES = 128 * 1024 * 1024

const SPECIAL_BYTES = [0, 1, 0x3f, 0x40, 0x7f, 0x80, 0x81, 0xc0, 0xc3, 0xf0, 0xf4, 0xfe, 0xff]
const HUGE_LENGTHS = [2n ** 24n, 2n ** 31n, 2n ** 32n - 1n, 2n ** 53n, 2n ** 64n - 1n]

const damagedOnce = (bytes: Uint8Array, draw: Draw): Uint8Array => {
  const at = draw(bytes.length + 1)
  const old = bytes[at] ?? 0
  const replaced = (count: number, by: Uint8Array | number | bigint): Uint8Array =>
    bytesOf(bytes.subarray(0, at), by, bytes.subarray(at + count))
  const ways = [
    () => replaced(1, old ^ 1 << draw(8)),
    () => replaced(1, old + 2 * draw(2) - 1 & 0xff),
    () => replaced(1, SPECIAL_BYTES[draw(SPECIAL_BYTES.length)]!),
    () => replaced(1, HUGE_LENGTHS[draw(HUGE_LENGTHS.length)]!),
    () => replaced(1 + draw(8), new Uint8Array()),
    () => {
      const other = bytes.subarray(draw(bytes.length + 1)).subarray(0, 1 + draw(20))
      return replaced(draw(2) * other.length, other)
    }
  ]
  return ways[draw(ways.length)]!()
}

/** Damages all but the last `keptBytes` before the checksum, and makes that right again. */
const resealed = (whole: Uint8Array, keptBytes: number, draw: Draw): Uint8Array => {
  const end = whole.length - CHECKSUM_BYTES
  let body = whole.subarray(0, end - keptBytes)
  do body = damagedOnce(body, draw)
  while (draw(3) === 0)
  if (draw(16) === 0) body = body.subarray(0, draw(body.length + 1))
  return withChecksum(bytesOf(body, whole.subarray(end - keptBytes, end)))
}

const forEachCase = (check: (draw: Draw) => void): void => {
  for (let at = 0; at < CASES; at++) {
    const before = process.memoryUsage().arrayBuffers
    try {
      check(PseudoRandom.from(PseudoRandom.mix(SEED) + PseudoRandom.mix(at)))
      assert.isBelow(process.memoryUsage().arrayBuffers - before, MEMORY_LIMIT_BYTES)
    } catch (cause) {
      throw new Error(`case ${at} of the seed ${SEED}: ${String(cause)}`, { cause })
    }
  }
}

/** Reads and writes that reach all of a value, by its type. */
const USES: Readonly<Record<string, ReadonlyArray<string>>> = {
  none: [],
  string: ["append k x"],
  list: ["lrange k 0 -1", "lpop k"],
  set: ["smembers k", "spop k"],
  zset: ["zrange k 0 -1 withscores", "zpopmax k"],
  hash: ["hgetall k", "hdel k a"],
  stream: ["xinfo stream k full", "xinfo groups k", "xtrim k maxlen 1"]
}

/** Commands that fail if the damage has renamed the group. */
const GROUP_USES = [
  "xreadgroup group readers bob streams k 0",
  "xreadgroup group readers eve streams k >",
  "xautoclaim k readers eve 0 0",
  "xgroup delconsumer k readers eve"
]

describe.runIf(hasRedis).each(servers)(
  "damage to what %s has written",
  { timeout: TIMEOUT_MILLIS },
  (server) => {
    it("makes the reader of a file fail with an offset, unless the checksum is right", async () => {
      const { file } = await sampleOf(server)
      forEachCase((draw) => {
        const way = draw(4)
        const at = draw(file.length)
        const bytes = [() => file.subarray(0, at), () => bytesOf(file).with(at, file[at]! ^ 0x10)]
          .at(way)?.() ?? resealed(file, 0, draw)
        try {
          eventsOf(bytes, 1 + draw(2_000), new FileReader(draw(2) === 0 ? bytes.length : Infinity))
        } catch (error) {
          if (!(error instanceof RdbError)) throw error
          return assert.isAtMost(error.offset, bytes.length)
        }
        assert.isAtLeast(way, 2, "the damage was not noticed")
      })
    })

    it("makes RESTORE change nothing, or store a value that works", async () => {
      const { payloads } = await sampleOf(server)
      // A stream has the most to check.
      const all = [...payloads.values(), ...Array<Uint8Array>(12).fill(payloads.get("stream")!)]
      let accepted = 0
      const replica = new Restoring()
      forEachCase((draw) => {
        replica.run("set k before")
        replica.events.length = 0
        const reply = replica.restore("k", resealed(all[draw(all.length)]!, 2, draw))
        if (reply !== "OK") {
          assert.match(
            reply as string,
            /^ERR (Bad data format at byte \d+: |raftcache cannot hold)/
          )
          return assert.deepStrictEqual([replica.run("get k"), replica.events], ["before", []])
        }
        accepted++
        assert.strictEqual(replica.loadedDigest, replica.digest)
        const type = replica.run("type k") as string
        if (type !== "none") {
          assert.strictEqual(
            replica.restore("k", Latin1.encode(replica.run("dump k") as string)),
            "OK"
          )
        }
        for (const use of USES[type]!) assert.notMatch(String(replica.run(use)), /^ERR /, use)
        for (const use of type === "stream" ? GROUP_USES : []) replica.run(use)
      })
      assert.isAbove(accepted, CASES / 50)
    })
  }
)
