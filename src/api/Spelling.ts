/** Compares what a user has written with the names and values that exist. */

const normalized = (text: string): string => text.toLowerCase().replace(/[\s_-]/g, "")

/** The word that differs from `text` at most in letter case, spaces, "_" and "-". */
export const match = <A extends string>(text: string, words: ReadonlyArray<A>): A | undefined =>
  words.find((word) => normalized(word) === normalized(text))

/**
 * The word that was most probably meant, if any is near. A word that contains the text, or is
 * contained in it, comes first: `maxMemory` means `maxMemoryBytes`, and `dataFolder` means `data`.
 */
export const nearest = <A extends string>(text: string, words: ReadonlyArray<A>): A | undefined => {
  const given = text.slice(0, COMPARED_CHARACTERS)
  const costOf = (word: string): number => {
    const [from, to] = [normalized(given), normalized(word)]
    const length = Math.max(from.length, to.length)
    const edits = editDistance(from, to)
    if (isPart(from, word) || isPart(to, given)) return edits / length - 1
    return edits <= Math.max(1, length / CHARACTERS_PER_EDIT) ? edits / length : Infinity
  }
  const costs = words.map(costOf)
  const lowest = Math.min(...costs)
  return lowest === Infinity ? undefined : words[costs.indexOf(lowest)]
}

/** What follows a sentence without its full stop: a question for the nearest word, or nothing. */
export const hint = (
  text: string,
  words: ReadonlyArray<string>,
  show: (word: string) => string = (word) => `"${word}"`
): string => {
  const meant = nearest(text, words)
  return meant === undefined ? "" : `. Did you mean ${show(meant)}?`
}

/** Only whole words of `name` count: `data` is no part of `database`. */
const isPart = (part: string, name: string): boolean => {
  const words = name.split(/[\s_-]|(?<=[a-z])(?=[A-Z])/).map(normalized)
  return part.length >= PART_CHARACTERS_MIN &&
    words.some((_, first) =>
      words.some((_, last) => words.slice(first, last + 1).join("") === part)
    )
}

/** Minimum number of characters per edit in a typo. A text with more edits is another word. */
const CHARACTERS_PER_EDIT = 4

/** Bounds the work for a long text. No name is as long. */
const COMPARED_CHARACTERS = 64

/** Shorter words, such as `id`, are a part of many others by chance. */
const PART_CHARACTERS_MIN = 4

/** How many characters must be inserted, removed, replaced, or swapped with the next. */
const editDistance = (from: string, to: string): number => {
  let twoAbove: Array<number> = []
  let above = Array.from({ length: to.length + 1 }, (_, at) => at)
  for (let row = 0; row < from.length; row++) {
    const costs = [row + 1]
    for (let at = 0; at < to.length; at++) {
      const replaced = above[at]! + (from[row] === to[at] ? 0 : 1)
      const isSwap = row > 0 && at > 0 && from[row] === to[at - 1] && from[row - 1] === to[at]
      const swapped = isSwap ? twoAbove[at - 1]! + 1 : Infinity
      costs.push(Math.min(replaced, swapped, above[at + 1]! + 1, costs[at]! + 1))
    }
    twoAbove = above
    above = costs
  }
  return above[to.length]!
}
