/**
 * The integers that values may hold: signed 64-bit integers in decimal, read and written exactly as
 * Redis does. A safe integer is a JavaScript number, and any other integer is a bigint. So most
 * counters need no bigint arithmetic, and each integer has only one representation.
 */
import * as Latin1 from "./Latin1.ts"

export type Integer = number | bigint

const MIN = -(2n ** 63n)
const MAX = 2n ** 63n - 1n

/** Length of the longest integer, "-9223372036854775808". */
const LIMIT_CHARACTERS = 20

/**
 * An integer with at most this many digits is exact as a JavaScript number, and so is the sum of
 * two such integers.
 */
const SAFE_DIGITS = 15

const normal = (value: bigint): Integer | undefined => {
  if (value < MIN || value > MAX) return undefined
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}

/**
 * Parses the bytes from `from` up to but not including `to`. Returns undefined if they are not an
 * integer. As in Redis (`string2ll`), an integer is an optional minus and digits without a leading
 * zero, and must fit into 64 bits.
 */
export const parse = (
  bytes: Uint8Array,
  from = 0,
  to = bytes.length
): Integer | undefined => {
  const length = to - from
  if (length <= 0 || length > LIMIT_CHARACTERS) return undefined
  const negative = bytes[from] === 0x2d
  const start = negative ? from + 1 : from
  if (start === to) return undefined
  if (bytes[start] === 0x30) return length === 1 ? 0 : undefined
  let value = 0
  for (let at = start; at < to; at++) {
    const digit = bytes[at]! - 0x30
    if (digit < 0 || digit > 9) return undefined
    value = value * 10 + digit
  }
  if (to - start <= SAFE_DIGITS) return negative ? -value : value
  return normal(BigInt(Latin1.decode(bytes, from, to)))
}

/** The sum; undefined if it does not fit into 64 bits. */
export const add = (self: Integer, that: Integer): Integer | undefined => {
  if (typeof self === "number" && typeof that === "number") {
    const sum = self + that
    if (Number.isSafeInteger(sum)) return sum
  }
  return normal(BigInt(self) + BigInt(that))
}

/**
 * Returns `-self`; undefined for the smallest integer, because its opposite does not fit into 64
 * bits.
 */
export const negate = (self: Integer): Integer | undefined =>
  self === 0 ? 0 : typeof self === "number" ? -self : normal(-self)
