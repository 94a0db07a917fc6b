/** Effect's `Random` with a seed, as a service: `Random.withSeed` only wraps an effect. */
import type { Random } from "effect"
import * as PseudoRandom from "../base/PseudoRandom.ts"

/** `draw` gives the bits, up to 32 at a time. */
export const fromDraw = (draw: PseudoRandom.Draw): Random.Random => {
  const bits53 = (): number => draw(2 ** 21) * 2 ** 32 + draw(2 ** 32)
  return {
    nextDoubleUnsafe: () => bits53() / 2 ** 53,
    nextIntUnsafe: () => bits53() - 2 ** 52
  }
}

/** The state has 32 bits: enough for simulations, and too few for the ids of real nodes. */
export const make = (seed: string): Random.Random =>
  fromDraw(PseudoRandom.from(
    [...seed].reduce((hash, letter) => PseudoRandom.mix(hash + letter.charCodeAt(0)), 1)
  ))
