/** BITFIELD and BITFIELD_RO, which treat parts of a string as integers of up to 64 bits. */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { VALUE_LIMIT_BYTES } from "../../../../contract/Command.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { Run } from "../../../commands/DataCommand.ts"
import {
  lookUp,
  NOT_AN_INTEGER,
  ofLimit,
  READS_AND_CHANGES,
  READS_VALUE,
  SYNTAX_ERROR,
  WRONG_TYPE
} from "../../../commands/DataCommand.ts"
import type { Span } from "../../../store/Undo.ts"
import { isNoString, lengthOf, readInSteps, REDIS_LIMIT_BYTES, stringIn } from "./StringAccess.ts"

export const BAD_OFFSET = "ERR bit offset is not an integer or out of range"

type Overflow = "wrap" | "sat" | "fail"

/** An operation of BITFIELD on an integer of up to 64 bits. */
interface FieldOperation {
  readonly name: "get" | "set" | "incrby"
  readonly isSigned: boolean
  readonly bits: number
  readonly offset: number
  readonly operand: bigint
  readonly overflow: Overflow
}

const BAD_ENCODING = "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not " +
  "supported but i64 is."

/** Number of arguments of each operation, including its name. */
const FIELD_WORDS = { get: 3, set: 4, incrby: 4 } as const

const FIELD_NAMES = ["get", "set", "incrby"] as const

const OVERFLOWS: ReadonlyArray<Overflow> = ["wrap", "sat", "fail"]

/**
 * The offset, in bits, of an integer with `bits` bits. "#3" stands for 3 × `bits`. Returns
 * undefined if the offset is invalid.
 */
const fieldOffsetOf = (word: Uint8Array, bits: number, limitBytes: number): number | undefined => {
  const isIndex = word[0] === 0x23
  const number = Integer.parse(isIndex ? word.subarray(1) : word)
  const offset = Number(number ?? -1) * (isIndex ? bits : 1)
  return offset < 0 || offset + bits > 8 * limitBytes ? undefined : offset
}

const encodingAt = (words: Words, at: number): string =>
  Latin1.decode(words[at]!, 0, Math.min(words[at]!.length, 4))

/** The operations of BITFIELD, or the error to reply. */
export const fieldOperations = (
  words: Words,
  limitBytes = VALUE_LIMIT_BYTES
): ReadonlyArray<FieldOperation> | string => {
  const operations: Array<FieldOperation> = []
  let overflow: Overflow = "wrap"
  for (let at = 2; at < words.length;) {
    const left = words.length - at
    if (matches(words[at]!, "overflow") && left > 1) {
      const found = OVERFLOWS.find((each) => matches(words[at + 1]!, each))
      if (found === undefined) return "ERR Invalid OVERFLOW type specified"
      overflow = found
      at += 2
      continue
    }
    const name = FIELD_NAMES.find((each) => matches(words[at]!, each))
    if (name === undefined || left < FIELD_WORDS[name]) return SYNTAX_ERROR
    const [, sign, digits] = /^([iu])([1-9]\d?)$/.exec(encodingAt(words, at + 1)) ?? []
    const bits = Number(digits ?? 0)
    if (bits === 0 || bits > (sign === "i" ? 64 : 63)) return BAD_ENCODING
    const offset = fieldOffsetOf(words[at + 2]!, bits, limitBytes)
    if (offset === undefined) return BAD_OFFSET
    const operand = name === "get" ? 0 : Integer.parse(words[at + 3]!)
    if (operand === undefined) return NOT_AN_INTEGER
    const isSigned = sign === "i"
    operations.push({ name, isSigned, bits, offset, operand: BigInt(operand), overflow })
    at += FIELD_WORDS[name]
  }
  return operations
}

const spanOf = ({ bits, offset }: FieldOperation): Span => [offset >> 3, (offset + bits + 7) >> 3]

/** Minimum length of the string after all operations that write; 0 if none of them writes. */
export const fieldEndOf = (operations: ReadonlyArray<FieldOperation>): number => {
  let end = 0
  for (const operation of operations) {
    if (operation.name !== "get") end = Math.max(end, spanOf(operation)[1])
  }
  return end
}

const fieldIn = (
  value: Uint8Array | undefined,
  { bits, isSigned, offset }: FieldOperation
): bigint => {
  const last = offset + bits - 1
  let found = 0n
  for (let at = offset >> 3; at <= last >> 3; at++) found = found << 8n | BigInt(value?.[at] ?? 0)
  const field = found >> BigInt(7 - (last & 7))
  return isSigned ? BigInt.asIntN(bits, field) : BigInt.asUintN(bits, field)
}

const setField = (
  value: Uint8Array,
  { bits, offset }: FieldOperation,
  field: bigint
): void => {
  const last = offset + bits - 1
  const shift = BigInt(7 - (last & 7))
  let left = BigInt.asUintN(bits, field) << shift
  let mask = BigInt.asUintN(bits, -1n) << shift
  for (let at = last >> 3; at >= offset >> 3; at--) {
    value[at] = value[at]! & ~Number(mask & 0xffn) | Number(left & 0xffn)
    left >>= 8n
    mask >>= 8n
  }
}

/**
 * Applies OVERFLOW to the integer `field`. Returns the integer to write, or undefined if the
 * operation must fail.
 */
const fitted = (
  { bits, isSigned, overflow }: FieldOperation,
  field: bigint
): bigint | undefined => {
  const wrapped = isSigned ? BigInt.asIntN(bits, field) : BigInt.asUintN(bits, field)
  if (wrapped === field || overflow === "wrap") return wrapped
  if (overflow === "fail") return undefined
  const most = 2n ** BigInt(isSigned ? bits - 1 : bits) - 1n
  return field > most ? most : isSigned ? -most - 1n : 0n
}

const replyField = (reply: Reply, field: bigint): void =>
  reply.integer(Number.isSafeInteger(Number(field)) ? Number(field) : field)

/**
 * Executes an operation that writes. Returns whether the value has changed. If the command makes
 * the value longer, every operation that does not fail counts as a change, as in Redis.
 */
const writeField = (
  value: Uint8Array,
  operation: FieldOperation,
  reply: Reply,
  isLonger: boolean
): boolean => {
  const { isSigned, name, operand } = operation
  const before = fieldIn(value, operation)
  const wanted = name === "incrby"
    ? before + operand
    : isSigned
    ? operand
    : BigInt.asUintN(64, operand)
  const after = fitted(operation, wanted)
  if (after === undefined) {
    reply.nil()
    return false
  }
  setField(value, operation, after)
  replyField(reply, name === "set" ? before : after)
  return isLonger || after !== before
}

export const readFields: Run = (words, context) => {
  const { reply } = context
  const operations = fieldOperations(words)
  if (typeof operations === "string") {
    const suitsRedis = typeof fieldOperations(words, REDIS_LIMIT_BYTES) !== "string"
    return reply.error(suitsRedis ? ofLimit(context, operations) : operations)
  }
  if (fieldEndOf(operations) > 0) {
    return reply.error("ERR BITFIELD_RO only supports the GET subcommand")
  }
  const key = keyAt(words, 1)
  const value = stringIn(lookUp(context, key))
  if (typeof value === "string") return reply.error(value)
  reply.array(operations.length)
  const steps = Steps.over([operations], (operation) => {
    replyField(reply, fieldIn(value, operation))
    return 0
  })
  return readInSteps(context, key, steps)
}

export const changeFields: Run = (words, context) => {
  const { index, reply, store } = context
  const operations = fieldOperations(words)
  const endBytes = typeof operations === "string" ? 0 : fieldEndOf(operations)
  if (typeof operations === "string" || endBytes === 0) return readFields(words, context)
  const key = keyAt(words, 1)
  if (isNoString(context, key)) return reply.error(WRONG_TYPE)
  const isLonger = endBytes > lengthOf(context.store, key)
  let isChanged = false
  reply.array(operations.length)
  const changePart = (from: number, to: number): void => {
    const part = operations.slice(from, to)
    const spans = part.filter(({ name }) => name !== "get").map(spanOf)
    // The first part pads the string for all parts.
    store.edit(key, index, [...spans, [endBytes, endBytes]], (value) => {
      for (const operation of part) {
        if (operation.name === "get") replyField(reply, fieldIn(value, operation))
        else if (writeField(value, operation, reply, isLonger)) isChanged = true
      }
    })
  }
  const notify = (): void => {
    if (isChanged) store.notify("string", "setbit", key)
  }
  return Steps.inParts(operations, 0, changePart, notify)
}

export const accessOfFields = (words: Words): string => {
  let at = 2
  while (at < words.length) {
    if (matches(words[at]!, "get")) at += 3
    else if (matches(words[at]!, "overflow")) at += 2
    else break
  }
  return at === words.length ? READS_VALUE : READS_AND_CHANGES
}
