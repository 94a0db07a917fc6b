/**
 * What Redis's libraries inherit from C and from the x86 processor: strings that end at a zero
 * byte, conversions of numbers that do not fit, numbers as bytes, and a stack of limited size.
 */
import { libraryError } from "../Errors.ts"
import { VALUES_LIMIT } from "../Native.ts"

export const INT_MAX = 0x7fff_ffff

const TWO_TO_63 = 0x8000_0000_0000_0000

/** The text before the first zero byte. */
export const terminated = (text: string): string => {
  const end = text.indexOf("\0")
  return end < 0 ? text : text.slice(0, end)
}

/** `(long) number` */
export const toLong = (number: number): bigint =>
  BigInt(Math.abs(number) < TWO_TO_63 ? Math.trunc(number) : -TWO_TO_63)

/** `(unsigned long) number` */
export const toUnsignedLong = (number: number): bigint =>
  number >= 2 * TWO_TO_63
    ? 0n
    : BigInt.asUintN(64, number >= TWO_TO_63 ? BigInt(number) : toLong(number))

/** `luaL_checkstack`, for a function that holds `count` arguments and results. */
export const checkStack = (count: number, problem: string): void => {
  if (count > VALUES_LIMIT) throw libraryError(`stack overflow (${problem})`)
}

const view = new DataView(new ArrayBuffer(8))

const stored = (from: number, to: number): string => {
  let bytes = ""
  for (let at = from; at < to; at++) bytes += String.fromCharCode(view.getUint8(at))
  return bytes
}

const store = (bytes: string, from: number): void => {
  for (let at = 0; at < bytes.length; at++) view.setUint8(from + at, bytes.charCodeAt(at))
}

/** The low `size` bytes of an integer, at most 8. Here and below, the highest byte comes first. */
export const integerBytes = (integer: bigint, size: number): string => {
  view.setBigUint64(0, integer)
  return stored(8 - size, 8)
}

export const integerOf = (bytes: string, isSigned: boolean): number => {
  const isNegative = isSigned && bytes.charCodeAt(0) >= 0x80
  view.setInt32(0, isNegative ? -1 : 0)
  view.setInt32(4, isNegative ? -1 : 0)
  store(bytes, 8 - bytes.length)
  return (isSigned ? view.getInt32(0) : view.getUint32(0)) * 0x1_0000_0000 + view.getUint32(4)
}

/** A `float` of 4 bytes or a `double` of 8. JavaScript leaves the bits of NaN open: it is 0/0. */
export const floatBytes = (number: number, size: number): string => {
  if (Number.isNaN(number)) return size === 4 ? "\xff\xc0\0\0" : "\xff\xf8\0\0\0\0\0\0"
  if (size === 4) view.setFloat32(0, number)
  else view.setFloat64(0, number)
  return stored(0, size)
}

export const floatOf = (bytes: string): number => {
  store(bytes, 0)
  return bytes.length === 4 ? view.getFloat32(0) : view.getFloat64(0)
}
