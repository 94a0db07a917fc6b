/** The three ways in which a request names a range of a sorted set: by ranks, scores or members. */
import * as Double from "../../../../base/bytes/Double.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Levels from "../../../../contract/Levels.ts"
import * as Items from "../../../commands/Items.ts"
import { compareBytes } from "../../../values/Leaf.ts"
import type { SortedSet } from "../SortedSet.ts"
import { itemOf, SCORE_BYTES, scoreIn } from "../SortedSet.ts"
import { numberIn } from "./SortedSetAccess.ts"

export type By = "rank" | "score" | "lex"

/** Finds the range in a set, without visiting its members. */
export type Interval = (set: SortedSet) => Items.Range

/** One end of an interval. Returns the number of members before it. */
type Cut = (set: SortedSet) => number

/** Parses the lower or the upper end of an interval. */
type CutOf = (word: Uint8Array, isUpper: boolean, featureLevel: number) => Cut | undefined

const [OPEN, CLOSED, LOWEST, HIGHEST] = Array.from("([-+", (sign) => sign.charCodeAt(0))

/** Unlike a score, a bound may be empty, begin with spaces or be out of range, as in Redis. */
const cutAtScore: CutOf = (word, isUpper) => {
  const isOpen = word[0] === OPEN
  const text = numberIn(word)
  const { end, value } = Double.scan(text, isOpen ? 1 : 0)
  if (Number.isNaN(value) || (end < text.length && text[end] !== "\0")) return undefined
  const key = itemOf(value)
  if (isOpen !== isUpper) {
    // Count up to the next score. No score consists of ones only.
    for (let at = SCORE_BYTES - 1; key[at]!++ === 0xff;) at--
  }
  return ({ byScore }) => byScore.rankOf(key)
}

/** Like `Tree.search`, but compares only the members. */
const searchMember = ({ byScore, size }: SortedSet, member: Uint8Array): number => {
  let [low, high] = [0, size]
  while (low < high) {
    const middle = (low + high) >>> 1
    const item = byScore.get(middle)
    const order = compareBytes(item, SCORE_BYTES, item.length, member)
    if (order === 0) return middle
    if (order < 0) low = middle + 1
    else high = middle
  }
  return ~low
}

/**
 * Redis defines this only for sets whose scores are all equal, but it works wherever the members
 * are in order. Below `Levels.CORRECTED_REPLIES`, only those with the lowest score are searched.
 */
const cutAtMember: CutOf = (word, isUpper, featureLevel) => {
  const sign = word[0]
  if (sign === LOWEST || sign === HIGHEST) {
    return (word[1] ?? 0) === 0 ? ({ size }) => sign === LOWEST ? 0 : size : undefined
  }
  if (sign !== OPEN && sign !== CLOSED) return undefined
  return (set) => {
    const { byScore, size } = set
    if (size === 0) return 0
    const lowest = scoreIn(byScore.get(0))
    const isOneScore = featureLevel < Levels.CORRECTED_REPLIES ||
      lowest === scoreIn(byScore.get(size - 1))
    const member = word.subarray(1)
    const rank = isOneScore ? byScore.search(itemOf(lowest, member)) : searchMember(set, member)
    return rank < 0 ? ~rank : rank + Number((sign === OPEN) !== isUpper)
  }
}

const BOUNDS = {
  score: [cutAtScore, "ERR min or max is not a float"],
  lex: [cutAtMember, "ERR min or max not valid string range item"]
} as const

/**
 * Parses the two arguments from `at` on, or returns the error to reply. If `isReversed`, ranks
 * count from the highest score, and the upper end comes first.
 */
export const parse = (
  by: By,
  words: Words,
  at: number,
  featureLevel: number,
  isReversed = false
): Interval | string => {
  if (by === "rank") {
    const indexes = Items.indexesAt(words, at)
    if (typeof indexes === "string") return indexes
    return ({ size }) => {
      const { from, to } = Items.rangeOf(indexes, size)
      return isReversed ? { from: size - to, to: size - from } : { from, to }
    }
  }
  const [cutOf, error] = BOUNDS[by]
  const lower = cutOf(words[isReversed ? at + 1 : at]!, false, featureLevel)
  const upper = cutOf(words[isReversed ? at : at + 1]!, true, featureLevel)
  if (lower === undefined || upper === undefined) return error
  return (set) => {
    const from = lower(set)
    return { from, to: Math.max(from, upper(set)) }
  }
}

/**
 * Applies `LIMIT offset count`, from the upper end if `isReversed`. A negative offset leaves
 * nothing, and a negative count all.
 */
export const limited =
  (interval: Interval, offset: number, count: number, isReversed: boolean): Interval => (set) => {
    const { from, to } = interval(set)
    const skipped = offset < 0 ? to - from : Math.min(offset, to - from)
    const taken = Math.min(count < 0 ? Infinity : count, to - from - skipped)
    const first = isReversed ? to - skipped - taken : from + skipped
    return { from: first, to: first + taken }
  }
