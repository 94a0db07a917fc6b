/** `struct`, which converts between values and the bytes of C's structures, as on x86-64. */
import { ArgumentError, libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Arguments } from "../Native.ts"
import { library } from "../Native.ts"
import { toNumber } from "../Numbers.ts"
import type { Table } from "../Table.ts"
import type { Value } from "../Value.ts"
import * as C from "./C.ts"
import { TextBuilder } from "./TextBuilder.ts"

const OPTION_WORK = 32 * INSTRUCTION_WORK

/** An integer may be longer than a `long`. Its other bytes are zeros. */
const INTEGER_LIMIT_BYTES = 32
const LONG_BYTES = 8

const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  B: 1,
  h: 2,
  H: 2,
  l: 8,
  L: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1
}

const DIGITS = /\d*/y

const isInteger = (option: string): boolean => "bBhHlLTiI".includes(option)
const isFloat = (option: string): boolean => "fd".includes(option)
const isString = (option: string): boolean => "cs".includes(option)

/** Reads a format, option by option. */
class Layout {
  option = ""
  /** 0 for a string whose length depends on the data. */
  size = 0
  #isBigEndian = false
  #alignment = 1
  readonly #format: string
  readonly #meter: Meter
  #at = 0

  constructor(format: string, meter: Meter) {
    meter.charge(format.length)
    this.#format = C.terminated(format)
    this.#meter = meter
  }

  /** Returns false at the end. */
  advance(): boolean {
    const option = this.#format[this.#at++]
    if (option === undefined) return false
    this.#meter.charge(OPTION_WORK)
    this.option = option
    this.size = "iI".includes(option) ? this.#count(4) : option === "c" ? this.#count(1) : 0
    if (option !== "c" && this.size > INTEGER_LIMIT_BYTES) {
      throw libraryError(
        `integral size ${this.size} is larger than limit of ${INTEGER_LIMIT_BYTES}`
      )
    }
    this.size = SIZES[option] ?? this.size
    return true
  }

  /** The number of bytes between `offset` and the data of the option. */
  padding(offset: number): number {
    if (this.size === 0 || this.option === "c") return 0
    const mask = Math.min(this.size, this.#alignment) - 1
    return (mask + 1 - (offset & mask)) & mask
  }

  /** Obeys an option that stands for no value. */
  control(): void {
    const { option } = this
    if (option === "<" || option === ">") this.#isBigEndian = option === ">"
    else if (option === "!") {
      const bytes = this.#alignment = this.#count(LONG_BYTES)
      if (bytes === 0 || (bytes & (bytes - 1)) !== 0) {
        throw libraryError(`alignment ${bytes} is not a power of 2`)
      }
    } else if (option !== " " && option !== "x") {
      throw new ArgumentError(1, `invalid format option '${option}'`)
    }
  }

  /** Converts between the chosen order of bytes and that with the highest byte first. */
  ordered(bytes: string): string {
    return this.#isBigEndian ? bytes : bytes.split("").toReversed().join("")
  }

  #count(fallback: number): number {
    DIGITS.lastIndex = this.#at
    const [digits] = DIGITS.exec(this.#format)!
    this.#at += digits.length
    if (Number(digits) > C.INT_MAX) throw libraryError("integral size overflow")
    return digits === "" ? fallback : Number(digits)
  }
}

const packed = (layout: Layout, args: Arguments, position: number): string => {
  const { option, size } = layout
  if (isFloat(option)) return layout.ordered(C.floatBytes(args.number(position), size))
  if (isInteger(option)) {
    const low = C.integerBytes(C.toUnsignedLong(args.number(position)), Math.min(size, LONG_BYTES))
    return layout.ordered(low.padStart(size, "\0"))
  }
  const text = args.string(position)
  // Redis names the argument after the one that is wrong.
  if (text.length < size) throw new ArgumentError(position + 1, "string too short")
  return option === "s" ? `${text}\0` : size === 0 ? text : text.slice(0, size)
}

const unpackedNumber = (layout: Layout, bytes: string): number => {
  const ordered = layout.ordered(bytes)
  if (isFloat(layout.option)) return C.floatOf(ordered)
  return C.integerOf(ordered.slice(-LONG_BYTES), "bhli".includes(layout.option))
}

/** The length for `c0`, which takes the place of the value before it. */
const takeLength = (values: Array<Value>, meter: Meter): number => {
  const length = toNumber(values.pop(), meter)
  if (length === undefined) throw libraryError("format 'c0' needs a previous size")
  return Number(C.toUnsignedLong(length))
}

export const struct: Table = library({
  *pack(args, { meter }) {
    const layout = new Layout(args.string(1), meter)
    const output = new TextBuilder(meter)
    // In Redis, the first missing argument is nil.
    args.values.push(undefined)
    for (let position = 2; layout.advance();) {
      const { option } = layout
      output.add("\0".repeat(option === "x" ? 1 : layout.padding(output.length)))
      if (isInteger(option) || isFloat(option) || isString(option)) {
        output.add(packed(layout, args, position++))
      } else layout.control()
      if (meter.isDue) yield
    }
    return output.toString()
  },
  *size(args, { meter }) {
    const layout = new Layout(args.string(1), meter)
    let total = 0
    while (layout.advance()) {
      const { option, size } = layout
      if (isString(option) && size === 0) {
        throw new ArgumentError(1, `option '${option === "c" ? "c0" : "s"}' has no fixed size`)
      }
      total += layout.padding(total) + size
      if (!/[\da-z]/i.test(option)) layout.control()
      if (meter.isDue) yield
    }
    return total
  },
  *unpack(args, { meter }) {
    const layout = new Layout(args.string(1), meter)
    const data = args.string(2)
    let at = args.integer(3, 1) - 1
    if (at === -1) throw new ArgumentError(3, "offset must be 1 or greater")
    const take = (size: number): string => {
      if (at < 0 || at + size > data.length) throw new ArgumentError(2, "data string too short")
      meter.allocate(size)
      return data.slice(at, at += size)
    }
    const values: Array<Value> = []
    while (layout.advance()) {
      const { option, size } = layout
      at += layout.padding(at)
      const bytes = take(size)
      C.checkStack(args.count + values.length + 2, "too many results")
      if (isInteger(option) || isFloat(option)) values.push(unpackedNumber(layout, bytes))
      else if (option === "c") values.push(size === 0 ? take(takeLength(values, meter)) : bytes)
      else if (option === "s") {
        const end = data.indexOf("\0", at)
        if (end < 0) meter.charge(data.length - at)
        if (end < 0) throw libraryError("unfinished string in data")
        values.push(take(end + 1 - at).slice(0, -1))
      } else layout.control()
      if (meter.isDue) yield
    }
    return [...values, at + 1]
  }
})
