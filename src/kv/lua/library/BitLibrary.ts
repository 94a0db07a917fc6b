/** `bit`, the operations of LuaBitOp on signed integers of 32 bits. */
import type { Arguments, Body } from "../Native.ts"
import { library } from "../Native.ts"
import type { Table } from "../Table.ts"

/** 2^52 + 2^51. Adding it rounds a number and leaves the integer in the low bits of the sum. */
const ROUNDER = 6_755_399_441_055_744

const view = new DataView(new ArrayBuffer(8))

const word = (args: Arguments, position: number): number => {
  const number = args.number(position)
  view.setFloat64(0, number + ROUNDER)
  return Number.isNaN(number) ? 0 : view.getInt32(4)
}

type Operation = (left: number, right: number) => number

const folding = (operation: Operation): Body => (args) => {
  let result = word(args, 1)
  for (let position = args.count; position > 1; position--) {
    result = operation(result, word(args, position))
  }
  return result
}

const shifting = (operation: Operation): Body => (args) =>
  operation(word(args, 1), word(args, 2)) | 0

export const bit: Table = library({
  arshift: shifting((bits, count) => bits >> count),
  band: folding((left, right) => left & right),
  bnot: (args) => ~word(args, 1),
  bor: folding((left, right) => left | right),
  bswap: (args) => {
    view.setInt32(0, word(args, 1))
    return view.getInt32(0, true)
  },
  bxor: folding((left, right) => left ^ right),
  lshift: shifting((bits, count) => bits << count),
  rol: shifting((bits, count) => bits << count | bits >>> -count),
  ror: shifting((bits, count) => bits >>> count | bits << -count),
  rshift: shifting((bits, count) => bits >>> count),
  tobit: (args) => word(args, 1),
  tohex: (args, { meter }) => {
    meter.allocate(8)
    const all = (word(args, 1) >>> 0).toString(16).padStart(8, "0")
    const count = args.count < 2 ? 8 : word(args, 2)
    const digits = all.slice(Math.max(0, 8 - Math.abs(count)))
    return count < 0 ? digits.toUpperCase() : digits
  }
})
