/**
 * The sine, cosine and arcsine for geo commands, which need them for each member that they visit.
 * Like those of Elementary.ts they are the same in every engine and rounded correctly, but they are
 * much faster: they compute with pairs of numbers whose sum has twice the precision (Dekker, 1971).
 */
import * as Elementary from "./Elementary.ts"

/** Splits a number into two halves whose products are exact. */
const SPLITTER = 0x800_0001

/** The rounding error of `one * other`. */
const productError = (one: number, other: number): number => {
  const oneHigh = SPLITTER * one - (SPLITTER * one - one)
  const otherHigh = SPLITTER * other - (SPLITTER * other - other)
  const oneLow = one - oneHigh
  const otherLow = other - otherHigh
  return oneHigh * otherHigh - one * other + oneHigh * otherLow + oneLow * otherHigh +
    oneLow * otherLow
}

/** The rounding error of `one + other`. */
const sumError = (one: number, other: number): number => {
  const added = one + other - one
  return one - (one + other - added) + (other - added)
}

/**
 * Largest arguments for the series of sine and cosine. Each limit is just before a zero of its
 * function, where the terms cancel too many digits.
 */
const SINE_LIMIT = 3.14
const COSINE_LIMIT = 1.57

/** A series ends before the first term that is smaller. */
const NEGLIGIBLE = 1e-28

/** Enough for `SINE_LIMIT`. */
const FACTORIALS = 48

/** 1 / n! is the sum of `HIGH[n]` and `LOW[n]`. */
const HIGH = new Float64Array(FACTORIALS).fill(1)
const LOW = new Float64Array(FACTORIALS)
for (let n = 2; n < FACTORIALS; n++) {
  const high = HIGH[n] = HIGH[n - 1]! / n
  LOW[n] = (HIGH[n - 1]! - high * n - productError(high, n) + LOW[n - 1]!) / n
}

/**
 * Taylor's series of the cosine if `first` is 0, and of the sine if it is 1. `less` is subtracted
 * before the sum is rounded.
 */
const series = (x: number, first: 0 | 1, less: number): number => {
  const factor = -x * x
  const factorLow = productError(-x, x)
  let last: number = first
  for (let power = -factor; power * HIGH[last + 2]! > NEGLIGIBLE; power *= -factor) last += 2
  let high = HIGH[last]!
  let low = LOW[last]!
  for (let n = last - 2; n >= first; n -= 2) {
    const product = high * factor
    low = low * factor + high * factorLow + productError(high, factor) +
      sumError(product, HIGH[n]!) + LOW[n]!
    high = product + HIGH[n]!
  }
  const scale = first === 0 ? 1 : x
  return high * scale - less + (productError(high, scale) + low * scale)
}

export const sin = (x: number): number =>
  Math.abs(x) <= SINE_LIMIT ? series(x, 1, 0) : Elementary.sin(x)

export const cos = (x: number): number =>
  Math.abs(x) <= COSINE_LIMIT ? series(x, 0, 0) : Elementary.cos(x)

/** Newton's method needs about half as many steps just below 1, where it is slowest. */
const STEPS_LIMIT = 64

/** For `x` from 0 on. An `x` that rounding has made greater than 1 counts as 1. */
export const asin = (x: number): number => {
  if (x >= 1) return Math.PI / 2
  let angle = x
  for (let steps = 0; steps < STEPS_LIMIT; steps++) {
    const excess = series(angle, 1, x)
    const next = angle - excess / Math.sqrt((1 - x - excess) * (1 + x + excess))
    if (next === angle) break
    angle = next
  }
  return angle
}
