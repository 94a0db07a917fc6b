/** What the comparisons with Redis cannot show: the log's clock, limits, costs and waits. */
import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../../../src/base/bytes/Latin1.ts"
import * as Steps from "../../../../src/base/Steps.ts"
import * as Command from "../../../../src/contract/Command.ts"
import * as Key from "../../../../src/contract/Key.ts"
import * as Levels from "../../../../src/contract/Levels.ts"
import * as EncodedReply from "../../../../src/contract/replies/EncodedReply.ts"
import { tooLong } from "../../../../src/contract/replies/Reply.ts"
import { ReplyEncoder } from "../../../../src/contract/replies/ReplyEncoder.ts"
import { TIMED_TOO_MUCH, WRITES_TOO_MUCH } from "../../../../src/kv/commands/EntryBudget.ts"
import * as CommandTable from "../../../../src/kv/CommandTable.ts"
import * as Limits from "../../../../src/kv/Limits.ts"
import * as StoreDigest from "../../../../src/kv/store/StoreDigest.ts"
import { DELIVERED_LIMIT_BYTES } from "../../../../src/kv/types/stream/commands/GroupAccess.ts"
import {
  NAME_TOO_LONG,
  NAMED_LIMIT
} from "../../../../src/kv/types/stream/commands/StreamAccess.ts"
import { NAME_LIMIT_BYTES } from "../../../../src/kv/types/stream/Tuples.ts"
import type { Shown, Step } from "../Replica.ts"
import { last, Replica } from "../Replica.ts"

const PART_MAX = "18446744073709551615"
const KEY = Key.fromBytes(Latin1.encode("x"))
const CREATE = "xgroup create x g 0 mkstream"
const DELIVER = "xreadgroup group g c streams x >"

const replicaAfter = (steps: ReadonlyArray<Step>, limits?: Partial<Limits.Limits>): Replica => {
  const replica = new Replica(undefined, { ...Limits.standard, ...limits })
  for (const step of steps) replica.run(step)
  return replica
}

/** Adds the entries 1-0, 1-1 and so on. */
const added = (length: number, value = "v") => Array.from({ length }, () => `xadd x 1-* f ${value}`)

const wordsOf = (line: string): Command.Words => Command.words(...line.split(" "))
const commandOf = (line: string) => CommandTable.find(wordsOf(line))!
const list = (reply: Shown | undefined) => reply as ReadonlyArray<Shown>
const idsIn = (entries: Shown | undefined) => list(entries).map((entry) => list(entry)[0])

describe("XADD with the id *", () => {
  it.each([
    ["takes the time of the log", [7, "xadd x * f v", 9], "9-0"],
    ["counts within a millisecond", [7, "xadd x * f v"], "7-1"],
    ["stays after an id in the future", [7, "xadd x 20-3 f v"], "20-4"],
    ["stays after the ids of an emptied stream", [7, "xadd x * f v", "xtrim x maxlen 0"], "7-1"],
    ["carries into the time", [`xadd x 9-${PART_MAX} f v`], "10-0"]
  ])("%s", (_, steps, id) => assert.strictEqual(last(...steps, "xadd x * f v").reply, id))
})

describe("trimming with ~", () => {
  it("is exact, up to its LIMIT", () => {
    const replica = replicaAfter(added(9))
    assert.strictEqual(replica.run("xtrim x maxlen ~ 2 limit 3"), 3)
    assert.strictEqual(replica.run("xtrim x minid ~ 1-4"), 1)
    replica.run("xadd x maxlen ~ 2 1-* f v")
    assert.deepStrictEqual(idsIn(replica.run("xrange x - +")), ["1-8", "1-9"])
  })
})

describe("a consumer group", () => {
  const delivered = [CREATE, ...added(1), 1_000, DELIVER]

  it("measures idle times by the clock of the log", () => {
    const replica = replicaAfter([...delivered, 1_250])
    assert.deepStrictEqual(replica.run("xpending x g - + 9"), [["1-0", "c", 250, 1]])
    assert.deepStrictEqual(replica.run("xinfo consumers x g"), [
      ["name", "c", "pending", 1, "idle", 250]
    ])
    assert.deepStrictEqual(replica.run("xclaim x g d 251 1-0 justid"), [])
    assert.deepStrictEqual(replica.run("xautoclaim x g d 251 - justid"), ["0-0", [], []])
    assert.deepStrictEqual(replica.run("xautoclaim x g d 250 - justid"), ["0-0", ["1-0"], []])
    assert.deepStrictEqual(replica.run("xpending x g - + 9"), [["1-0", "d", 0, 1]])
  })

  it.each(["xreadgroup group g new streams x >", "xack x g 7", "xautoclaim x g new 5000 -"])(
    "is not touched by %s, which finds nothing",
    (line) => {
      const replica = replicaAfter([...delivered, 2_000])
      const touched: Array<string> = []
      replica.store.observers.add({
        touched: (key) => void touched.push(key),
        cleared: () => {},
        applied: () => {}
      })
      replica.run(line)
      assert.deepStrictEqual(touched, [])
    }
  )

  it("can be rebuilt by the commands of Redis's AOF rewrite", () => {
    const original = replicaAfter([...delivered, ...added(2), "xdel x 1-2", 1_500, DELIVER])
    const rebuilt = replicaAfter([
      1_500,
      ...added(2),
      "xsetid x 1-2 entriesadded 3 maxdeletedid 1-2",
      "xgroup create x g 1-1 entriesread -1",
      "xgroup createconsumer x g c",
      "xclaim x g c 0 1-0 time 1000 retrycount 1 justid force",
      "xclaim x g c 0 1-1 time 1500 retrycount 1 justid force"
    ])
    assert.deepStrictEqual(rebuilt.run("xinfo stream x full"), original.run("xinfo stream x full"))
  })

  it("delivers and claims a long backlog in parts, each entry once", () => {
    const replica = replicaAfter([CREATE, ...added(5, "v".repeat(DELIVERED_LIMIT_BYTES / 3))])
    const deliver = () => idsIn(list(replica.run(DELIVER))[1])
    assert.deepStrictEqual([deliver(), deliver()], [["1-0", "1-1", "1-2"], ["1-3", "1-4"]])
    assert.deepStrictEqual(replica.run("xautoclaim x g d 0 - justid"), [
      "1-3",
      ["1-0", "1-1", "1-2"],
      []
    ])
  })

  it("changes thousands of pending entries in one command", () => {
    const replica = replicaAfter([CREATE, ...added(1_500), DELIVER])
    const ids = Array.from({ length: 1_100 }, (_, at) => `1-${at}`).join(" ")
    assert.strictEqual(replica.run(`xack x g ${ids}`), 1_100)
    assert.strictEqual(replica.run("xgroup delconsumer x g c"), 400)
    assert.deepStrictEqual(replica.run("xpending x g"), [0, null, null, null])
  })

  it("keeps the pending entries of other consumers when one is deleted", () => {
    const deliveries = ["a", "b", "a", "c"].map((name) =>
      `xreadgroup group g ${name} count 300 streams x >`
    )
    const replica = replicaAfter([CREATE, ...added(1_200), ...deliveries])
    assert.strictEqual(replica.run("xgroup delconsumer x g a"), 600)
    const owners = [["b", "300"], ["c", "300"]]
    assert.deepStrictEqual(replica.run("xpending x g"), [600, "1-300", "1-1199", owners])
  })

  it("keeps the longest names, and refuses longer ones", () => {
    const name = "\u0000".repeat(NAME_LIMIT_BYTES)
    const replica = replicaAfter([...added(1), `xgroup create x ${name} 0`])
    replica.run(`xreadgroup group ${name} ${name} streams x >`)
    assert.deepStrictEqual(replica.run(`xpending x ${name} - + 1`), [["1-0", name, 0, 1]])
    assert.strictEqual(replica.run(`xgroup create x ${name}. 0`), NAME_TOO_LONG)
    assert.strictEqual(replica.run(`xreadgroup group ${name} ${name}. streams x >`), NAME_TOO_LONG)
  })

  it("is not read through other keys than those that permissions see", () => {
    const { reply } = last(CREATE, "xreadgroup noack noack group g streams streams x >")
    assert.match(reply as string, /^ERR a group or a consumer is named STREAMS/)
  })
})

describe("the limits of streams", () => {
  it.each([
    [`xread streams ${"x ".repeat(NAMED_LIMIT + 1)}${"0 ".repeat(NAMED_LIMIT)}0`],
    [`xclaim x g c 0${" 1".repeat(NAMED_LIMIT + 1)}`]
  ])("refuse a request that names too much: %#", (line) => {
    assert.match(last(CREATE, line).reply as string, /^ERR the request names more than/)
  })

  it.each([
    ["xrange x - +", tooLong(1_000)],
    ["xread streams x 0", tooLong(1_000)],
    ["xinfo stream x full count 0", tooLong(1_000)],
    ["xpending x g idle 1 - + 1", TIMED_TOO_MUCH],
    ["xgroup delconsumer x g c", WRITES_TOO_MUCH],
    [`xclaim x g d 0${" 1-0".repeat(20)}`, WRITES_TOO_MUCH]
  ])("refuse %s on a long stream at level 6, and change nothing", (line, error) => {
    const steps = added(200).flatMap((each) => [each, DELIVER])
    const copied = { one: 10_000, others: 0 }
    const replica = replicaAfter([CREATE, ...steps], { repliedBytes: 1_000, copied })
    const before = StoreDigest.digest(replica.store)
    assert.strictEqual(replica.run(line, Levels.LARGE_WRITES - 1), error)
    assert.deepStrictEqual(StoreDigest.digest(replica.store), before)
    assert.deepStrictEqual(idsIn(replica.run("xrevrange x + - count 1")), ["1-199"])
  })
})

describe("XREAD in a script", () => {
  const script = (options: string) =>
    `eval return(redis.pcall('xread',${options}'streams','x',0)) 0`

  it("returns pairs of a key and its entries", () => {
    assert.deepStrictEqual(last(...added(1), script("")).reply, [["x", [["1-0", ["f", "v"]]]]])
  })

  it("is refused with BLOCK, as in Redis 7.0", () => {
    assert.match(last(script("'block',1,")).reply as string, /not allowed with BLOCK option/)
  })
})

describe("a long read", () => {
  it.each(["xrange x - +", "xread streams x 0", "xinfo stream x full count 0"])(
    "%s shows the stream as it was at its start",
    (line) => {
      const replica = replicaAfter([CREATE, ...added(600), DELIVER])
      const replyOf = (meanwhile: ReadonlyArray<string>) => {
        const reply = new ReplyEncoder()
        const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
        const steps = commandOf(line).run(wordsOf(line), context)
        for (const each of meanwhile) replica.run(each)
        Steps.finish(steps)
        return EncodedReply.read(reply.take())
      }
      assert.deepStrictEqual(replyOf([]), replyOf(["xtrim x maxlen 1", "xgroup destroy x g"]))
    }
  )
})

describe("what a read waits for", () => {
  const waitOf = (line: string) => commandOf(line).waits!(wordsOf(line))

  it("is, for $, an entry after the last id at its arrival", () => {
    const replica = replicaAfter(added(2))
    const pinned = waitOf("xread block 0 streams x absent $ $")!.pinned!(replica.store)
      .map((word) => Latin1.decode(word, 0, word.length)).join(" ")
    assert.strictEqual(pinned, "xread block 0 streams x absent 1-1 0-0")
    assert.strictEqual(waitOf(pinned)!.available(replica.store, KEY), 0)
    replica.run("xadd x * f v")
    assert.strictEqual(waitOf(pinned)!.available(replica.store, KEY), 1)
  })

  it("is, for >, an entry that is new to the group, or the end of the group", () => {
    const replica = replicaAfter([CREATE])
    const { available } = waitOf("xreadgroup group g c block 0 streams x >")!
    const after = (line: string): number => {
      replica.run(line)
      return available(replica.store, KEY)
    }
    assert.deepStrictEqual(
      [...added(2), DELIVER, "xgroup destroy x g"].map(after),
      [1, 2, 0, Infinity]
    )
  })

  it.each([
    "xread streams x $",
    "xread block 0 streams x >",
    "xreadgroup group g c block 0 streams x 0"
  ])(
    "is nothing for %s",
    (line) => assert.isUndefined(waitOf(line))
  )
})
