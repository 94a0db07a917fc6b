/** Lua's conversions between numbers and strings. They count their work. */
import * as Double from "../../base/bytes/Double.ts"
import type { Meter } from "./Meter.ts"
import { INSTRUCTION_WORK } from "./Meter.ts"
import type { Value } from "./Value.ts"

/** Lua writes numbers as `%.14g`. */
const PRECISION = 14

/** Integers of few digits take a short way in both directions. */
const SHORT_WORK = 4 * INSTRUCTION_WORK
const LONG_WORK = 128 * INSTRUCTION_WORK

const SHORT_INTEGER = /^\d{1,15}$/

const BLANKS = /[ \t-\r]*/y

/** A string as it is, a number as a string, and undefined for all else. */
export const toText = (value: Value, meter: Meter): string | undefined => {
  if (typeof value !== "number") return typeof value === "string" ? value : undefined
  meter.charge(Number.isInteger(value) && Math.abs(value) < 1e14 ? SHORT_WORK : LONG_WORK)
  // JavaScript hides the sign of NaN. That of 0/0 is negative on x86.
  return Number.isNaN(value) ? "-nan" : Double.general(value, PRECISION)
}

/** A number as it is, the number that a string spells, and undefined for all else. */
export const toNumber = (value: Value, meter: Meter): number | undefined => {
  if (typeof value !== "string") return typeof value === "number" ? value : undefined
  const isShort = SHORT_INTEGER.test(value)
  meter.charge(isShort ? SHORT_WORK : LONG_WORK + value.length)
  return isShort ? Number(value) : parse(value)
}

/** C's `luaO_str2d`. */
export const parse = (text: string): number | undefined => {
  const { end, value } = Double.scan(text)
  return end > 0 && isBlankFrom(text, end) ? value : undefined
}

/** Whether only white space follows, up to the end or to a zero byte, where C stops reading. */
export const isBlankFrom = (text: string, from: number): boolean => {
  BLANKS.lastIndex = from
  BLANKS.test(text)
  return BLANKS.lastIndex === text.length || text.charCodeAt(BLANKS.lastIndex) === 0
}
