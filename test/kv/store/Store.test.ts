import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Steps from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import type * as Key from "../../../src/contract/Key.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import * as Expiry from "../../../src/kv/store/Expiry.ts"
import * as Store from "../../../src/kv/store/Store.ts"
import * as StoreDigest from "../../../src/kv/store/StoreDigest.ts"
import type { Value } from "../../../src/kv/values/Value.ts"
import { itHolds } from "../../Properties.ts"
import { command } from "../arbitraries.ts"

const key = (name: string): Key.Key => name as Key.Key

type Step = string | number

/** Encodes a command, given as a line of words, or a time in milliseconds. */
const encode = (step: Step): Uint8Array =>
  typeof step === "number"
    ? Command.encode({ _tag: "Time", millis: step })
    : Command.encodeCall(Command.words(...step.split(" ")))

const run = (...steps: ReadonlyArray<Step>) => {
  const store = new Store.Store()
  let answer: EncodedReply.Decoded | undefined
  steps.forEach((step, at) => {
    answer = EncodedReply.read(Machine.apply(store, encode(step), at + 1))
  })
  return { store, answer }
}

const answer = (...steps: ReadonlyArray<Step>): EncodedReply.Decoded | undefined =>
  run(...steps).answer

const bulk = (value: string): EncodedReply.Decoded => ({
  _tag: "Bulk",
  value: Latin1.encode(value)
})
const integer = (value: number): EncodedReply.Decoded => ({ _tag: "Integer", value })
const nil: EncodedReply.Decoded = { _tag: "Nil" }

describe("the store", () => {
  itHolds("accepts any bytes, and is not changed by bytes that are no command", [
    fc.uint8Array({ maxLength: 40 })
  ], ([bytes]) => {
    const { store } = run("set a 1")
    const before = StoreDigest.digest(store)
    Machine.apply(store, bytes, 2)
    if (Command.decode(bytes) === undefined) assert.strictEqual(StoreDigest.digest(store), before)
  })

  it("executes CAS only at the expected revision, and else returns the current one", () => {
    assert.deepStrictEqual(answer("cas a 0 1", "cas a 1 2", "cas a 1 3"), integer(2))
    assert.deepStrictEqual(answer("cas a 0 1", "cas a 1 2", "cas a 1 3", "get a"), bulk("2"))
  })

  it("gives a key that was deleted and written again a new revision", () => {
    const { store } = run("set a 1", "del a", "set b 1", "set a 1")
    assert.deepStrictEqual([store.revision(key("a")), store.revision(key("b"))], [4, 3])
  })

  it("does not change when a counter would overflow", () => {
    const { answer, store } = run("set a 9223372036854775807", "incr a")
    assert.deepStrictEqual(answer, {
      _tag: "Error",
      message: "ERR increment or decrement would overflow"
    })
    assert.strictEqual(store.revision(key("a")), 1)
  })

  it("rejects unknown commands, and commands with too few arguments", () => {
    assert.strictEqual(answer("fly a")?._tag, "Error")
    assert.deepStrictEqual(answer("get"), {
      _tag: "Error",
      message: "ERR wrong number of arguments for 'get' command"
    })
  })
})

describe("time", () => {
  it("is taken from the log, and never goes back", () => {
    assert.strictEqual(run(5, 3).store.timeMillis, 5)
    assert.deepStrictEqual(answer(1_000, "set a 1 px 50", 1_050, 900, "get a"), nil)
  })

  it("lets a key expire exactly at its expiry", () => {
    assert.deepStrictEqual(answer(1_000, "set a 1 px 50", 1_049, "get a"), bulk("1"))
    assert.deepStrictEqual(answer(1_000, "set a 1 px 50", 1_050, "get a"), nil)
    assert.deepStrictEqual(answer(1_000, "set a 1 px 50", 1_050, "exists a"), integer(0))
    assert.strictEqual(run(1_000, "set a 1 px 50", 1_050).store.keys.size, 0)
  })

  it("determines the remaining TTL of a key", () => {
    assert.deepStrictEqual(answer(1_000, "set a 1 px 50", 1_030, "pttl a"), integer(20))
    assert.deepStrictEqual(answer("set a 1", "pttl a"), integer(-1))
    assert.deepStrictEqual(answer("pttl a"), integer(-2))
  })

  it("deletes a key at once if its expiry is in the past", () => {
    assert.deepStrictEqual(answer(1_000, "set a 1", "pexpireat a 999", "exists a"), integer(0))
  })

  it("lets a key expire after a write, unless the command removes the TTL", () => {
    assert.deepStrictEqual(answer("set a 1 px 50", "append a 2", "pttl a"), integer(50))
    assert.deepStrictEqual(answer("set a 1 px 50", "set a 2", "pttl a"), integer(-1))
    assert.deepStrictEqual(answer("set a 1 px 50", "set a 2 keepttl", "pttl a"), integer(50))
    assert.deepStrictEqual(answer("set a 1 px 50", "persist a", "pttl a"), integer(-1))
    assert.deepStrictEqual(answer("set a 1 px 50", "rename a b", "pttl b"), integer(50))
  })

  it("removes a limited number of expired keys at once, and hides the others", () => {
    const sets = Array.from({ length: Expiry.REMOVALS_LIMIT + 1 }, (_, at) => `set k${at} v px 10`)
    const { store } = run(...sets, 10)
    assert.strictEqual(store.keys.size, 1)
    assert.isTrue([...store.keys.all()].every(({ name }) => store.get(name) === undefined))
    assert.strictEqual(Machine.dueMillis(store), 10)
    // The clock of the leader need not be ahead of that of the log.
    Machine.apply(store, Machine.proposeTime(store, 10)!, 9_999)
    assert.deepStrictEqual([store.keys.size, Machine.dueMillis(store)], [0, Infinity])
  })

  it("is proposed only if it differs from the last one", () => {
    const { store } = run(5)
    assert.isUndefined(Machine.proposeTime(store, 5))
    assert.deepStrictEqual(Machine.proposeTime(store, 6), encode(6))
  })
})

describe("a transaction", () => {
  const transact = (store: Store.Store, watched: number, ...calls: ReadonlyArray<string>) =>
    EncodedReply.read(Machine.apply(
      store,
      Command.encode({
        _tag: "Transaction",
        watched: [{ key: key("a"), revision: watched }],
        calls: calls.map((each) => Command.words(...each.split(" ")))
      }),
      10
    ))

  it("is executed as one log entry, even if one of its commands fails", () => {
    const { store } = run("set a 1")
    assert.deepStrictEqual(transact(store, 1, "incr a", "hget a f", "incr a"), {
      _tag: "List",
      items: [
        integer(2),
        {
          _tag: "Error",
          message: "WRONGTYPE Operation against a key holding the wrong kind of value"
        },
        integer(3)
      ]
    })
    assert.strictEqual(store.revision(key("a")), 10)
  })

  it("does nothing if a watched key was written, even with the same value", () => {
    const { store } = run("set a 1", "set a 2", "set a 1")
    assert.deepStrictEqual(transact(store, 1, "incr a"), nil)
    assert.strictEqual(store.revision(key("a")), 3)
  })
})

describe("a replica that does not return replies", () => {
  itHolds("has the same state as one that does", [
    fc.array(command(), { maxLength: 30 }),
    fc.constantFrom(1, 2, 4)
  ], ([all, level]) => {
    const [asked, other] = [new Store.Store(), new Store.Store()]
    all.forEach((each, at) => {
      const bytes = Command.encode(each)
      const answer = Machine.apply(asked, bytes, at + 1, level, true)
      Machine.apply(other, bytes, at + 1, level, false)
      // The next reply contains nothing of a reply that was not returned.
      assert.deepStrictEqual(
        Machine.apply(other, encode("get none"), all.length + 1, level),
        EncodedReply.nil
      )
      assert.isAbove(answer.length, 0)
    })
    assert.strictEqual(StoreDigest.digest(other), StoreDigest.digest(asked))
  })
})

describe("a digest", () => {
  it("does not depend on the order of insertion", () => {
    const digest = (...steps: ReadonlyArray<readonly [step: string, index: number]>): string => {
      const store = new Store.Store()
      for (const [step, index] of steps) Machine.apply(store, encode(step), index)
      return StoreDigest.digest(store)
    }
    assert.strictEqual(
      digest(["set a 1", 1], ["hset b f 2 g 3", 2]),
      digest(["hset b g 3 f 2", 2], ["set a 1", 1])
    )
  })

  it("differs if a value, a revision, a time or a boundary between fields differs", () => {
    const digests = [
      run(),
      run(1),
      run("set a 1"),
      run("set a 2"),
      run("set b 1"),
      run("set a 1 px 5"),
      run("set b ", "set a 1"),
      run("set a1 "),
      run("hset a 1 2"),
      run("hset a 12 "),
      run("hset a  12")
    ].map(({ store }) => StoreDigest.digest(store))
    assert.strictEqual(new Set(digests).size, digests.length)
    assert.match(digests[0]!, /^[0-9a-f]{16}$/)
  })

  itHolds(
    "is the same for the same commands",
    [fc.array(command(), { maxLength: 30 })],
    ([all]) => {
      const digest = (): string => {
        const store = new Store.Store()
        all.forEach((each, at) => Machine.apply(store, Command.encode(each), at + 1))
        return StoreDigest.digest(store)
      }
      assert.strictEqual(digest(), digest())
    }
  )
})

describe("an encoded reply", () => {
  itHolds(
    "can be read from any bytes without an exception",
    [fc.uint8Array({ maxLength: 12 })],
    ([bytes]) => {
      assert.isString(EncodedReply.read(bytes)._tag)
    }
  )

  it.each([[0], [1], [-7], [2n ** 63n - 1n]])("can contain the integer %s", (value) => {
    assert.deepStrictEqual(EncodedReply.read(EncodedReply.integer(value)), {
      _tag: "Integer",
      value
    })
  })
})

describe("a long string that is changed in parts", () => {
  const long = { ...Limits.standard, copiedAtOnceBytes: 10 }
  const filled = (layout = Layout.standard): Store.Store => {
    const store = new Store.Store(long, layout)
    Machine.apply(store, encode(`set a ${"x".repeat(100)}`), 1)
    return store
  }
  const valueAt = (store: Store.Store, name: string) => store.find(key(name))?.value

  it("is not copied again for the next log entry", () => {
    const store = filled({ ...Layout.standard, packedBytes: 10 })
    Machine.apply(store, encode("setrange a 5 y"), 2)
    const value = valueAt(store, "a")
    Machine.apply(store, encode("setbit a 7 1"), 3)
    assert.strictEqual(valueAt(store, "a"), value)
    assert.strictEqual(store.revision(key("a")), 3)
  })

  /** The values that the command passes to its reply. */
  const read = (store: Store.Store, line: string): ReadonlyArray<Uint8Array> => {
    const shown: Array<Uint8Array> = []
    const reply = new ReplyEncoder()
    reply.bulk = (value) => void shown.push(value)
    const words = Command.words(...line.split(" "))
    const context = { store, index: 0, featureLevel: Infinity, reply, draw: 0 }
    Steps.finish(CommandTable.find(words)!.run(words, context))
    return shown
  }

  it.each([
    ["getbit a 9", true],
    ["strlen a", true],
    ["getrange a 0 9", true],
    ["bitcount a 0 9", true],
    ["ttl a", true],
    ["object encoding a", true],
    ["memory usage a", true],
    ["get a", false]
  ])("is copied after %s only if the reply may still use it", (line, isSame) => {
    const store = filled({ ...Layout.standard, packedBytes: 10 })
    Machine.apply(store, encode("setrange a 5 y"), 2)
    const value = valueAt(store, "a")
    const shown = read(store, line)
    const copies = shown.map((each) => each.slice())
    Machine.apply(store, encode("setbit a 7 1"), 3)
    assert.strictEqual(valueAt(store, "a") === value, isSame)
    assert.deepStrictEqual(shown, copies)
  })

  const name = fc.constantFrom("a", "b")
  const step = fc.oneof(
    fc.tuple(fc.constant("setrange"), name, fc.nat(200).map(String), fc.constantFrom("y", "zz")),
    fc.tuple(fc.constant("setbit"), name, fc.nat(900).map(String), fc.constantFrom("0", "1")),
    fc.tuple(fc.constantFrom("copy", "rename"), name, name),
    fc.tuple(fc.constantFrom("look", "freeze"), name)
  )

  itHolds("does not change in the values and views that were read before", [
    fc.array(step, { maxLength: 20 }),
    fc.constantFrom(10, 1_000)
  ], ([steps, packedBytes]) => {
    const store = filled({ ...Layout.standard, packedBytes })
    const seen: Array<readonly [value: Value | undefined, shown: string]> = []
    steps.forEach((words, at) => {
      const [what, name] = words
      if (what === "look" || what === "freeze") {
        const value = (what === "look" ? store : store.freeze()).get(key(name))?.value
        seen.push([value, String(value)])
      } else Machine.apply(store, encode(words.join(" ")), at + 2)
    })
    for (const [value, shown] of seen) assert.strictEqual(String(value), shown)
  })
})
