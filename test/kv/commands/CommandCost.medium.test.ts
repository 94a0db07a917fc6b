import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import { VISIT_BYTES } from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { complete } from "../../../src/contract/replies/ReplyEncoder.ts"
import { READS_TOO_MUCH, WRITES_TOO_MUCH } from "../../../src/kv/commands/EntryBudget.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import type { Limits } from "../../../src/kv/Limits.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import * as Store from "../../../src/kv/store/Store.ts"
import * as StoreDigest from "../../../src/kv/store/StoreDigest.ts"
import { SMALL_VISIT_BYTES } from "../../../src/kv/types/hash/Hashes.ts"
import { runs } from "../../Long.ts"
import { itHolds } from "../../Properties.ts"

const KEYS = 100
const FIELDS = 50
const TEXT_BYTES = 1_000

const wordsOf = (line: string): Command.Words => Command.words(...line.split(" "))

const LIMITS: Limits = {
  repliedBytes: 1024 * 1024,
  lookedAtOnceBytes: 16 * 1024,
  lookedBytes: 64 * 1024,
  gatheredBytes: 1024 * 1024,
  callsAtOnce: 5,
  copiedAtOnceBytes: 500,
  copied: { one: 10 * TEXT_BYTES, others: 5 * TEXT_BYTES },
  excessBytes: 0,
  leaseBytes: 1_000,
  trialBytes: Infinity,
  recentScripts: 1
}

/** Keys with short values, a hash `h`, and a string `s`. */
const filled = (limits: Partial<Limits> = {}): Store.Store => {
  const store = new Store.Store({ ...LIMITS, ...limits })
  const set = (line: string, index: number): void => {
    Machine.apply(store, Command.encodeCall(wordsOf(line)), index)
  }
  for (let at = 2; at < KEYS; at++) set(`set key${at} value`, at)
  for (let at = 0; at < FIELDS; at++) set(`hset h field${at} value`, KEYS + at)
  set(`set s ${"x".repeat(TEXT_BYTES)}`, KEYS + FIELDS)
  return store
}

const shown = (bytes: Uint8Array): string => {
  const answer = EncodedReply.read(bytes)
  if (answer._tag === "Bulk") return Latin1.decode(answer.value, 0, answer.value.length)
  return answer._tag === "Error" ? answer.message : answer._tag
}

const exec = (store: Store.Store, level: number, calls: ReadonlyArray<string>): Uint8Array => {
  const command = { _tag: "Transaction", watched: [], calls: calls.map(wordsOf) } as const
  return complete(Machine.apply(store, Command.encode(command), 1_000, level), store.deferred)
}

const transact = (store: Store.Store, ...calls: ReadonlyArray<string>): ReadonlyArray<string> =>
  EncodedReply.itemsOf(exec(store, 1, calls))!.map(shown)

describe("the cost of a command", () => {
  const store = filled()
  const fields = Array.from({ length: 600 }, (_, at) => `field${at} value`)
  Machine.apply(store, Command.encodeCall(wordsOf(`hset large ${fields.join(" ")}`)), 500)
  const workOf = (line: string): number =>
    CommandTable.find(wordsOf(line))!.work?.(wordsOf(line), store) ?? 0

  it.each([
    ["keys *", (KEYS + 1) * VISIT_BYTES],
    ["hgetall h", FIELDS * SMALL_VISIT_BYTES],
    ["hkeys h", FIELDS * SMALL_VISIT_BYTES],
    ["hvals h", FIELDS * SMALL_VISIT_BYTES],
    ["hgetall large", 600 * VISIT_BYTES],
    ["hrandfield h", FIELDS * VISIT_BYTES],
    ["bitcount s", TEXT_BYTES],
    ["lcs s s", 2 * TEXT_BYTES * TEXT_BYTES],
    ["hrandfield h -100", 400 * VISIT_BYTES],
    ["append s x", TEXT_BYTES + 1],
    ["setrange s 0 x", TEXT_BYTES],
    ["setrange s 9999 x", 10_000],
    ["setbit s 0 1", TEXT_BYTES],
    ["setbit absent 8000 1", 1_001],
    ["bitop or t s s", 4 * TEXT_BYTES]
  ])("of %s is calculated from the data that it uses", (line, bytes) => {
    assert.strictEqual(workOf(line), bytes)
  })

  it("is low for commands flagged fast, except APPEND and PFADD, which copy a string", () => {
    const thorough = CommandTable.all.filter(({ arity, flags, name }) => {
      const words = [...name.split("|"), "s", "s", "s", "s"]
      const line = words.slice(0, Math.max(Math.abs(arity), 2)).join(" ")
      return flags.includes("fast") && workOf(line) > VISIT_BYTES * 2
    })
    assert.deepStrictEqual(thorough.map(({ name }) => name), ["append", "pfadd"])
  })
})

describe.each([
  ["set n", "incrbyfloat n"],
  ["hset n f", "hincrbyfloat n f"]
])("the cost of a sum after %s", (set, add) => {
  const lastOf = (level: number, value: string, by: string): string =>
    shown(EncodedReply.itemsOf(exec(filled(), level, [`${set} ${value}`, `${add} ${by}`]))!.at(-1)!)
  const discarded = (by: string): string =>
    shown(exec(filled(), Levels.COUNTED_DIGITS, [`${add} ${by}`]))

  it("counts the digits of very long numbers", () => {
    assert.strictEqual(lastOf(Levels.COUNTED_DIGITS, "1e-900", "1"), "1")
    assert.strictEqual(lastOf(Levels.COUNTED_DIGITS, "1e-4000", "1"), WRITES_TOO_MUCH)
    assert.strictEqual(lastOf(Levels.COUNTED_DIGITS, "9".repeat(4_000), "1"), WRITES_TOO_MUCH)
    assert.include(discarded("0x1p-4000"), WRITES_TOO_MUCH.slice(4))
  })

  it("is 0 at the feature levels of 0.1.0", () => {
    assert.strictEqual(lastOf(Levels.COUNTED_DIGITS - 1, "1e-4000", "1"), "1")
  })
})

describe("the reads of a transaction", () => {
  const SCAN = "keys nothing*"

  it("are rejected once their total cost is too high, unless they are cheap", () => {
    const fitting = LIMITS.lookedBytes / LIMITS.lookedAtOnceBytes
    const scans = Array.from({ length: fitting }, () => SCAN)
    assert.deepStrictEqual(
      transact(filled(), ...scans, SCAN, "get key2", "set key2 new", "get key2", "bitcount s"),
      [...scans.map(() => "List"), READS_TOO_MUCH, "value", "Ok", "new", READS_TOO_MUCH]
    )
  })

  it("count with their own cost if they are not deferred", () => {
    const fitting = Math.floor(LIMITS.lookedBytes / TEXT_BYTES)
    const counts = Array.from({ length: fitting }, () => "bitcount s")
    assert.deepStrictEqual(transact(filled(), ...counts, SCAN), [
      ...counts.map(() => "Integer"),
      READS_TOO_MUCH
    ])
  })
})

describe("the writes of a log entry from feature level 2", () => {
  const appends = (count: number, key = "s"): ReadonlyArray<string> =>
    Array.from({ length: count }, () => `append ${key} y`)
  // The longest copy is counted separately, and each copy is one byte longer than the previous one.
  const fitting = LIMITS.copied.others / TEXT_BYTES
  const discarded = "EXECABORT Transaction discarded because of: " + WRITES_TOO_MUCH.slice(4)

  it("are rejected together if they copy too much, and change nothing", () => {
    const store = filled()
    const before = StoreDigest.digest(store)
    const calls = ["set key2 new", ...appends(fitting + 1)]
    assert.strictEqual(shown(exec(store, 2, calls)), discarded)
    assert.strictEqual(StoreDigest.digest(store), before)
    assert.strictEqual(shown(exec(store, 2, calls.slice(0, -1))), "List")
  })

  it("are rejected one by one if the transaction itself has made the value long", () => {
    const calls = [`set new ${"x".repeat(TEXT_BYTES)}`, ...appends(fitting + 1, "new"), "get key2"]
    assert.deepStrictEqual(EncodedReply.itemsOf(exec(filled(), 2, calls))!.map(shown), [
      "Ok",
      ...appends(fitting).map(() => "Integer"),
      WRITES_TOO_MUCH,
      "value"
    ])
  })

  it("copy a string once to change many of its bits and parts", () => {
    const changes = Array.from(
      { length: 100 },
      (_, at) => [`setbit s ${at} 1`, `setrange s ${at} x`]
    )
    const calls = [...changes.flat(), "get key2"]
    const answers = EncodedReply.itemsOf(exec(filled(), 2, calls))!
    assert.deepStrictEqual(answers.map(shown), [...changes.flat().map(() => "Integer"), "value"])
  })

  it("are not limited at feature level 1", () => {
    const calls = appends(10 * fitting)
    const answers = EncodedReply.itemsOf(exec(filled(), 1, calls))!
    assert.deepStrictEqual(answers.map(shown), calls.map(() => "Integer"))
  })
})

describe("a transaction that changes strings in place and has deferred replies", () => {
  const key = fc.constantFrom("a", "b")
  const at = fc.nat(3_000).map(String)
  const line = fc.oneof(
    { weight: 4, arbitrary: fc.tuple(fc.constant("setbit"), key, at, fc.constantFrom("0", "1")) },
    {
      weight: 4,
      arbitrary: fc.tuple(fc.constant("setrange"), key, at, fc.constantFrom("x", "yz"))
    },
    fc.tuple(fc.constantFrom("get", "strlen", "bitcount", "getdel", "persist"), key),
    fc.tuple(fc.constantFrom("append", "getset"), key, fc.constant("more")),
    fc.tuple(fc.constantFrom("rename", "copy"), key, key),
    fc.tuple(fc.constant("getrange"), key, fc.constant("5"), fc.constant("2500")),
    fc.tuple(fc.constant("mget"), key, key),
    fc.constantFrom(["keys", "*"], ["hgetall", "h"], ["hset", "h", "field7", "new"])
  )

  itHolds("has the same replies and result as its commands one by one", [
    fc.array(line, { maxLength: 20 })
  ], ([lines]) => {
    const stores = [filled({ lookedAtOnceBytes: 500, gatheredBytes: 200 }), filled()] as const
    const calls = lines.map((words) => words.join(" "))
    const command = { _tag: "Transaction", watched: [], calls: calls.map(wordsOf) } as const
    const answer = Machine.apply(stores[0], Command.encode(command), 1_000)
    const { deferred } = stores[0]
    const digest = StoreDigest.digest(stores[0])
    // Writes after the transaction do not change its deferred replies.
    const later = ["setrange a 0 later", "hset h field1 later", "set key2 later", "del b"]
    for (const each of later) Machine.apply(stores[0], Command.encodeCall(wordsOf(each)), 1_001)
    const together = EncodedReply.itemsOf(complete(answer, deferred))!
    const singly = calls.map((each) =>
      Machine.apply(stores[1], Command.encodeCall(wordsOf(each)), 1_000)
    )
    assert.deepStrictEqual(together.map(EncodedReply.read), singly.map(EncodedReply.read))
    assert.strictEqual(digest, StoreDigest.digest(stores[1]))
  }, { fastCheck: { numRuns: runs(300) } })
})
