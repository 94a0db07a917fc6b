/**
 * Redis's glob patterns (`stringmatchlen`): * matches any bytes, ? one byte, and [...] one byte of
 * a set; \ escapes the next byte. Patterns and texts are Latin-1 strings: one character per byte.
 */
import * as Latin1 from "./Latin1.ts"

/**
 * Maximum number of comparisons before a text counts as not matched. Without this limit, a long
 * pattern such as `*aaa...b` could take minutes for one long key, because the part after the star
 * may be compared at each position of the key.
 */
export const STEPS_LIMIT = 100_000

/** Maximum length of a pattern. A longer one matches nothing. */
export const LIMIT_BYTES = 64 * 1024

/** An element of a pattern: the code of a byte, `ANY`, `STAR`, or a set of bytes as a bitmap. */
type Token = number | Uint32Array
const ANY = -1
const STAR = -2

/** Any other pattern is plain: each of its characters is one token. */
const NEEDS_PARSING = /[[\\]|\*\*/

const plainTokenAt = (source: string, at: number): Token | undefined => {
  if (at === source.length) return undefined
  const code = source.charCodeAt(at)
  return code === 0x2a ? STAR : code === 0x3f ? ANY : code
}

const SET_WORDS = 256 / 32

/** Selects texts, and reports how much work that took. */
export interface Matcher {
  readonly isMatch: (text: string) => boolean
  /** Number of comparisons made by the last call of `isMatch`. */
  readonly steps: number
}

export class Pattern implements Matcher {
  steps = 0
  readonly #source: string
  /** Undefined for a plain pattern. */
  readonly #tokens: ReadonlyArray<Token> | undefined

  constructor(source: string, isPlain = !NEEDS_PARSING.test(source)) {
    this.#source = source
    this.#tokens = isPlain ? undefined : tokensOf(source)
  }

  /** Whether the pattern matches all of `text`. */
  isMatch(text: string): boolean {
    this.steps = 0
    // As in Redis, only the patterns "" and "*" match an empty text. "**" does not, because Redis
    // treats a single "*" as a special case.
    if (text === "") return this.#source === "" || this.#source === "*"
    const tokens = this.#tokens
    let at = 0
    let next = 0
    let starNext = -1
    let starAt = 0
    while (this.steps++ < STEPS_LIMIT) {
      const token = tokens === undefined ? plainTokenAt(this.#source, next) : tokens[next]
      if (token === undefined && at === text.length) return true
      if (token === STAR) {
        starNext = ++next
        starAt = at
      } else if (token !== undefined && at < text.length && fits(token, text.charCodeAt(at))) {
        next++
        at++
      } else if (starNext >= 0 && starAt < text.length) {
        // Let the last star match one more character.
        next = starNext
        at = ++starAt
      } else {
        return false
      }
    }
    return false
  }

  /**
   * Whether the pattern of a subscriber (PSUBSCRIBE) matches a channel. As in Redis, "*" does not
   * match a channel with an empty name, although it matches an empty key in KEYS.
   */
  isChannelMatch(channel: string): boolean {
    return this.isMatch(channel) && (channel !== "" || this.#source === "")
  }
}

/** Matches the texts that both match. */
export const both = (one: Matcher, other: Matcher | undefined): Matcher => {
  if (other === undefined) return one
  const matcher = {
    steps: 0,
    isMatch: (text: string): boolean => {
      const isFirst = one.isMatch(text)
      const isMatch = isFirst && other.isMatch(text)
      matcher.steps = one.steps + (isFirst ? other.steps : 0)
      return isMatch
    }
  }
  return matcher
}

export const fromWord = (word: Uint8Array): Pattern =>
  new Pattern(word.length > LIMIT_BYTES ? NOTHING : Latin1.decode(word, 0, word.length))

/**
 * Maximum number of parsed patterns in the cache, each of at most `KEPT_BYTES`. Parsed patterns are
 * cached because the patterns of subscribers are compared with the channel of every message.
 */
const KEPT_LIMIT = 10_000
const KEPT_BYTES = 256

/**
 * Number of misses for each pattern that a full cache replaces. Patterns are used in a cycle, so
 * replacing one at each miss would drop every pattern before its next use.
 */
const MISSES_PER_REPLACEMENT = 64

/** A set such as `[a-z]` takes about as much memory as a whole pattern, so it counts as one. */
const countOf = (source: string): number => source.split("[").length

let keptCount = 0
let misses = 0
const kept = new Map<string, Pattern>()

const keep = (source: string, pattern: Pattern): void => {
  if (keptCount < KEPT_LIMIT) {
    kept.set(source, pattern)
    keptCount += countOf(source)
  } else if (++misses % MISSES_PER_REPLACEMENT === 0) {
    const [oldest] = kept.keys()
    kept.delete(oldest!)
    keptCount -= countOf(oldest!)
  }
}

/** The parsed pattern, from the cache if possible. */
export const parsed = (source: string): Pattern => {
  if (!NEEDS_PARSING.test(source)) return new Pattern(source, true)
  let pattern = kept.get(source)
  if (pattern === undefined) {
    pattern = new Pattern(source)
    if (source.length <= KEPT_BYTES) keep(source, pattern)
  }
  return pattern
}

export const isMatch = (source: string, text: string): boolean => parsed(source).isMatch(text)

export const isChannelMatch = (source: string, channel: string): boolean =>
  parsed(source).isChannelMatch(channel)

/** A pattern that matches nothing: an empty set of bytes. */
const NOTHING = "[]"

const fits = (token: Token, code: number): boolean =>
  typeof token === "number"
    ? token === code || token === ANY
    : (token[code >>> 5]! >>> (code & 31) & 1) === 1

const tokensOf = (source: string): ReadonlyArray<Token> => {
  const tokens: Array<Token> = []
  for (let at = 0; at < source.length;) {
    const character = source[at++]
    if (character === "*") {
      if (tokens.at(-1) !== STAR) tokens.push(STAR)
    } else if (character === "?") tokens.push(ANY)
    else if (character === "[") {
      const set = new Uint32Array(SET_WORDS)
      at = readSet(source, at, set)
      tokens.push(set)
    } else {
      if (character === "\\" && at < source.length) at++
      tokens.push(source.charCodeAt(at - 1))
    }
  }
  return tokens
}

/**
 * Parses a set, such as [a-z], into the bitmap `set`. `from` is the position after the "[". Returns
 * the position after the "]". As in Redis, a set without a "]" extends to the end of the pattern.
 */
const readSet = (source: string, from: number, set: Uint32Array): number => {
  const isNegated = source[from] === "^"
  let at = isNegated ? from + 1 : from
  for (; at < source.length && source[at] !== "]"; at++) {
    const isEscaped = source[at] === "\\" && at + 1 < source.length
    if (isEscaped) at++
    const one = source.charCodeAt(at)
    const isRange = !isEscaped && source[at + 1] === "-" && at + 2 < source.length
    const other = isRange ? source.charCodeAt(at += 2) : one
    for (let code = Math.min(one, other); code <= Math.max(one, other); code++) {
      set[code >>> 5]! |= 1 << (code & 31)
    }
  }
  if (isNegated) { for (let word = 0; word < SET_WORDS; word++) set[word] = ~set[word]! }
  return Math.min(at + 1, source.length)
}
