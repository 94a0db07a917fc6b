import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import { NOT_UNDERSTOOD, OUT_OF_MEMORY } from "../../../src/contract/replies/ErrorTexts.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { Container, Type, Version } from "../../../src/kv/rdb/Format.ts"
import { commands, WORK_LIMIT_BYTES } from "../../../src/kv/rdb/RestoreCommand.ts"
import { IS_LONG } from "../../Long.ts"
import type { Shown } from "../types/Replica.ts"
import type { Piece } from "./Handmade.ts"
import {
  bytesOf,
  compressed,
  consumer,
  counted,
  group,
  listpack,
  long,
  payloadOf,
  stream
} from "./Handmade.ts"
import { Restoring } from "./Restoring.ts"
import { hasRedis, questionsFor, sampleOf, servers } from "./Samples.ts"

/** Leaves out idle times, and the counters of a group, which versions compute differently. */
const comparable = (question: string, answer: Shown): Shown => {
  const rows = answer as ReadonlyArray<ReadonlyArray<Shown>>
  if (question.startsWith("xpending")) return rows.map((row) => row.toSpliced(2, 1))
  return question.startsWith("xinfo") ? rows.map((row) => [row[1]!, row[5]!, row[7]!]) : answer
}

describe.runIf(hasRedis).each(servers)("RESTORE of the payloads of %s", (server) => {
  it("gives the values that the server has", async () => {
    const { answers, payloads } = await sampleOf(server)
    const replica = new Restoring()
    for (const [key, payload] of payloads) {
      const reply = replica.restore(key, payload) as string
      assert.match(reply, key.startsWith("foreign") ? /^ERR raftcache cannot hold/ : /^OK/, key)
      for (const question of reply === "OK" ? questionsFor(key) : []) {
        const answer = answers.get(question)!
        if (answer === null) continue
        const ours = comparable(question, replica.run(question))
        assert.deepStrictEqual(ours, comparable(question, answer), question)
      }
    }
    assert.strictEqual(replica.loadedDigest, replica.digest)
  })
})

const text = payloadOf([Type.STRING, "v"])

/** A list with nodes of about a million zeros, in about 24 KB each. */
const expanding = (nodes: number): Uint8Array => {
  const runs = 8_000
  const head = bytesOf(long(BigInt(264 * runs + 9)).subarray(0, 4), 0xff, 0xff, 0, 1)
  const node = [BigInt(Container.PACKED), compressed(head, 2, runs, 0xff)]
  return payloadOf([Type.LIST_QUICKLIST_2, counted(Array.from({ length: nodes }, () => node))])
}

describe("RESTORE", () => {
  it("replaces a key only if told to, and sets a relative or an absolute TTL", () => {
    const replica = new Restoring()
    replica.run(1_000)
    assert.strictEqual(replica.restore("k", text, "500"), "OK")
    assert.strictEqual(replica.run("pexpiretime k"), 1_500)
    assert.match(replica.restore("k", text, "0") as string, /^BUSYKEY/)
    replica.restore("k", text, "2000 absttl replace")
    assert.strictEqual(replica.run("pexpiretime k"), 2_000)
    replica.restore("k", text, "1000 absttl replace")
    assert.deepStrictEqual(replica.events, ["new k", "restore k", "new k", "restore k", "del k"])
  })

  it("sets the idle time or the frequency, whichever the policy uses", () => {
    const replica = new Restoring()
    replica.restore("k", text, "0 idletime 70")
    assert.strictEqual(replica.read("object idletime k"), 70)
    replica.store.memory = { ...replica.store.memory, policy: "allkeys-lfu" }
    replica.restore("k", text, "0 replace freq 200")
    assert.strictEqual(replica.read("object freq k"), 200)
  })

  it("leaves out fields that have expired, and a hash that has no others", () => {
    const replica = new Restoring()
    const hash = payloadOf(
      [Type.VALKEY_HASH_2, 2n, "a", "1", long(5n), "b", "2", long(9n)],
      Version.VALKEY_9
    )
    replica.run(5)
    replica.restore("h", hash)
    assert.deepStrictEqual(replica.run("hkeys h"), ["b"])
    replica.run(9)
    assert.deepStrictEqual([replica.restore("h", hash), replica.run("dbsize")], ["OK", 0])
  })

  it("refuses the odd values that an import takes from a file", () => {
    const miscounted = stream([1]).with(3, [2n, 0n, 5n, 0n])
    const early = [Type.HASH_LISTPACK_EX_PRE_GA, listpack("a", 1, 0)]
    for (const value of [miscounted, early]) {
      assert.match(new Restoring().restore("k", payloadOf(value)) as string, /^ERR Bad data format/)
    }
  })

  it("is refused below its feature level", () => {
    const reply = new Restoring().restore("k", text, "0", Levels.ALL_COMMANDS - 1)
    assert.strictEqual(reply, NOT_UNDERSTOOD)
  })

  it("takes back what DUMP returns", () => {
    const replica = new Restoring()
    replica.restore("x", payloadOf(stream([1, 2], group("g", [1], consumer("c", 1)))))
    const before = replica.run("xinfo stream x full")
    replica.restore("y", Latin1.encode(replica.run("dump x") as string))
    assert.deepStrictEqual(replica.run("xinfo stream y full"), before)
  })

  const nan = long(-1n)
  const refused: ReadonlyArray<readonly [problem: string, value: Piece]> = [
    ["the collection is empty", [Type.LIST, 0n]],
    ["the collection is empty", [Type.HASH_LISTPACK, listpack()]],
    ["a member is there twice", [Type.SET, 2n, "7", 0xc0, 7]],
    ["a member is there twice", [Type.ZSET_LISTPACK, listpack("a", 1, "a", 2)]],
    ["a field is there twice", [Type.HASH, 2n, "a", "1", "a", "1"]],
    ["a score is not a number", [Type.ZSET_2, 1n, "a", nan]],
    ["a score is not a number", [Type.ZSET_LISTPACK, listpack("a", "nan")]],
    ["the listpack that ends here is damaged", [Type.HASH_LISTPACK, listpack("a")]],
    ["more bytes follow the value", [Type.STRING, "v", 0]],
    ["more bytes are needed", [Type.SET, 2n ** 60n, "a"]],
    ["2 compressed bytes cannot stand for", [Type.STRING, 0xc3, 2n, 2n ** 24n, 0, 0]],
    ["a compressed string is damaged", [Type.STRING, 0xc3, 2n, 3n, 0x20, 0]],
    ["the id 0-1 of a stream is out of order", stream([2, 1])],
    ["the id 0-0 of a stream is out of order", stream([0])],
    ["an entry after its last id", stream([6])],
    ["a group is there twice", stream([1], group("g", []), group("g", []))],
    ["a consumer is there twice", stream([1], group("g", [], consumer("c"), consumer("c")))],
    ["0-1 is out of order", stream([1], group("g", [1, 1], consumer("c", 1)))],
    ["0-2 is not in its group", stream([1], group("g", [1], consumer("c", 2)))],
    ["0-1 has two consumers", stream([1], group("g", [1], consumer("c", 1), consumer("d", 1)))],
    ["a pending entry has no consumer", stream([1], group("g", [1]))],
    ["cannot hold a group or a consumer with a name", stream([1], group("g".repeat(1025), []))],
    ["cannot hold a string of", [Type.STRING, compressed(Uint8Array.of(0), 1, 32_000, 0)]]
  ]
  it.each(refused)("changes nothing, and says: %s", (problem, value) => {
    const replica = new Restoring()
    replica.run("set k before")
    assert.include(replica.restore("k", payloadOf(value)) as string, problem)
    assert.deepStrictEqual([replica.run("get k"), replica.events], ["before", ["new k", "set k"]])
  })

  it("refuses a wrong checksum and a version that it does not know", () => {
    const newer = [15, 81].map((version) => payloadOf([0, "v"], version))
    for (const payload of [text.with(2, 0), text.subarray(-9), ...newer]) {
      const reply = new Restoring().restore("k", payload)
      assert.strictEqual(reply, "ERR DUMP payload version or checksum are wrong")
    }
  })

  it("costs what the payload expands to, and the most if that takes long to find out", () => {
    const costOf = (payload: Uint8Array): number =>
      commands[0]!.work!(Command.words("restore", "k", "0", payload), new Restoring().store)
    assert.isBelow(costOf(text), 100)
    assert.isAbove(costOf(payloadOf([0, compressed(Uint8Array.of(0), 1, 100, 0)])), 26_400)
    assert.strictEqual(costOf(expanding(1)), WORK_LIMIT_BYTES)
  })

  it("stops when a large value would exceed the memory limit", () => {
    const copied = { one: 2 ** 22, others: 0 }
    const replica = new Restoring(undefined, { ...Limits.standard, copied })
    replica.store.limitBytes = 1_000
    assert.strictEqual(replica.restore("k", expanding(300)), OUT_OF_MEMORY)
  })

  it.runIf(IS_LONG)("stops when a payload expands too far", () => {
    assert.include(new Restoring().restore("k", expanding(300)) as string, "the payload expands")
  })
})
