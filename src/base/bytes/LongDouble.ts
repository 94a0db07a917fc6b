/**
 * Floating-point numbers as Redis adds them in INCRBYFLOAT and HINCRBYFLOAT: in the 80-bit format
 * of x86 processors, with 64 significant bits, and written with at most 17 digits after the point.
 * JavaScript's numbers have 53 significant bits, so their sums would differ from Redis's in visible
 * digits. All arithmetic uses integers, so no other rounding occurs.
 */
import { divide } from "./Double.ts"
import * as Latin1 from "./Latin1.ts"

/**
 * `significand` × 2^`exponent`. Zero has exponent 0, and an infinite value has exponent `Infinity`.
 */
export interface LongDouble {
  readonly significand: bigint
  readonly exponent: number
}

const SIGNIFICANT_BITS = 64

/** The absolute value of a finite number is less than 2^`EXPONENT_LIMIT`. */
const EXPONENT_LIMIT = 16_384

/** Maximum number of digits after the point (Redis's `LD_STR_HUMAN`). */
const FRACTION_DIGITS = 17

/**
 * Maximum length of a text that is a number (Redis's `MAX_LONG_DOUBLE_CHARS`, which includes the
 * terminating zero).
 */
const TEXT_LIMIT = 5 * 1024 - 1

/**
 * Limit for the decimal exponent of a number. A number with a greater exponent is refused as too
 * large, and a number whose exponent is below `-DECIMAL_LIMIT` counts as zero. So no greater power
 * of ten has to be computed.
 */
const DECIMAL_LIMIT = 6_000

/**
 * A hexadecimal number whose binary exponent is below `-BINARY_LIMIT` counts as zero, too. It could
 * not change a sum in any digit that is written, and adding it would take as many bits.
 */
const BINARY_LIMIT = 20_000

export const zero: LongDouble = { significand: 0n, exponent: 0 }

const bitsOf = (value: bigint): number => value.toString(2).length

const absolute = (value: bigint): bigint => value < 0n ? -value : value

/**
 * numerator / denominator × 2^exponent, rounded to 64 significant bits, and negated if
 * `isNegative`. The denominator must be positive, and the numerator positive or 0.
 */
const round = (
  isNegative: boolean,
  numerator: bigint,
  denominator: bigint,
  exponent: number
): LongDouble => {
  if (numerator === 0n) return zero
  // Shift so that the quotient has at least 64 bits. Surplus bits are rounded away below.
  const shift = SIGNIFICANT_BITS + 1 + bitsOf(denominator) - bitsOf(numerator)
  const scaled = shift > 0 ? numerator << BigInt(shift) : numerator
  const below = shift < 0 ? denominator << BigInt(-shift) : denominator
  const surplus = bitsOf(scaled / below) - SIGNIFICANT_BITS
  const significand = divide(scaled, surplus > 0 ? below << BigInt(surplus) : below)
  return {
    significand: isNegative ? -significand : significand,
    exponent: exponent - shift + Math.max(0, surplus)
  }
}

const INFINITE = /^([+-]?)inf(?:inity)?$/i

const DECIMAL = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/

const HEXADECIMAL = /^([+-]?)0x([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i

const BITS_OF_DIGIT = 4

/** A text that is too long is not even read, and stands for one that is no number. */
const textOf = (bytes: Uint8Array): string =>
  bytes.length > TEXT_LIMIT ? "" : Latin1.decode(bytes, 0, bytes.length)

const parseHexadecimal = (text: string): LongDouble | undefined => {
  const [, sign, whole = "", fraction = "", exponentText = "0"] = HEXADECIMAL.exec(text) ?? []
  if (sign === undefined || whole + fraction === "") return undefined
  const exponent = Number(exponentText) - BITS_OF_DIGIT * fraction.length
  const value = round(sign === "-", BigInt(`0x${whole}${fraction}`), 1n, exponent)
  if (value.exponent < -BINARY_LIMIT) return zero
  return isFinite(value) ? value : undefined
}

/**
 * Parses a number. Returns undefined if the text is not a number by the rules of C's `strtold`, or
 * if the number is too large for the format.
 */
export const parse = (bytes: Uint8Array): LongDouble | undefined => {
  const text = textOf(bytes)
  const infinite = INFINITE.exec(text)
  if (infinite !== null) return { significand: infinite[1] === "-" ? -1n : 1n, exponent: Infinity }
  const [, sign, whole = "", fraction = "", exponentText = "0"] = DECIMAL.exec(text) ?? []
  if (sign === undefined) return parseHexadecimal(text)
  if (whole + fraction === "") return undefined
  const digits = BigInt(whole + fraction)
  const exponent = Number(exponentText) - fraction.length
  if (digits === 0n || exponent < -DECIMAL_LIMIT) return zero
  if (exponent > DECIMAL_LIMIT) return undefined
  const value = exponent >= 0
    ? round(sign === "-", digits * 10n ** BigInt(exponent), 1n, 0)
    : round(sign === "-", digits, 10n ** BigInt(-exponent), 0)
  return isFinite(value) ? value : undefined
}

/**
 * At least the number of digits that `parse` and `format` handle for a text, on which their time
 * depends; 0 if it is no number.
 */
export const digitsIn = (bytes: Uint8Array): number => {
  const text = textOf(bytes)
  const found = DECIMAL.exec(text) ?? HEXADECIMAL.exec(text)
  if (found === null) return 0
  return text.length + Math.min(Math.abs(Number(found[4] ?? 0)), DECIMAL_LIMIT)
}

export const isInfinite = ({ exponent }: LongDouble): boolean => exponent === Infinity

const isFinite = ({ exponent, significand }: LongDouble): boolean =>
  bitsOf(absolute(significand)) + exponent <= EXPONENT_LIMIT

/** The sum; undefined if it is infinite. */
export const add = (self: LongDouble, that: LongDouble): LongDouble | undefined => {
  if (isInfinite(self) || isInfinite(that)) return undefined
  const exponent = Math.min(self.exponent, that.exponent)
  const sum = (self.significand << BigInt(self.exponent - exponent)) +
    (that.significand << BigInt(that.exponent - exponent))
  const value = round(sum < 0n, absolute(sum), 1n, exponent)
  return isFinite(value) ? value : undefined
}

/** Writes a number in decimal, without an exponent and without trailing zeros. */
export const format = ({ exponent, significand }: LongDouble): string => {
  const scaled = absolute(significand) * 10n ** BigInt(FRACTION_DIGITS)
  const rounded = exponent >= 0
    ? scaled << BigInt(exponent)
    : divide(scaled, 1n << BigInt(-exponent))
  const digits = String(rounded).padStart(FRACTION_DIGITS + 1, "0")
  const whole = digits.slice(0, -FRACTION_DIGITS)
  const fraction = digits.slice(-FRACTION_DIGITS).replace(/0+$/, "")
  const text = fraction === "" ? whole : `${whole}.${fraction}`
  return significand < 0n && text !== "0" ? `-${text}` : text
}
