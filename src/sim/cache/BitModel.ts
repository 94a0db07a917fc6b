/** Part of the cache model (CacheModel.ts): the expected behaviour of the bitmap commands. */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Costs } from "./ModelCosts.ts"
import { heldBytes, lengthAt } from "./ModelCosts.ts"
import type { Command, Commands } from "./ModelState.ts"
import { look, remove, wrongType } from "./ModelState.ts"
import { changing, keep, partOf, showing, write } from "./StringModel.ts"

const BYTE_BITS = 8

/** The bits of a string. The most significant bit of each byte comes first, as in Redis. */
const bitsOf = (value: string): ReadonlyArray<string> =>
  [...value].flatMap((character) => [
    ...character.charCodeAt(0).toString(2).padStart(BYTE_BITS, "0")
  ])

const fromBits = (bits: ReadonlyArray<string>): string => {
  let value = ""
  for (let at = 0; at < bits.length; at += BYTE_BITS) {
    value += String.fromCharCode(parseInt(bits.slice(at, at + BYTE_BITS).join(""), 2))
  }
  return value
}

const setBit = changing((before = "", key, call) => {
  const [, offset, bit] = call.words as [string, string, string]
  const at = Number(offset)
  const lengthBytes = Math.max(before.length, Math.floor(at / BYTE_BITS) + 1)
  const bits = [...bitsOf(before.padEnd(lengthBytes, "\0"))]
  const was = bits[at]!
  bits[at] = bit
  const value = fromBits(bits)
  keep(call, key, value, value === before ? undefined : "setbit")
  return EncodedReply.integer(Number(was))
})

/**
 * The operations of BITOP. Each computes one bit of the result from the corresponding bit of each
 * source.
 */
const OPERATIONS: Readonly<Record<string, (bits: ReadonlyArray<string>) => boolean>> = {
  and: (bits) => !bits.includes("0"),
  or: (bits) => bits.includes("1"),
  xor: (bits) => bits.filter((bit) => bit === "1").length % 2 === 1,
  not: ([bit]) => bit === "0"
}

const combineBits: Command = (call) => {
  const [operation, target, ...names] = call.words as [string, string, ...Array<string>]
  if (operation === "not" && names.length > 1) {
    return EncodedReply.error("ERR BITOP NOT must be called with a single source key.")
  }
  const values: Array<string> = []
  for (const name of names) {
    const value = look(call.state, name)?.value ?? ""
    if (typeof value === "object") return wrongType
    values.push(value)
  }
  const lengthBytes = Math.max(...values.map((value) => value.length))
  const sources = values.map((value) => bitsOf(value.padEnd(lengthBytes, "\0")))
  const bits = Array.from(
    { length: BYTE_BITS * lengthBytes },
    (_, at) => OPERATIONS[operation]!(sources.map((source) => source[at]!)) ? "1" : "0"
  )
  if (lengthBytes === 0) remove(call.state, target)
  else write(call, target, fromBits(bits))
  return EncodedReply.integer(lengthBytes)
}

const countBits = showing((before = "", _, { words: [, start = "0", end = "-1", unit] }) => {
  const bits = bitsOf(before)
  const bytes = Array.from(
    { length: before.length },
    (_, at) => bits.slice(BYTE_BITS * at, BYTE_BITS * (at + 1))
  )
  const part = unit === "bit"
    ? partOf(bits, Number(start), Number(end))
    : partOf(bytes, Number(start), Number(end)).flat()
  return EncodedReply.integer(part.filter((bit) => bit === "1").length)
})

const findBit = showing((before, _, { words: [, bit, start = "0", end, unit] }) => {
  if (before === undefined) return EncodedReply.integer(bit === "0" ? 0 : -1)
  const scale = unit === "bit" ? 1 : BYTE_BITS
  const places = Array.from({ length: BYTE_BITS * before.length / scale }, (_, at) => at * scale)
  // Unlike BITCOUNT, BITPOS cannot use `partOf`, which is empty for a range such as -8 to -9. If
  // both positions lie before the start of the string, BITPOS searches the first byte or bit.
  const [first, last] = [start, end ?? "-1"].map(Number).map((position) =>
    Math.max(0, position < 0 ? places.length + position : position)
  ) as [number, number]
  const part = places.slice(first, last + 1)
  const bits = bitsOf(before).slice(part[0], part.length === 0 ? 0 : part.at(-1)! + scale)
  const isPadded = bit === "0" && end === undefined && part.length > 0
  const found = (isPadded ? [...bits, "0"] : bits).indexOf(bit!)
  return EncodedReply.integer(found < 0 ? -1 : found + part[0]!)
})

/** BITFIELD and BITFIELD_RO. The integers are handled as strings of binary digits. */
const changeFields: Command = (call) => {
  const [, ...words] = call.words
  const writes = words.includes("set") || words.includes("incrby")
  const run = writes ? changing : showing
  return run((before = "", key) => {
    const operations = fieldOperations(words)
    const ends = operations.map(({ at, isWrite, width }) => isWrite ? at + width : 0)
    const lengthBytes = Math.max(before.length, Math.ceil(Math.max(0, ...ends) / BYTE_BITS))
    const bits = [...bitsOf(before.padEnd(lengthBytes, "\0"))]
    let isChanged = false
    const replies = operations.map(({ at, isWrite, least, name, operand, overflow, width }) => {
      const size = 2n ** BigInt(width)
      const digits = bits.slice(at, at + width).join("").padEnd(width, "0")
      const raw = BigInt(`0b${digits}`)
      const old = raw >= size + least ? raw - size : raw
      if (!isWrite) return EncodedReply.integer(decimal(old))
      const isHuge = name === "set" && least === 0n && operand < 0n
      const wanted = name === "set" ? (isHuge ? operand + 2n ** 64n : operand) : old + operand
      const fits = wanted >= least && wanted < size + least
      if (!fits && overflow === "fail") return EncodedReply.nil
      const clamped = wanted < least ? least : size + least - 1n
      const wrapped = ((wanted - least) % size + size) % size + least
      const next = fits ? wanted : overflow === "sat" ? clamped : wrapped
      bits.splice(at, width, ...((next + size) % size).toString(2).padStart(width, "0"))
      isChanged ||= next !== old || lengthBytes > before.length
      return EncodedReply.integer(decimal(name === "set" ? old : next))
    })
    if (writes) keep(call, key, fromBits(bits), isChanged ? "setbit" : undefined)
    return EncodedReply.array(replies)
  })(call)
}

const decimal = (value: bigint): number | bigint =>
  Number.isSafeInteger(Number(value)) ? Number(value) : value

const fieldOperations = (words: ReadonlyArray<string>) => {
  const left = [...words]
  const operations = []
  let overflow = "wrap"
  while (left.length > 0) {
    const name = left.shift()!
    if (name === "overflow") {
      overflow = left.shift()!
      continue
    }
    const [encoding, offset] = left.splice(0, 2) as [string, string]
    const width = Number(encoding.slice(1))
    const at = offset.startsWith("#") ? Number(offset.slice(1)) * width : Number(offset)
    const least = encoding.startsWith("i") ? -(2n ** BigInt(width - 1)) : 0n
    const operand = name === "get" ? 0n : BigInt(left.shift()!)
    operations.push({ name, isWrite: name !== "get", width, at, least, operand, overflow })
  }
  return operations
}

export const commands: Commands = {
  bitfield: changeFields,
  bitfield_ro: changeFields,
  bitpos: findBit,
  getbit: showing((before = "", _, { words: [, offset] }) =>
    EncodedReply.integer(Number(bitsOf(before)[Number(offset)] ?? "0"))
  ),
  bitcount: countBits,
  bitop: combineBits,
  setbit: setBit
}

export const costs: Costs = {
  bitfield: (state, [key, ...words]) => {
    const ends = fieldOperations(words).map(({ at, isWrite, width }) => isWrite ? at + width : 0)
    const endBytes = Math.ceil(Math.max(0, ...ends) / BYTE_BITS)
    return endBytes === 0 ? 0 : Math.max(lengthAt(state, key!), endBytes)
  },
  setbit: (state, [key, offset]) =>
    Math.max(lengthAt(state, key!), Math.floor(Number(offset) / BYTE_BITS) + 1),
  bitop: (state, [, , ...sources]) =>
    2 * sources.reduce((sum, source) => sum + heldBytes(state, source), 0)
}
