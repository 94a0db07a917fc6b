/**
 * A pseudo-random number generator whose 32-bit state is passed in and returned. The state is part
 * of the node's state, so the same events always lead to the same result.
 */

/** Returns the next state and the next number of the Mulberry32 generator, whose period is 2^32. */
export const next = (word: number): readonly [word: number, value: number] => {
  const advanced = (word + 0x6d2b79f5) >>> 0
  let mixed = Math.imul(advanced ^ (advanced >>> 15), advanced | 1)
  mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
  return [advanced, (mixed ^ (mixed >>> 14)) >>> 0]
}

/**
 * FNV-1a hash of the name, mixed with the seed, so that the nodes of one cluster get different
 * random numbers.
 */
export const seed = (clusterSeed: number, name: string): number => {
  let hash = (0x811c9dc5 ^ clusterSeed) >>> 0
  for (let i = 0; i < name.length; i++) {
    hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193) >>> 0
  }
  return next(hash)[1]
}
