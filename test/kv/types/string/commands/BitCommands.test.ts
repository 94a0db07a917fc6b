import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Command from "../../../../../src/contract/Command.ts"
import * as EncodedReply from "../../../../../src/contract/replies/EncodedReply.ts"
import * as Machine from "../../../../../src/kv/Machine.ts"
import { Store } from "../../../../../src/kv/store/Store.ts"
import { itHolds } from "../../../../Properties.ts"

/** A value of any length and alignment, because the commands process several bytes at once. */
const value = fc.tuple(fc.uint8Array({ maxLength: 200 }), fc.nat(7)).map(([bytes, offset]) => {
  const memory = new Uint8Array(bytes.length + offset)
  memory.set(bytes, offset)
  return memory.subarray(offset)
})

const holding = (...values: ReadonlyArray<Uint8Array>) => {
  const store = new Store()
  const run = (...line: ReadonlyArray<string | Uint8Array>): EncodedReply.Decoded =>
    EncodedReply.read(Machine.apply(store, Command.encodeCall(Command.words(...line)), 1, 4))
  for (const [at, each] of values.entries()) run("set", String(at), each)
  return run
}

const bitsOf = (bytes: Uint8Array): ReadonlyArray<number> =>
  [...bytes].flatMap((byte) => Array.from({ length: 8 }, (_, bit) => byte >> (7 - bit) & 1))

describe("bits", () => {
  itHolds("are counted correctly in any part of a value", [value, fc.nat(1_600), fc.nat()], (
    [bytes, one, other]
  ) => {
    const bits = bitsOf(bytes)
    const from = one % (bits.length + 1)
    const to = from + other % (bits.length - from + 1)
    const expected = bits.slice(from, to + 1).reduce((sum, bit) => sum + bit, 0)
    assert.deepStrictEqual(holding(bytes)("bitcount", "0", String(from), String(to), "bit"), {
      _tag: "Integer",
      value: expected
    })
  })

  itHolds("are combined with zeros beyond the end of a shorter value", [
    value,
    value,
    fc.constantFrom("and", "or", "xor")
  ], ([one, other, name]) => {
    const run = holding(one, other)
    run("bitop", name, "to", "0", "1")
    const combined = Array.from({ length: Math.max(one.length, other.length) }, (_, at) => {
      const [a, b] = [one[at] ?? 0, other[at] ?? 0]
      return name === "and" ? a & b : name === "or" ? a | b : a ^ b
    })
    const expected = combined.length === 0
      ? { _tag: "Nil" }
      : { _tag: "Bulk", value: Uint8Array.from(combined) }
    assert.deepStrictEqual(run("get", "to"), expected as EncodedReply.Decoded)
  })

  const found = (at: number): EncodedReply.Decoded => ({ _tag: "Integer", value: at })

  itHolds("are found one by one, in any part of a value", [
    value,
    fc.nat(1_600),
    fc.nat(1_600),
    fc.constantFrom(0, 1)
  ], ([bytes, from, to, bit]) => {
    const expected = bitsOf(bytes).findIndex((each, at) => at >= from && at <= to && each === bit)
    const run = holding(bytes)
    assert.deepStrictEqual(
      run("bitpos", "0", String(bit), String(from), String(to), "bit"),
      found(expected)
    )
  })

  it("are 0 after the end of a value, unless the range has an end", () => {
    const run = holding(new Uint8Array(100_000).fill(0xff))
    assert.deepStrictEqual(run("bitpos", "0", "0"), found(800_000))
    assert.deepStrictEqual(run("bitpos", "0", "0", "5"), found(800_000))
    assert.deepStrictEqual(run("bitpos", "0", "0", "5", "-1"), found(-1))
    assert.deepStrictEqual(run("bitpos", "absent", "0"), found(0))
    assert.deepStrictEqual(run("bitpos", "absent", "1"), found(-1))
  })

  const line = (text: string) => text.split(" ")
  const items = (...values: ReadonlyArray<number | undefined>): EncodedReply.Decoded => ({
    _tag: "List",
    items: values.map((value) => value === undefined ? { _tag: "Nil" } : { _tag: "Integer", value })
  })

  it.each([
    ["get u8 0 get i8 0 get u4 #1", [255, -1, 15]],
    ["set u8 0 7 get u8 0", [255, 7]],
    ["incrby u8 0 2 overflow sat incrby u8 0 -9", [1, 0]],
    ["overflow sat incrby i8 0 -200 incrby i8 0 500", [-128, 127]],
    ["overflow fail incrby u8 0 1 get u8 0", [undefined, 255]],
    ["set i4 100 -3 get i4 100 get u4 100", [0, -3, 13]]
  ])("are read and written as integers: bitfield %s", (operations, expected) => {
    const run = holding(Uint8Array.of(255))
    assert.deepStrictEqual(run("bitfield", "0", ...line(operations)), items(...expected))
  })

  it("do not change if one operation of BITFIELD is invalid", () => {
    const run = holding(Uint8Array.of(255))
    assert.strictEqual(run("bitfield", "0", ...line("set u8 0 1 set u64 0 1"))._tag, "Error")
    assert.strictEqual(run("bitfield_ro", "0", ...line("set u8 0 1"))._tag, "Error")
    assert.deepStrictEqual(run("bitfield_ro", "0", ...line("get u8 0")), items(255))
  })
})
