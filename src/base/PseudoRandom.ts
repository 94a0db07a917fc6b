/**
 * Deterministic pseudo-random numbers: a seed always gives the same sequence, so replicas that
 * apply the same command draw the same numbers.
 */

/** Returns an integer from 0 to `arity - 1`. */
export type Draw = (arity: number) => number

/**
 * The difference between two successive states: 2^32 divided by the golden ratio. It is odd, so
 * `word` takes every 32-bit value before it repeats.
 */
const STEP = 0x9e3779b9

export const from = (first: number): Draw => {
  let word = first
  return (arity) => {
    word = (word + STEP) >>> 0
    return mix(word) % arity
  }
}

/** The finalizer of MurmurHash3. */
export const mix = (word: number): number => {
  let mixed = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return (mixed ^ (mixed >>> 16)) >>> 0
}
