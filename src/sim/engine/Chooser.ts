/**
 * The only source of randomness in a run. Every random choice, such as which fiber runs next, how
 * long a message takes or which data survives a crash, is a number from a chooser. The decision log
 * (DecisionLog.ts) records it. A run with the same log repeats itself. An edited log still works,
 * because numbers out of range wrap around and missing ones are 0.
 *
 * 0 always stands for the simplest choice: the first candidate, no fault, the shortest delay. So a
 * log of zeros gives the simplest run of a scenario, and the search for a smaller run that still
 * fails (report/Shrink.ts) replaces numbers by zeros.
 */
import * as Random from "../../raft/Random.ts"
import type { DecisionLog, Stream } from "./DecisionLog.ts"
import * as Decisions from "./DecisionLog.ts"

/**
 * Makes the choices. `keys` has one number for each candidate, which identifies the candidate's
 * fiber or node. So a strategy can prefer the same fiber or node in several choices.
 */
export interface Strategy {
  readonly choose: (stream: Stream, arity: number, keys?: ReadonlyArray<number>) => number
}

/** Always chooses the first candidate: no fault, no delay, first come, first served. */
export const fifo: Strategy = { choose: () => 0 }

/** Makes every choice with equal probabilities, from `seed`. */
export const random = (seed: number): Strategy => {
  let word = seed >>> 0
  return {
    choose: (_, arity) => {
      const [next, value] = Random.next(word)
      word = next
      return value % arity
    }
  }
}

/**
 * Probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010). Every candidate has a random
 * priority, and the one with the highest priority runs. At `depth - 1` random steps the running
 * candidate gets the lowest priority. Assume that a bug shows only if `depth` steps happen in a
 * certain order. With `n` candidates and `steps` steps, a run finds the bug with a probability of
 * at least `1 / (n * steps^(depth - 1))`. If `choose` gets no `keys` to identify the candidates, it
 * chooses at random.
 */
export const pct = (seed: number, depth: number, steps: number): Strategy => {
  const rng = random(seed)
  const priorities = new Map<number, number>()
  const changes = new Set<number>()
  for (let i = 1; i < depth; i++) changes.add(rng.choose("fiber", steps))
  let step = 0
  let lowest = 0
  const priorityOf = (key: number): number =>
    priorities.getOrInsertComputed(key, () => rng.choose("fiber", 0x7fff_ffff))
  return {
    choose: (stream, arity, keys) => {
      if (keys === undefined) return rng.choose(stream, arity)
      let best = 0
      for (let at = 1; at < keys.length; at++) {
        if (priorityOf(keys[at]!) > priorityOf(keys[best]!)) best = at
      }
      if (changes.has(step++)) priorities.set(keys[best]!, --lowest)
      return best
    }
  }
}

/**
 * Repeats the choices of a log, with a separate queue for each stream, that is, for each kind of
 * choice. When a queue is empty, the choice is 0.
 */
export const replay = (log: DecisionLog): Strategy => {
  const queues = new Map<Stream, { readonly picks: ReadonlyArray<number>; at: number }>()
  for (const stream of Decisions.streams) {
    queues.set(stream, { picks: Decisions.picksOf(log, stream), at: 0 })
  }
  return {
    choose: (stream, arity) => {
      const queue = queues.get(stream)!
      return (queue.picks[queue.at++] ?? 0) % arity
    }
  }
}

/** Makes all choices of a run with a strategy, and records them in `log` for replays. */
export class Chooser {
  readonly log: DecisionLog = Decisions.make()
  readonly #strategy: Strategy

  constructor(strategy: Strategy) {
    this.#strategy = strategy
  }

  /** Returns a whole number from 0 to `arity - 1`. If `arity` is 1, no choice is recorded. */
  pick(stream: Stream, arity: number, keys?: ReadonlyArray<number>): number {
    if (arity <= 1) return 0
    const index = this.#strategy.choose(stream, arity, keys)
    Decisions.add(this.log, stream, index)
    return index
  }

  chance(stream: Stream, perMille: number): boolean {
    return perMille > 0 && this.pick(stream, 1_000) >= 1_000 - perMille
  }

  /** Returns a whole number from `least` to `most`, inclusive. */
  between(stream: Stream, least: number, most: number): number {
    return least + this.pick(stream, most - least + 1)
  }

  /**
   * Returns `least` plus an exponentially distributed whole number. That number averages about
   * `mean`, and is at most about 5.5 × `mean`.
   */
  delay(stream: Stream, least: number, mean: number): number {
    if (mean <= 0) return least
    const index = this.pick(stream, EXPONENTIAL.length)
    return least + Math.floor(mean * EXPONENTIAL[index]! / EXPONENTIAL_UNIT)
  }
}

const EXPONENTIAL_UNIT = 1_000

/**
 * 256 quantiles of the exponential distribution with the mean `EXPONENTIAL_UNIT`, in ascending
 * order. They are computed as sums of their differences and not by `Math.log`, whose last bit may
 * differ between versions of the JavaScript engine.
 */
const EXPONENTIAL: ReadonlyArray<number> = (() => {
  const quantiles: Array<number> = [0]
  // The quantile of (i+1)/n exceeds that of i/n by about 1 / (n - i - 1/2), where n is 256.
  for (let i = 0, sum = 0; i < 255; i++) {
    sum += EXPONENTIAL_UNIT * 1_000 / (256 - i - 0.5)
    quantiles.push(Math.floor(sum / 1_000))
  }
  return quantiles
})()
