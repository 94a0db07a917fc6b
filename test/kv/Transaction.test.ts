import { describe, expect, it } from "@effect/vitest"
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import { VALUE_LIMIT_BYTES } from "../../src/contract/Command.ts"
import * as Levels from "../../src/contract/Levels.ts"
import { DROPPED } from "../../src/contract/replies/ErrorTexts.ts"
import * as Limits from "../../src/kv/Limits.ts"
import { TEXT_LIMIT_BYTES } from "../../src/kv/store/ScriptTable.ts"
import { Store } from "../../src/kv/store/Store.ts"
import { digest } from "../../src/kv/store/StoreDigest.ts"
import { NAMED_LIMIT } from "../../src/kv/types/stream/commands/StreamAccess.ts"
import { ScriptReplica } from "./scripts/ScriptReplica.ts"

const BITMAP_BYTES = 20_000

/** One transaction can copy the string `bits` four times. */
const filled = (limits = {}) => {
  const copied = { one: 2 * BITMAP_BYTES, others: 3 * BITMAP_BYTES }
  const replica = new ScriptReplica(new Store({ ...Limits.standard, copied, ...limits }))
  replica.send("SETRANGE", "bits", `${BITMAP_BYTES - 1}`, "\0")
  replica.send("XGROUP", "CREATE", "x", "g", "0", "MKSTREAM")
  replica.send("HSET", "h", "f", "v".repeat(3 * BITMAP_BYTES))
  return replica
}

const times = (length: number, calls: (at: number) => Array<string>) =>
  Array.from({ length }, (_, at) => calls(at)).flat().map((line) => line.split(" "))

const script = (text: string) => ["EVAL", text, "0"]
const lines = (...all: Array<string>) => all.map((line) => line.split(" "))
const LONG_NAME = "n".repeat(1_025)
const BEYOND_BIT = 8 * VALUE_LIMIT_BYTES

describe("a series of edits in a transaction", () => {
  it.each([
    "expire bits 100",
    "expire bits 100 nx",
    "persist bits",
    "pttl bits",
    "exists bits",
    "type bits",
    "strlen bits",
    "getbit bits 1",
    "publish visits bits",
    "sadd days bits"
  ])("copies the string once, with `%s` in between", (between) => {
    const calls = times(100, (at) => [`setbit bits ${1_001 * at} 1`, between])
    const [replica, older] = [filled(), filled()]
    older.featureLevel = Levels.LASTING_EDITS - 1
    for (const each of [replica, older]) each.exec(...calls)
    expect([replica.send("BITCOUNT", "bits"), older.send("BITCOUNT", "bits")]).toEqual([100, 4])
  })

  it("may make the string longer at each edit", () => {
    const replica = filled()
    replica.exec(...times(300, (at) => [`setbit new ${1_001 * at} 1`, "expire new 100"]))
    expect(replica.send("BITCOUNT", "new")).toBe(300)
    expect(replica.send("STRLEN", "new")).toBe(Math.floor(1_001 * 299 / 8) + 1)
  })

  it("changes neither what it has read nor a copy", () => {
    const replica = filled()
    const [, , read] = replica.exec(...lines(
      "setrange bits 0 a",
      `setrange bits ${BITMAP_BYTES} b`,
      "get bits",
      "setrange bits 0 c",
      "copy bits other",
      "expire bits 100",
      "setrange bits 0 d"
    )) as Array<string>
    const firsts = ["other", "bits"].map((key) => replica.send("GETRANGE", key, "0", "0"))
    expect([read![0], ...firsts]).toEqual(["a", "c", "d"])
  })

  it("begins anew when a TTL has deleted the key", () => {
    const calls = lines("setbit bits 0 1", "expire bits -1", "setbit bits 1 1", "get bits")
    expect(filled().exec(...calls)).toEqual([0, 1, 0, "@"])
  })

  it("is undone also where the string has grown in place", () => {
    const replica = filled()
    const grow = (at: number) => [`setrange bits ${BITMAP_BYTES + at} x`, `setrange bits ${at} y`]
    replica.exec(...times(3, grow))
    const refused = ["SETBIT", "bits", `${BEYOND_BIT}`, "1"]
    replica.exec(["SETBIT", "bits", "1", "1"], ...times(3, (at) => grow(3 + at)), refused)
    expect(replica.send("GETRANGE", "bits", "0", "5")).toBe("yyy\0\0\0")
  })
})

describe("a transaction that exceeds a limit which Redis does not have", () => {
  it.each(Object.entries({
    "copied bytes": times(5, (at) => [`setbit bits ${at} 1`, "get bits"]),
    "examined bytes": times(1_025, () => ["keys *"]),
    "the length of a string": lines(`setrange s ${VALUE_LIMIT_BYTES} x`),
    "the offset of a bit": lines(`setbit s ${BEYOND_BIT} 1`),
    "the offset of a bit field": lines(`bitfield s set u8 ${BEYOND_BIT} 1`),
    "the values of HGETDEL": lines("hgetdel h fields 1 f"),
    "the name of a group": lines(`xgroup create x ${LONG_NAME} 0`),
    "the name of a consumer": lines(`xreadgroup group g ${LONG_NAME} streams x >`),
    "the ids of XCLAIM": lines(`xclaim x g c 0${" 1".repeat(NAMED_LIMIT + 1)}`),
    "the length of a script": [script(" ".repeat(TEXT_LIMIT_BYTES + 1))],
    "the length of a library": [["FUNCTION", "LOAD", " ".repeat(TEXT_LIMIT_BYTES + 1)]],
    "the work of a script": [script("while true do end")],
    "the key in a script": [script("redis.pcall('set', string.rep('k', 65537), 1)")]
  }))("is undone whole, but not at a lower level: %s", (_, calls) => {
    const replica = filled({ lookedAtOnceBytes: 512, lookedBytes: 1_024 * 512 })
    replica.settings = { workBytes: 1 << 20, rights: new Uint8Array() }
    const state = () => [digest(replica.store), replica.store.keyChanges, replica.store.frozenBytes]
    const before = state()
    const send = () => replica.exec(["INCR", "before"], ...calls, ["INCR", "after"])
    expect(send()).toMatch(/^EXECABORT Transaction discarded because of: \w/)
    expect(state()).toEqual(before)
    replica.featureLevel = Levels.WHOLE_TRANSACTIONS - 1
    send()
    expect(replica.send("GET", "after")).toBe("1")
  })

  it("is undone if APPEND would make a string too long", () => {
    const replica = filled(Limits.standard)
    replica.send("SETRANGE", "s", `${VALUE_LIMIT_BYTES - 1}`, "x")
    expect(replica.exec(["INCR", "n"], ["APPEND", "s", "x"])).toMatch(/^EXECABORT.* string exceeds/)
    expect(replica.send("EXISTS", "n")).toBe(0)
  })

  it("is undone if its own writes leave no memory for its script", () => {
    const replica = filled()
    replica.apply({ _tag: "Memory", limitBytes: replica.store.usedBytes, evicted: [] })
    const reply = replica.exec(["INCR", "n"], script("redis.call('incr', 'm')"))
    expect([reply, replica.send("EXISTS", "n")]).toEqual([expect.stringMatching(/ABORT.* OOM/), 0])
  })

  it("is undone if the log stops its long script, wherever this replica is by then", () => {
    const replica = filled({ trialBytes: 10_000 })
    replica.judge = (trial) => void (trial.outcome = "Time")
    const reply = replica.exec(["INCR", "n"], script("while true do end"))
    expect(reply).toMatch(/^EXECABORT.* limit of time/)
    expect(replica.send("EXISTS", "n")).toBe(0)
  })
})

describe("a transaction is not undone", () => {
  it.each([
    "incr h",
    `setbit s ${2 ** 32} 1`,
    "setbit s -1 1",
    `bitfield s set u8 ${2 ** 32} 1`,
    `setrange s ${2 ** 29} x`,
    "xgroup create x g 0",
    "eval error('OOM') 0"
  ])("by an error that Redis has, too: %s", (line) => {
    const replies = filled().exec(...lines("setbit bits 0 1", line, "incr n"))
    expect(replies).toEqual([0, expect.stringMatching(/^[A-Z]+ /), 1])
  })

  it("because this node has no memory for its reply", () => {
    const replica = filled()
    replica.store.shares = { ...MemoryShares.ample, replyBytes: 0 }
    const reads = times(100, () => ["getrange bits 0 3000"])
    expect(replica.exec(["SETBIT", "bits", "0", "1"], ...reads)).toBe(DROPPED)
    expect(replica.send("GETBIT", "bits", "0")).toBe(1)
  })
})

describe("a script whose call exceeds a limit which Redis does not have", () => {
  const calling = (how: string) =>
    `redis.call('incr', 'n') redis.${how}('setbit', 's', ${BEYOND_BIT}, 1)`

  it("changes nothing if it fails", () => {
    const replica = filled()
    expect(replica.eval(calling("call"))).toMatch(/^ERR bit offset .* has changed nothing$/)
    expect(replica.send("EXISTS", "n")).toBe(0)
  })

  it("keeps its writes if it handles the error", () => {
    const replica = filled()
    replica.eval(calling("pcall"))
    expect(replica.send("EXISTS", "n")).toBe(1)
  })
})
