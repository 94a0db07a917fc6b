/**
 * Where the keys are among the words of a request, as in the key specifications of Redis and
 * Valkey: at fixed positions, or at positions that the request itself tells.
 */
import * as Latin1 from "../base/bytes/Latin1.ts"
import type { Words } from "./Command.ts"

/** Fixed positions, as in Redis: first, last (counted from the end if negative) and step. */
export type Keys = readonly [first: number, last: number, step: number]

export const NO_KEYS: Keys = [0, 0, 0]

export type MovableKeys =
  /**
   * The word at `index` says how many keys follow it, as in `ZUNION numkeys key [key ...]`. `step`
   * is 2 if each has a value after it. Default 1.
   */
  | { readonly _tag: "Counted"; readonly index: number; readonly step?: number }
  /**
   * The first half of the words after `keyword`, as in `XREAD STREAMS key [key ...] id [id ...]`.
   * The search for the keyword begins at `index`.
   */
  | { readonly _tag: "AfterKeyword"; readonly index: number; readonly keyword: string }
  | InOptions

/** The words from `index` on are options in any order, as in `SORT key [BY p] [STORE key]`. */
export interface InOptions {
  readonly _tag: "InOptions"
  readonly index: number
  /** The number of words after each keyword. Such a word is no keyword, however it is spelt. */
  readonly lengths: ReadonlyMap<string, number>
  /** The keywords before the destination. Of several in one request, the last one counts. */
  readonly destinations: ReadonlyArray<string>
  /** The keywords before a pattern, from which the command makes the names of keys to read. */
  readonly patterns: ReadonlyArray<string>
}

export interface KeyPositions {
  /** Absent or zeros if the command has no keys at fixed positions. */
  readonly keys?: Keys
  /** Further keys, after those at fixed positions. */
  readonly movableKeys?: MovableKeys
}

/** A command that names no keys, such as SCAN or FLUSHALL, may touch all of them. */
export const namesKeys = ({ keys = NO_KEYS, movableKeys }: KeyPositions): boolean =>
  keys[0] !== 0 || movableKeys !== undefined

/** Indexes of the keys among `words`. A malformed request has no movable keys. */
export const indexesOf = (
  { keys = NO_KEYS, movableKeys }: KeyPositions,
  words: Words
): ReadonlyArray<number> => {
  const indexes: Array<number> = []
  addIndexes(indexes, keys, words)
  if (movableKeys !== undefined) addIndexes(indexes, located(movableKeys, words), words)
  return indexes
}

/** A well-formed request for several keys, such as BLMPOP or XREAD, without some of them. */
export const withoutKeys = (
  positions: KeyPositions,
  words: Words,
  isLeftOut: (key: Uint8Array) => boolean
): Words => {
  const { movableKeys } = positions
  const indexes = indexesOf(positions, words)
  const leftOut = new Set(indexes.filter((at) => isLeftOut(words[at]!)))
  // After a keyword, the keys are followed by one more word for each.
  const distance = movableKeys?._tag === "AfterKeyword" ? indexes.length : 0
  const kept = words.filter((_, at) => !leftOut.has(at) && !leftOut.has(at - distance))
  if (movableKeys?._tag === "Counted") {
    kept[movableKeys.index] = Latin1.encode(String(indexes.length - leftOut.size))
  }
  return kept
}

const addIndexes = (indexes: Array<number>, [first, last, step]: Keys, { length }: Words): void => {
  if (first === 0) return
  const end = last < 0 ? length + last : last
  for (let at = first; at <= end && at < length; at += step) indexes.push(at)
}

/** A longer word is neither a keyword nor a number of keys, and need not be decoded. */
const SHORT_WORD_BYTES = 20

const textAt = (words: Words, at: number): string => {
  const word = words[at]
  const isShort = word !== undefined && word.length <= SHORT_WORD_BYTES
  return isShort ? Latin1.decode(word, 0, word.length).toUpperCase() : ""
}

const located = (movable: MovableKeys, words: Words): Keys => {
  const after = (at: number, count: number, step = 1): Keys =>
    at + count * step < words.length ? [at + 1, at + count * step, step] : NO_KEYS
  if (movable._tag === "Counted") {
    const count = textAt(words, movable.index)
    return /^[1-9]\d*$/.test(count) ? after(movable.index, Number(count), movable.step) : NO_KEYS
  }
  if (movable._tag === "InOptions") {
    const at = optionsAmong(movable.destinations, movable, words).at(-1)
    return at === undefined ? NO_KEYS : after(at, 1)
  }
  for (let at = movable.index; at < words.length; at++) {
    if (textAt(words, at) === movable.keyword) return after(at, (words.length - at - 1) >> 1)
  }
  return NO_KEYS
}

/** The indexes of the options that begin with one of `keywords` and have a word after it. */
const optionsAmong = (
  keywords: ReadonlyArray<string>,
  { index, lengths }: InOptions,
  words: Words
): ReadonlyArray<number> => {
  const found: Array<number> = []
  for (let at = index; at < words.length - 1; at++) {
    const keyword = textAt(words, at)
    if (keywords.includes(keyword)) found.push(at)
    at += lengths.get(keyword) ?? 0
  }
  return found
}

const ASTERISK = 0x2a

/** A pattern by which the request reads keys that it does not name, as in `SORT key BY rank:*`. */
export const patternIn = ({ movableKeys }: KeyPositions, words: Words): Uint8Array | undefined =>
  movableKeys?._tag === "InOptions"
    ? optionsAmong(movableKeys.patterns, movableKeys, words)
      .map((at) => words[at + 1]!)
      .find((pattern) => pattern.includes(ASTERISK))
    : undefined

/** Whether a read looks at no other keys than those of `indexesOf`. */
export const namesAllKeys = (positions: KeyPositions, words: Words): boolean =>
  namesKeys(positions) && patternIn(positions, words) === undefined
