/**
 * Random numbers for drawing a scenario, before its run begins. The same seed and purpose always
 * give the same numbers.
 */
import * as Random from "../../raft/Random.ts"

export interface Rng {
  /** Draws a whole number from 0 to `arity - 1`. `arity` must be at least 1. */
  readonly below: (arity: number) => number
  /** Draws a whole number from `least` to `most`, inclusive. */
  readonly between: (least: number, most: number) => number
  readonly chance: (perMille: number) => boolean
  readonly oneOf: <A>(values: readonly [A, ...ReadonlyArray<A>]) => A
  readonly weighted: <A>(
    values: readonly [readonly [A, number], ...ReadonlyArray<readonly [A, number]>]
  ) => A
  /**
   * Draws a number from `mean / 3` to about `11 * mean`. Most results are below `mean`. Despite the
   * name of the parameter, their average is `1.5 * mean`.
   */
  readonly exponential: (mean: number) => number
  readonly shuffle: <A>(values: ReadonlyArray<A>) => ReadonlyArray<A>
}

const HALVINGS_LIMIT = 4

export const make = (seed: number, purpose: string): Rng => {
  let word = Random.seed(seed, purpose)
  const below = (arity: number): number => {
    const [next, value] = Random.next(word)
    word = next
    return value % arity
  }
  const between = (least: number, most: number): number => least + below(most - least + 1)
  return {
    below,
    between,
    chance: (perMille) => below(1_000) < perMille,
    oneOf: (values) => values[below(values.length)]!,
    weighted: (values) => {
      let at = below(values.reduce((sum, [, weight]) => sum + weight, 0))
      for (const [value, weight] of values) {
        if (at < weight) return value
        at -= weight
      }
      return values[0][0]
    },
    exponential: (mean) => {
      // Do not use a logarithm, because its last bit may differ between versions of the JavaScript
      // engine.
      let scale = mean
      for (let i = 0; i < HALVINGS_LIMIT && below(2) === 0; i++) scale *= 2
      return Math.floor(scale / 3) + below(Math.max(1, Math.floor(scale / 3)))
    },
    shuffle: (values) => {
      const rest = [...values]
      const shuffled = []
      while (rest.length > 0) shuffled.push(...rest.splice(below(rest.length), 1))
      return shuffled
    }
  }
}
