/** Effect's `Random` with a seed. `Random.withSeed` takes an effect, and a layer needs the service. */
import type { Random } from "effect"
import * as Words from "../raft/Random.js"

/** `word` returns 32 random bits. */
export const fromWords = (word: () => number): Random.Random => {
  const bits53 = (): number => (word() >>> 11) * 2 ** 32 + word()
  return {
    nextDoubleUnsafe: () => bits53() / 2 ** 53,
    nextIntUnsafe: () => bits53() - 2 ** 52
  }
}

/** The state has 32 bits: enough for simulations, and too few for the ids of real nodes. */
export const make = (seed: string): Random.Random => {
  let state = Words.seed(0, seed)
  return fromWords(() => {
    const [next, word] = Words.next(state)
    state = next
    return word
  })
}
