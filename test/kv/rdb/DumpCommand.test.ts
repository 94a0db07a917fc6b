/**
 * DUMP in a store. That Redis restores its payloads is shown by process/RdbWriting.medium.test.ts.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Steps from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { tooLong } from "../../../src/contract/replies/Reply.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { Crc64 } from "../../../src/kv/rdb/Crc64.ts"
import { commands } from "../../../src/kv/rdb/DumpCommand.ts"
import { Type, Version } from "../../../src/kv/rdb/Format.ts"
import { Replica, shown } from "../types/Replica.ts"

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex")

const payloadOf = (replica: Replica): Buffer => Buffer.from(String(replica.run("DUMP k")), "latin1")

const many = (item: (n: number) => string): string =>
  Array.from({ length: 2_000 }, (_, n) => item(n)).join(" ")

describe("the checksum of RDB", () => {
  it("is that of Redis, also if it is computed in pieces", () => {
    const bytes = Latin1.encode("123456789")
    assert.strictEqual(hexOf(new Crc64().add(bytes).bytes()), "cad9b8c414d9c6e9")
    assert.strictEqual(
      hexOf(new Crc64().add(bytes, 0, 4).add(bytes, 4).bytes()),
      "cad9b8c414d9c6e9"
    )
  })

  it("is the same for a range as for its single bytes, wherever it begins and ends", () => {
    const bytes = Uint8Array.from({ length: 300 }, (_, at) => 167 * at).subarray(3)
    for (let from = 0; from < 8; from++) {
      const single = new Crc64()
      for (let to = from + 1; to <= bytes.length; to++) {
        const expected = hexOf(single.add(bytes, to - 1, to).bytes())
        assert.strictEqual(hexOf(new Crc64().add(bytes, from, to).bytes()), expected)
      }
    }
  })
})

describe("DUMP", () => {
  it.each([
    [`RPUSH k ${many((n) => `e${n}`)}`, "LSET k -1 other"],
    [`SADD k ${many((n) => `m${n}`)}`, `SREM k ${many((n) => `m${n + 1}`)}`],
    [`ZADD k ${many((n) => `${n} m${n}`)}`, "ZADD k -1 m1999"],
    [`HSET k ${many((n) => `f${n} v`)}`, `HSET k ${many((n) => `f${n} other`)}`],
    [`XADD k 1-1 ${many((n) => `f${n} ${"v".repeat(50)}`)}`, "XGROUP CREATE k g 0"],
    ["SETRANGE k 200000 x", "SETRANGE k 190000 y"]
  ].map(([fill, write]) => [fill!.split(" ", 1)[0], fill!, write!] as const))(
    "of a large value from %s takes steps, and does not see writes between them",
    (_, fill, write) => {
      const replica = new Replica()
      replica.run(fill)
      const before = replica.run("DUMP k")
      const reply = new ReplyEncoder()
      const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
      const steps = commands[0]!.run(Command.words("DUMP", "k"), context)
      replica.run(write)
      assert.isFalse(steps!.next().done)
      Steps.finish(steps)
      assert.isTrue(shown(EncodedReply.read(reply.take())) === before)
      assert.isFalse(replica.run("DUMP k") === before)
    }
  )

  it("writes the format of Redis 7.4 only as long as a field has a TTL", () => {
    const replica = new Replica()
    for (const step of [1_000, "HSET k a 1 b 2", "HPEXPIREAT k 2000 FIELDS 1 b"]) replica.run(step)
    const withTtl = payloadOf(replica)
    assert.deepStrictEqual([withTtl[0], withTtl.at(-10)], [Type.HASH_METADATA, Version.REDIS_7_4])
    const [first, a, b] = ["d007000000000000", "0001610131", "0101620132"]
    assert.strictEqual(hexOf(withTtl.subarray(1, -10)), `${first}02${a}${b}`)
    replica.run(2_000)
    const without = payloadOf(replica)
    assert.deepStrictEqual([without[0], without.at(-10)], [Type.HASH, Version.REDIS_7_0])
  })

  it("refuses a payload that is longer than a reply may be", () => {
    const replica = new Replica(undefined, { ...Limits.standard, repliedBytes: 100 })
    replica.run(`RPUSH k ${many(String)}`)
    assert.strictEqual(replica.run("DUMP k"), tooLong(100))
  })

  it("is not in the log before its feature level", () => {
    const replica = new Replica()
    replica.run("SET k v")
    assert.match(String(replica.run("DUMP k", Levels.ALL_COMMANDS - 1)), /^ERR/)
  })
})
