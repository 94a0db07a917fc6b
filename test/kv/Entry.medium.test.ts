/** Log entries that are applied in several steps. */
import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Command from "../../src/contract/Command.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as Limits from "../../src/kv/Limits.ts"
import * as Machine from "../../src/kv/Machine.ts"
import * as Store from "../../src/kv/store/Store.ts"
import * as StoreDigest from "../../src/kv/store/StoreDigest.ts"
import { itHolds } from "../Properties.ts"

type Line = ReadonlyArray<string>

const names = (count: number, first = 0): Line =>
  Array.from({ length: count }, (_, at) => `n${first + at}`)

const pairs = (count: number): Line => names(count).flatMap((name) => [name, `v${name}`])

const call = (...line: Line): Uint8Array => Command.encodeCall(Command.words(...line))

/** A store with keys and a hash, and the keyspace events of all its commands. */
const open = (limits: Partial<Limits.Limits> = {}) => {
  const store = new Store.Store({ ...Limits.standard, ...limits })
  const told: Array<string> = []
  store.listeners.add({
    published: () => {},
    notified: (_, event, key) => void told.push(`${event} ${key}`)
  })
  for (const [at, line] of [["mset", ...pairs(400)], ["hset", "h", ...pairs(400)]].entries()) {
    Machine.apply(store, call(...line), at + 1)
  }
  return { store, told }
}

/** Writes to another store and reads from it, between two steps. */
const disturb = (store: Store.Store): void => {
  Machine.apply(store, call("incr", "counter"), 9)
  Machine.read(store, call("get", "counter"))
}

/** Applies a command step by step. Returns the answer and the number of steps. */
const applySteps = (store: Store.Store, command: Uint8Array, between: () => void) => {
  const applying = Machine.begin(store, command, 10)
  if (applying instanceof Uint8Array) return { answer: applying, steps: 1 }
  for (let steps = 1;; steps++) {
    assert.isTrue(store.isChanging)
    between()
    const { done, value } = applying.next()
    if (done === true) return { answer: value, steps }
  }
}

describe("a command of thousands of words", () => {
  it.each<[line: Line]>([
    [["del", ...names(9_000)]],
    [["unlink", ...names(9_000), ...names(3_000)]],
    [["mset", ...pairs(5_000)]],
    [["msetnx", ...pairs(5_000)]],
    [["msetnx", ...names(9_000, 400)]],
    [["hset", "h", ...pairs(5_000)]],
    [["hmset", "new", ...pairs(5_000)]],
    [["hdel", "h", ...names(9_000)]],
    [["hdel", "h", ...names(5_000, 1), ...names(5_000, 1)]],
    [["hdel", "h", ...names(9_000), "more"]]
  ])("has the same result in several steps as several smaller commands: row %#", (line) => {
    const [one, other] = [open(), open()]
    const aside = open()
    const { answer, steps } = applySteps(one.store, call(...line), () => disturb(aside.store))
    const [name, ...words] = line
    const isAbsent = name === "msetnx" && words[0] === "n0"
    assert.isAtLeast(steps, isAbsent ? 1 : 2)
    assert.isFalse(one.store.isChanging)
    const keys = name!.startsWith("h") ? 1 : 0
    const answers: Array<EncodedReply.Decoded> = []
    for (let from = keys; from < words.length; from += 600) {
      const part = [name!, ...words.slice(0, keys), ...words.slice(from, from + 600)]
      answers.push(EncodedReply.read(Machine.apply(other.store, call(...part), 10)))
      if (isAbsent) break
    }
    const sum = answers.reduce(
      (sum, each) => each._tag === "Integer" ? sum + +`${each.value}` : sum,
      0
    )
    assert.deepStrictEqual(
      EncodedReply.read(answer),
      name === "mset" || name === "hmset"
        ? { _tag: "Ok" }
        : { _tag: "Integer", value: name === "msetnx" ? Math.min(sum, 1) : sum }
    )
    assert.strictEqual(StoreDigest.digest(one.store), StoreDigest.digest(other.store))
    assert.deepStrictEqual([...new Set(one.told)], [...new Set(other.told)])
  })
})

describe("a transaction of many commands", () => {
  const key = fc.constantFrom("n0", "n1", "h", "new")
  const line = fc.oneof(
    fc.tuple(fc.constantFrom("get", "del", "incr", "strlen", "hgetall"), key),
    fc.tuple(fc.constantFrom("set", "append", "getset"), key, fc.constantFrom("1", "text")),
    fc.constant(["keys", "n1*"])
  )

  itHolds("has the same replies and result if other stores are used between its steps", [
    fc.array(line, { minLength: 2, maxLength: 20 })
  ], ([lines]) => {
    const calls = lines.map((each) => Command.words(...each))
    const command = Command.encode({ _tag: "Transaction", watched: [], calls })
    const [one, other, aside] = [open({ callsAtOnce: 1 }), open(), open()]
    const { answer, steps } = applySteps(one.store, command, () => disturb(aside.store))
    assert.isAtLeast(steps, 2 * lines.length)
    assert.deepStrictEqual(answer, Machine.apply(other.store, command, 10))
    assert.strictEqual(StoreDigest.digest(one.store), StoreDigest.digest(other.store))
    assert.deepStrictEqual(one.told, other.told)
  })

  it("is rejected if it is incomplete, although its commands are decoded later", () => {
    const calls = names(5_000).map((name) => Command.words("set", name, "v"))
    const command = Command.encode({ _tag: "Transaction", watched: [], calls })
    const decoded = Command.decode(command)
    assert.deepStrictEqual(decoded?._tag === "Transaction" ? [...decoded.calls] : [], calls)
    for (const length of [command.length - 1, command.length - 5]) {
      assert.isUndefined(Command.decode(command.subarray(0, length)))
    }
  })
})
