/**
 * Commands that treat strings as arrays of bits, the most significant bit of each byte first, as in
 * Redis 7.0: https://redis.io/docs/latest/commands/?group=bitmap
 */
import * as Bits from "../../../../base/bytes/Bits.ts"
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { VALUE_LIMIT_BYTES } from "../../../../contract/Command.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import * as CommandCost from "../../../commands/CommandCost.ts"
import type { DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  entriesOf,
  erase,
  NOT_AN_INTEGER,
  ofLimit,
  OVERWRITES,
  READS_AND_CHANGES,
  READS_VALUE,
  SYNTAX_ERROR,
  WRONG_TYPE
} from "../../../commands/DataCommand.ts"
import * as Growth from "../../../commands/Growth.ts"
import {
  accessOfFields,
  BAD_OFFSET,
  changeFields,
  fieldEndOf,
  fieldOperations,
  readFields
} from "./BitFields.ts"
import {
  borrowString,
  isNoString,
  lengthOf,
  readInSteps,
  readString,
  REDIS_LIMIT_BYTES,
  toEdit
} from "./StringAccess.ts"

const BAD_BIT = "ERR bit is not an integer or out of range"

const ALWAYS_WRITES = "Setting bits to what they are counts as a change, for WATCH and tracking."

/**
 * Parses the offset of a bit. Returns undefined if the offset is invalid, or beyond the end of the
 * longest allowed string.
 */
const offsetAt = (words: Words, at: number, limitBytes = VALUE_LIMIT_BYTES): number | undefined => {
  const offset = Integer.parse(words[at]!)
  return offset === undefined || offset < 0 || offset >= 8 * limitBytes ? undefined : Number(offset)
}

const getBit: Run = (words, context) => {
  const { reply } = context
  const offset = offsetAt(words, 2)
  if (offset === undefined) return reply.error(BAD_OFFSET)
  const value = borrowString(context, keyAt(words, 1))
  if (typeof value === "string") reply.error(value)
  else reply.integer(Bits.bitOf(value, offset))
}

const setBit: Run = (words, context) => {
  const { index, reply, store } = context
  const offset = offsetAt(words, 2)
  if (offsetAt(words, 2, REDIS_LIMIT_BYTES) === undefined) return reply.error(BAD_OFFSET)
  if (offset === undefined) return reply.error(ofLimit(context, BAD_OFFSET))
  const bit = Integer.parse(words[3]!)
  if (bit !== 0 && bit !== 1) return reply.error(BAD_BIT)
  const key = keyAt(words, 1)
  if (isNoString(context, key)) return reply.error(WRONG_TYPE)
  const endBytes = (offset >> 3) + 1
  const isLonger = endBytes > lengthOf(context.store, key)
  let before = 0
  store.edit(key, index, [[endBytes - 1, endBytes]], (value) => {
    before = Bits.bitOf(value, offset)
    if (before !== bit) value[offset >> 3]! ^= Bits.maskOf(offset)
  })
  if (isLonger || before !== bit) store.notify("string", "setbit", key)
  reply.integer(before)
}

/**
 * Converts `start` and `end`, which count from the end if they are negative, into a range within a
 * string of `count` units (bytes or bits). Returns undefined if the range is empty.
 */
const rangeOf = (
  start: number,
  end: number,
  count: number
): readonly [from: number, to: number] | undefined => {
  const from = Math.max(0, start < 0 ? count + start : start)
  const to = Math.min(count - 1, Math.max(0, end < 0 ? count + end : end))
  return from > to ? undefined : [from, to]
}

const count: Run = (words, context) => {
  const { reply } = context
  const key = keyAt(words, 1)
  const value = borrowString(context, key)
  if (typeof value === "string") return reply.error(value)
  if (value === undefined) return reply.integer(0)
  if (words.length === 3 || words.length > 5) return reply.error(SYNTAX_ERROR)
  const start = words.length === 2 ? 0 : Integer.parse(words[2]!)
  const end = words.length === 2 ? -1 : Integer.parse(words[3]!)
  if (start === undefined || end === undefined) return reply.error(NOT_AN_INTEGER)
  // Like Redis, reply 0 here even if the unit (BYTE or BIT) is invalid.
  if (start < 0 && end < 0 && start > end) return reply.integer(0)
  const byBit = words.length === 5 && matches(words[4]!, "bit")
  if (words.length === 5 && !byBit && !matches(words[4]!, "byte")) return reply.error(SYNTAX_ERROR)
  const unit = byBit ? 1 : 8
  const range = rangeOf(Number(start), Number(end), 8 * value.length / unit)
  if (range === undefined) return reply.integer(0)
  const [from, to] = [range[0] * unit, (range[1] + 1) * unit]
  context.examined?.((to - from) >> 3)
  const steps = countBits(value, from, to, reply)
  return to - from <= 8 * Steps.STEP_BYTES ? Steps.finish(steps) : readInSteps(context, key, steps)
}

/**
 * Replies with the number of set bits from the bit `from` up to, but not including, the bit `to`.
 */
function* countBits(value: Uint8Array, from: number, to: number, reply: Reply): Steps.Steps {
  let bits = 0
  const [first, last] = [from >> 3, (to - 1) >> 3]
  for (let at = first; at <= last;) {
    const end = Math.min(at + Steps.STEP_BYTES, last + 1)
    bits += Bits.countAll(value.subarray(at, end))
    at = end
    if (at <= last) yield
  }
  const before = value[first]! & ~(0xff >> (from & 7))
  const after = value[last]! & (0x7f >> ((to - 1) & 7))
  reply.integer(bits - Bits.countOf(before) - Bits.countOf(after))
}

const findBit: Run = (words, context) => {
  const { reply } = context
  const bit = Integer.parse(words[2]!)
  if (bit === undefined) return reply.error(NOT_AN_INTEGER)
  if (bit !== 0 && bit !== 1) return reply.error("ERR The bit argument must be 1 or 0.")
  const key = keyAt(words, 1)
  const value = borrowString(context, key)
  if (typeof value === "string") return reply.error(value)
  if (value === undefined) return reply.integer(bit === 0 ? 0 : -1)
  if (words.length > 6) return reply.error(SYNTAX_ERROR)
  const start = words.length === 3 ? 0 : Integer.parse(words[3]!)
  if (start === undefined) return reply.error(NOT_AN_INTEGER)
  const byBit = words.length === 6 && matches(words[5]!, "bit")
  if (words.length === 6 && !byBit && !matches(words[5]!, "byte")) return reply.error(SYNTAX_ERROR)
  const end = words.length < 5 ? -1 : Integer.parse(words[4]!)
  if (end === undefined) return reply.error(NOT_AN_INTEGER)
  const unit = byBit ? 1 : 8
  const range = rangeOf(Number(start), Number(end), 8 * value.length / unit)
  if (range === undefined) return reply.integer(-1)
  const [from, to] = [range[0] * unit, (range[1] + 1) * unit]
  // As in Redis, if the request gives no end, the value counts as followed by zeros.
  const otherwise = bit === 0 && words.length < 5 ? to : -1
  const steps = firstBit(value, bit, from, to, (at) => {
    context.examined?.(((at ?? to) - from) >> 3)
    reply.integer(at ?? otherwise)
  })
  return to - from <= 8 * Steps.STEP_BYTES ? Steps.finish(steps) : readInSteps(context, key, steps)
}

/**
 * Passes the offset of the first bit that equals `bit` to `found`. Searches from the bit `from` up
 * to but not including the bit `to`.
 */
function* firstBit(
  value: Uint8Array,
  bit: number,
  from: number,
  to: number,
  found: (at: number | undefined) => void
): Steps.Steps {
  const skipped = bit === 0 ? 0xff : 0
  for (let byte = from >> 3; 8 * byte < to; byte++) {
    if (value[byte] !== skipped) {
      const end = Math.min(to, 8 * (byte + 1))
      for (let at = Math.max(from, 8 * byte); at < end; at++) {
        if (Bits.bitOf(value, at) === bit) return found(at)
      }
    }
    if ((byte + 1) % Steps.STEP_BYTES === 0) yield
  }
  found(undefined)
}

const combine: Run = (words, context) => {
  const { index, reply, store } = context
  const isNot = matches(words[1]!, "not")
  const name = Object.keys(Bits.operations).find((each) => matches(words[1]!, each))
  if (!isNot && name === undefined) return reply.error(SYNTAX_ERROR)
  if (isNot && words.length > 4) return reply.error(ONE_SOURCE)
  const sources: Array<Uint8Array> = []
  for (let at = 3; at < words.length; at++) {
    const source = readString(context, keyAt(words, at))
    if (typeof source === "string") return reply.error(source)
    sources.push(source ?? NOTHING)
  }
  const value = new Uint8Array(
    sources.reduce((longest, { length }) => Math.max(longest, length), 0)
  )
  value.set(sources[0]!)
  if (isNot) Bits.invert(value)
  else for (const source of sources.slice(1)) Bits.combine(Bits.operations[name!]!, value, source)
  const target = keyAt(words, 2)
  if (value.length === 0) erase(context, target)
  else {
    store.put(target, value, index, undefined)
    store.notify("string", "set", target)
  }
  reply.integer(value.length)
}

const NOTHING = new Uint8Array(0)

/** Combining one byte of a string costs as much as copying this many bytes (CommandCost.ts). */
const COMBINED_BYTES = 2

const ONE_SOURCE = "ERR BITOP NOT must be called with a single source key."

const { read, write } = entriesOf("bitmap")
const FIELDS = {
  encoding: ["u1", "i5", "u8", "i16", "u63", "i64"],
  offset: ["8", "13", "24", "#1", "#2", "#9"]
}

export const commands: ReadonlyArray<DataCommand> = [
  read(
    "getbit",
    "key offset",
    "integer",
    "2.2.0",
    getBit,
    "Returns a bit of a string value, by its offset.",
    { sparesEdits: true }
  ),
  read(
    "bitcount",
    "key [start end [BYTE | BIT]]",
    "integer",
    "2.6.0",
    count,
    "Counts the set bits of a string value.",
    { flags: ["readonly"], beginsAtOnce: true }
  ),
  read(
    "bitpos",
    "key bit:integer [start [end [BYTE | BIT]]]",
    "integer",
    "2.8.7",
    findBit,
    "Returns the offset of the first bit with the given value, 0 or 1.",
    { flags: ["readonly"], values: { bit: ["0", "1"] }, beginsAtOnce: true, featureLevel: 4 }
  ),
  write(
    "setbit",
    "key offset value:integer",
    "integer",
    "2.2.0",
    setBit,
    "Sets or clears a bit of a string value, by its offset.",
    {
      flags: ["write", "denyoom"],
      access: READS_AND_CHANGES,
      growth: Growth.padding,
      edits: true,
      values: { value: ["0", "1"] },
      differs: ALWAYS_WRITES,
      work: (words, store) => {
        const offset = offsetAt(words, 2)
        return offset === undefined ? 0 : toEdit(words, store, (offset >> 3) + 1)
      }
    }
  ),
  read(
    "bitfield_ro",
    "key [GET encoding offset [GET encoding offset ...]]",
    "array",
    "6.0.0",
    readFields,
    "Returns integer bit fields of a string value.",
    { values: FIELDS, featureLevel: 4 }
  ),
  write(
    "bitfield",
    "key [<GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] " +
      "<SET encoding offset value:integer | INCRBY encoding offset increment>> ...]",
    "array",
    "3.2.0",
    changeFields,
    "Returns, sets and increments integer bit fields of a string value.",
    {
      flags: ["write", "denyoom"],
      access: "RW access update variable_flags",
      differs: ALWAYS_WRITES,
      accessIn: accessOfFields,
      growth: Growth.padding,
      edits: true,
      values: FIELDS,
      work: (words, store) => {
        const operations = fieldOperations(words)
        const endBytes = typeof operations === "string" ? 0 : fieldEndOf(operations)
        return endBytes === 0 ? 0 : toEdit(words, store, endBytes)
      },
      featureLevel: 4
    }
  ),
  write(
    "bitop",
    "operation destkey key [key ...]",
    "integer",
    "2.6.0",
    combine,
    "Performs a bitwise AND, OR, XOR or NOT on strings and stores the result.",
    {
      flags: ["write", "denyoom"],
      access: [OVERWRITES, READS_VALUE],
      values: { operation: ["AND", "OR", "XOR", "NOT"] },
      work: (words, store) =>
        COMBINED_BYTES * CommandCost.ofKeys({ keys: [3, -1, 1] })(words, store),
      growth: Growth.largestKey(1),
      featureLevel: 2
    }
  )
]
