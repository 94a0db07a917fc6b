/**
 * Powers, logarithms and trigonometry with the same result in every version of JavaScript, whose
 * `Math` does not define their last digit. They are computed with integers, in a fixed-point format
 * of three times the precision, and then rounded. So a result is exact if a number can hold it. A
 * call takes some microseconds.
 */
import * as Double from "./Double.ts"

/** A real number times 2^`PLACES`. */
type Fixed = bigint

const PLACES = 160
const SHIFT = BigInt(PLACES)
const ONE: Fixed = 1n << SHIFT

/** A result is first rounded to this many bits, which are all correct, so that a tie is seen. */
const TRUSTED_BITS = 88

/** Places of π that suffice to find the angle of the greatest number. */
const PI_PLACES = 1024 + PLACES + 32

/** Below this, the sine and its like round to their argument. */
const TINY = Double.powerOfTwo(-30)

/** Beyond this, e^x is 0 or infinite. */
const EXPONENT_LIMIT = 800

const absolute = (x: Fixed): Fixed => x < 0n ? -x : x
const times = (x: Fixed, y: Fixed): Fixed => (x * y) >> SHIFT
const over = (x: Fixed, y: Fixed): Fixed => (x << SHIFT) / y

/** `value` × 2^`places`, for a finite value. */
const fixed = (value: number, places = PLACES): Fixed => {
  const [significand, exponent] = Double.split(value)
  return BigInt(value < 0 ? -significand : significand) << BigInt(exponent + places)
}

/** The number nearest to `x` × 2^`exponent`. */
const rounded = (x: Fixed, exponent = 0): number => {
  if (x < 0n) return -rounded(-x, exponent)
  const surplus = Math.max(0, x.toString(2).length - TRUSTED_BITS)
  return Double.nearest(Double.divide(x, 1n << BigInt(surplus)), exponent + surplus - PLACES)
}

/** The sum of a series. `next` gives term `n`, from 1 on, from the term before it. */
const series = (first: Fixed, next: (term: Fixed, n: bigint) => Fixed): Fixed => {
  let sum = 0n
  for (let term = first, n = 1n; term > 1n || term < -1n; term = next(term, n++)) sum += term
  return sum
}

/** The logarithm of a number near 1, as 2 artanh((x - 1) / (x + 1)). */
const logNearOne = (x: Fixed): Fixed => {
  const z = over(x - ONE, x + ONE)
  const square = times(z, z)
  return 2n * series(z, (term, n) => times(term, square) * (2n * n - 1n) / (2n * n + 1n))
}

const LN_2 = logNearOne(2n * ONE)
const LN_10 = 3n * LN_2 + logNearOne(5n * ONE / 4n)

/** By Euler's series for 2 arctan 1. */
const LONG_HALF_PI = series(1n << BigInt(PI_PLACES), (term, n) => term * n / (2n * n + 1n))
const HALF_PI: Fixed = LONG_HALF_PI >> BigInt(PI_PLACES - PLACES)

const logOf = (value: number): Fixed => {
  const [fraction, exponent] = Double.normalize(value)
  return logNearOne(fixed(fraction)) + BigInt(exponent) * LN_2
}

/** e^`x`, as a number from 1/2 to 2 and an exponent of two. */
const expOf = (x: Fixed): readonly [Fixed, number] => {
  const rest = x % LN_2
  return [series(ONE, (term, n) => times(term, rest) / n), Number(x / LN_2)]
}

/** The hyperbolic sine and cosine. */
const hyperbolic = (value: number): readonly [Fixed, Fixed] => {
  const [near, exponent] = expOf(fixed(Math.min(Math.abs(value), EXPONENT_LIMIT)))
  const grown = near << BigInt(exponent)
  const shrunk = over(ONE, grown)
  return [(grown - shrunk) / (value < 0 ? -2n : 2n), (grown + shrunk) / 2n]
}

/** The sine of `value` plus some quarters of a turn. */
const sineOf = (value: number, quarters: bigint): Fixed => {
  const long = fixed(value, PI_PLACES)
  const quadrant = (long / LONG_HALF_PI + quarters) & 3n
  const rest = (long % LONG_HALF_PI) >> BigInt(PI_PLACES - PLACES)
  const factor = -times(rest, rest)
  const odd = quadrant & 1n
  const sum = series(
    odd === 0n ? rest : ONE,
    (term, n) => times(term, factor) / (2n * n * (2n * n + 1n - 2n * odd))
  )
  return quadrant < 2n ? sum : -sum
}

/** The angle of a point other than the origin, by Euler's series for the arctangent. */
const angleOf = (y: Fixed, x: Fixed): Fixed => {
  if (y < 0n) return -angleOf(-y, x)
  if (x < 0n) return 2n * HALF_PI - angleOf(y, -x)
  if (y > x) return HALF_PI - angleOf(x, y)
  const square = x * x + y * y
  const ratio = over(y * y, square)
  return series(over(x * y, square), (term, n) => times(term, ratio) * 2n * n / (2n * n + 1n))
}

/** √(1 - `value`²). Each step of Newton's method doubles the correct digits. */
const otherLeg = (value: number): Fixed => {
  const square = ONE - times(fixed(value), fixed(value))
  if (square === 0n) return 0n
  const improved = (root: Fixed): Fixed => (root + over(square, root)) / 2n
  return improved(improved(fixed(Math.sqrt(rounded(square)))))
}

/** Whether a number is neither 0, infinite nor NaN. For those, `Math` does define its results. */
const isOrdinary = (value: number): boolean => value !== 0 && Number.isFinite(value)

export const exp = (x: number): number =>
  Math.abs(x) < EXPONENT_LIMIT ? rounded(...expOf(fixed(x))) : Math.exp(x * Infinity)

export const log = (x: number): number =>
  x > 0 && x !== 1 && x < Infinity ? rounded(logOf(x)) : Math.log(x)

export const log10 = (x: number): number =>
  x > 0 && x !== 1 && x < Infinity ? rounded(over(logOf(x), LN_10)) : Math.log10(x)

/** C's `pow` in the frequent cases that take no time; otherwise undefined. */
export const simplePow = (base: number, exponent: number): number | undefined => {
  if (base === 1 || (base === -1 && Math.abs(exponent) === Infinity)) return 1
  if (!isOrdinary(base) || !isOrdinary(exponent)) return base ** exponent
  if (exponent === 2) return base * base
  if (exponent === 0.5) return Math.sqrt(base)
  if (!Number.isInteger(exponent)) return base < 0 ? NaN : undefined
  if (base === 2) return Double.powerOfTwo(exponent)
  if (!Number.isInteger(base) || exponent < 0 || exponent > 53) return undefined
  let power = 1
  for (let count = 0; count < exponent; count++) power *= base
  return Number.isSafeInteger(power) ? power : undefined
}

export const pow = (base: number, exponent: number): number => {
  const simple = simplePow(base, exponent)
  if (simple !== undefined) return simple
  if (base < 0) return pow(-base, exponent) * (exponent % 2 === 0 ? 1 : -1)
  const product = times(logOf(base), fixed(exponent))
  if (absolute(product) < fixed(EXPONENT_LIMIT)) return rounded(...expOf(product))
  return product < 0n ? 0 : Infinity
}

/** A function whose graph passes through the origin like that of x. */
const likeIdentity =
  (special: (x: number) => number, ordinary: (x: number) => Fixed, limit = Number.MAX_VALUE) =>
  (x: number): number =>
    Math.abs(x) < TINY ? x : Math.abs(x) <= limit ? rounded(ordinary(x)) : special(x)

export const sin = likeIdentity(Math.sin, (x) => sineOf(x, 0n))
export const tan = likeIdentity(Math.tan, (x) => over(sineOf(x, 0n), sineOf(x, 1n)))
export const asin = likeIdentity(Math.asin, (x) => angleOf(fixed(x), otherLeg(x)), 1)
export const sinh = likeIdentity(Math.sinh, (x) => hyperbolic(x)[0])
export const tanh = likeIdentity(Math.tanh, (x) => over(...hyperbolic(x)))

export const cos = (x: number): number => isOrdinary(x) ? rounded(sineOf(x, 1n)) : Math.cos(x)
export const cosh = (x: number): number => isOrdinary(x) ? rounded(hyperbolic(x)[1]) : Math.cosh(x)

export const acos = (x: number): number =>
  Math.abs(x) <= 1 ? rounded(angleOf(otherLeg(x), fixed(x))) : NaN

export const atan2 = (y: number, x: number): number => {
  if (Number.isNaN(x) || Number.isNaN(y)) return NaN
  if (!isOrdinary(x) || !isOrdinary(y)) {
    const eighthOfTurn = Math.PI / 4
    return Math.round(Math.atan2(y, x) / eighthOfTurn) * eighthOfTurn
  }
  if (x > 0 && Math.abs(y / x) < TINY) return y / x
  const places = PLACES - Math.max(Double.split(x)[1], Double.split(y)[1])
  const angle = rounded(angleOf(fixed(Math.abs(y), places), fixed(x, places)))
  return y < 0 ? -angle : angle
}

export const atan = (x: number): number => atan2(x, 1)
