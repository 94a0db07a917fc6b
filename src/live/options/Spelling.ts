/** Compares what a user has written with the names and values that exist. */

const normalized = (text: string): string => text.toLowerCase().replace(/[\s_-]/g, "")

/** The word that differs from `text` at most in letter case, spaces, "_" and "-". */
export const match = <A extends string>(text: string, words: ReadonlyArray<A>): A | undefined =>
  words.find((word) => normalized(word) === normalized(text))

/**
 * The word that was most probably meant. A word that contains the text, or is contained in it,
 * comes first: `maxMemory` means `maxMemoryBytes`, and `dataFolder` means `data`.
 */
export const nearest = <A extends string>(text: string, words: ReadonlyArray<A>): A => {
  const given = normalized(text).slice(0, COMPARED_CHARACTERS)
  const costOf = (word: string): number => {
    const [short = "", long = ""] = [given, word].sort((a, b) => a.length - b.length)
    const isPart = short.length >= PART_CHARACTERS_MIN && long.includes(short)
    return editDistance(given, word) / long.length - (isPart ? 1 : 0)
  }
  const costs = words.map((word) => costOf(normalized(word)))
  return words[costs.indexOf(Math.min(...costs))]!
}

/** Bounds the work for a long text. No name is as long. */
const COMPARED_CHARACTERS = 64

/** Shorter words, such as `id`, are a part of many others by chance. */
const PART_CHARACTERS_MIN = 4

/** The Levenshtein distance: how many characters must be inserted, removed or replaced. */
const editDistance = (from: string, to: string): number => {
  let above = Array.from({ length: to.length + 1 }, (_, at) => at)
  for (let row = 0; row < from.length; row++) {
    const costs = [row + 1]
    for (let at = 0; at < to.length; at++) {
      const replaced = above[at]! + (from[row] === to[at] ? 0 : 1)
      costs.push(Math.min(replaced, above[at + 1]! + 1, costs[at]! + 1))
    }
    above = costs
  }
  return above[to.length]!
}
