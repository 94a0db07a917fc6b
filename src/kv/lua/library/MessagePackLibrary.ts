/**
 * `cmsgpack`. Like Redis's, it knows neither the binary types of MessagePack nor its extensions.
 */
import type { LuaError } from "../Errors.ts"
import { ArgumentError, libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Task } from "../Native.ts"
import { library, VALUES_LIMIT } from "../Native.ts"
import { Table } from "../Table.ts"
import type { Value } from "../Value.ts"
import * as C from "./C.ts"
import type { Nested } from "./Nesting.ts"
import { NESTING_LIMIT, run, shapeOf } from "./Nesting.ts"
import { TextBuilder } from "./TextBuilder.ts"

/** A table inside this many others is packed as nil, which also ends cycles. */
const PACKED_DEPTH = 16

/** The work of converting between a number and its bytes. */
const NUMBER_WORK = 8 * INSTRUCTION_WORK

/** The first byte of each type. The next bytes are for the same type with twice the size. */
const Tag = {
  shortMap: 0x80,
  shortArray: 0x90,
  shortString: 0xa0,
  nil: 0xc0,
  false: 0xc2,
  true: 0xc3,
  float32: 0xca,
  float64: 0xcb,
  uint8: 0xcc,
  int8: 0xd0,
  int64: 0xd3,
  string8: 0xd9,
  array16: 0xdc,
  map16: 0xde,
  negative: 0xe0
} as const

const byte = (code: number): string => String.fromCharCode(code)

/** An integer in the fewest bytes, from `size` on, after the tag for that size. */
const sized = (tag: number, size: number, integer: number): string => {
  const values = size === 4 ? 0x1_0000_0000 : 1 << 8 * size
  if (size < 8 && (integer >= values || integer < -values / 2)) {
    return sized(tag + 1, 2 * size, integer)
  }
  return byte(tag) + C.integerBytes(BigInt(integer), size)
}

const packedNumber = (number: number): string => {
  if (Number.isInteger(number) && number >= -32 && number < 128) return byte(number & 0xff)
  if (Number(C.toLong(number)) === number) {
    return sized(number < 0 ? Tag.int8 : Tag.uint8, 1, number)
  }
  return Math.fround(number) === number
    ? byte(Tag.float32) + C.floatBytes(number, 4)
    : byte(Tag.float64) + C.floatBytes(number, 8)
}

function* pack(value: Value, depth: number, output: TextBuilder, meter: Meter): Nested {
  meter.charge(NUMBER_WORK)
  if (typeof value === "string") {
    const { length } = value
    output.add(length < 32 ? byte(Tag.shortString + length) : sized(Tag.string8, 1, length))
    output.add(value)
  } else if (typeof value === "number") output.add(packedNumber(value))
  else if (typeof value === "boolean") output.add(byte(value ? Tag.true : Tag.false))
  else if (!(value instanceof Table) || depth === PACKED_DEPTH) output.add(byte(Tag.nil))
  else {
    const { count, lastIndex } = yield* shapeOf(value, meter)
    if (lastIndex === count) {
      output.add(count < 16 ? byte(Tag.shortArray + count) : sized(Tag.array16, 2, count))
      for (let at = 1; at <= count; at++) yield pack(value.get(at), depth + 1, output, meter)
    } else {
      output.add(count < 16 ? byte(Tag.shortMap + count) : sized(Tag.map16, 2, count))
      for (const entry of value.entries()) {
        for (const each of entry) yield pack(each, depth + 1, output, meter)
      }
    }
  }
  return undefined
}

const tooMany = (): LuaError =>
  libraryError(
    "stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)"
  )

class Unpacker {
  at: number
  readonly #data: string
  readonly #meter: Meter

  constructor(data: string, at: number, meter: Meter) {
    this.#data = data
    this.at = at
    this.#meter = meter
  }

  *value(depth: number): Nested {
    if (depth > NESTING_LIMIT) throw tooMany()
    const tag = this.#take(1).charCodeAt(0)
    const isShort = tag >= Tag.shortMap && tag < Tag.shortString
    if (!isShort && (tag < Tag.array16 || tag >= Tag.negative)) return this.#scalar(tag)
    const isMap = isShort ? tag < Tag.shortArray : tag >= Tag.map16
    const count = isShort ? tag & 0xf : this.#integer(2 << (tag & 1), false)
    const table = new Table(this.#meter)
    for (let at = 1; at <= count; at++) {
      table.set(isMap ? yield this.value(depth + 1) : at, yield this.value(depth + 1))
    }
    return table
  }

  #scalar(tag: number): Value {
    if (tag < Tag.shortMap) return tag
    if (tag >= Tag.negative) return tag - 0x100
    if (tag < Tag.nil) return this.#take(tag - Tag.shortString)
    if (tag === Tag.nil) return undefined
    if (tag === Tag.false || tag === Tag.true) return tag === Tag.true
    if (tag >= Tag.string8) return this.#take(this.#integer(1 << tag - Tag.string8, false))
    if (tag < Tag.float32 || tag > Tag.int64) throw libraryError("Bad data format in input.")
    if (tag < Tag.uint8) return C.floatOf(this.#take(tag === Tag.float32 ? 4 : 8))
    const size = 1 << (tag & 3)
    // Redis reads an unsigned integer of 64 bits as a signed one.
    return this.#integer(size, tag >= Tag.int8 || size === 8)
  }

  #integer(size: number, isSigned: boolean): number {
    this.#meter.charge(NUMBER_WORK)
    return C.integerOf(this.#take(size), isSigned)
  }

  #take(length: number): string {
    if (this.at + length > this.#data.length) throw libraryError("Missing bytes in input.")
    this.#meter.allocate(length)
    return this.#data.slice(this.at, this.at += length)
  }
}

/**
 * Returns the offset after `limit` values, or -1 at the end, and then the values. If limit and
 * offset are 0, it returns all values, and no offset.
 */
function* unpack(data: string, limit: number, offset: number, meter: Meter): Task {
  if (offset < 0 || limit < 0) {
    // Redis shows the length in place of the limit.
    throw libraryError(
      `Invalid request to unpack with offset of ${offset} and limit of ${data.length}.`
    )
  }
  if (offset > data.length) {
    throw libraryError(`Start offset ${offset} greater than input length ${data.length}.`)
  }
  const isAll = limit === 0 && offset === 0
  const unpacker = new Unpacker(data, offset, meter)
  const values: Array<Value> = []
  while (unpacker.at < data.length && (isAll || values.length < limit)) {
    if (values.length + 2 > VALUES_LIMIT) throw tooMany()
    meter.charge(NUMBER_WORK)
    values.push(yield* run(unpacker.value(0), meter))
  }
  return isAll ? values : [unpacker.at === data.length ? -1 : unpacker.at, ...values]
}

export const cmsgpack: Table = library({
  *pack(args, { meter }) {
    if (args.count === 0) throw new ArgumentError(0, "MessagePack pack needs input.")
    const output = new TextBuilder(meter)
    for (const value of args.values) yield* run(pack(value, 0, output, meter), meter)
    return output.toString()
  },
  unpack: (args, { meter }) => unpack(args.string(1), 0, 0, meter),
  unpack_one: (args, { meter }) => {
    const offset = args.int(2, 0)
    return unpack(args.string(1), 1, offset, meter)
  },
  unpack_limit: (args, { meter }) => {
    const limit = args.int(2)
    const offset = args.int(3, 0)
    return unpack(args.string(1), limit, offset, meter)
  },
  _NAME: "cmsgpack",
  _VERSION: "lua-cmsgpack 0.4.0"
})
