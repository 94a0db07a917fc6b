/**
 * Parses Lua's patterns. A pattern has no alternatives and repeats only single bytes, so it is a
 * plain list of items. C finds a mistake only when a match reaches it, so a mistake is an item,
 * too.
 */
import { libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import { terminated } from "./C.ts"

/** The longest pattern. It also limits how deep a match can backtrack. */
export const PATTERN_LIMIT_BYTES = 64 * 1024

/** C's `LUA_MAXCAPTURES`. */
const CAPTURES_LIMIT = 32

/** The work of parsing one byte. Its item is garbage after the search. */
const PARSING_WORK = 16 * INSTRUCTION_WORK

/** An estimate of the memory of an item, for a caller that keeps it while the script goes on. */
export const ITEM_BYTES = 96

/** One bit for each of the 256 bytes. */
export type ByteSet = ReadonlyArray<number>

export const has = (set: ByteSet, byte: number): boolean => (set[byte >> 5]! >> byte & 1) === 1

export type Item =
  /** As many bytes of a set as possible (`*`, `+`, `?` and a single one), or as few (`-`). */
  | { readonly kind: "most"; readonly set: ByteSet; readonly min: number; readonly max: number }
  | { readonly kind: "fewest" | "frontier"; readonly set: ByteSet }
  | { readonly kind: "balanced"; readonly open: number; readonly close: number }
  | { readonly kind: "same"; readonly capture: Capture }
  | { readonly kind: "end" }
  | { readonly kind: "mistake"; readonly message: string }

/** The indexes of the first item of a capture and of the item after it. */
export interface Capture {
  readonly from: number
  to: number | undefined
  readonly isPosition: boolean
}

export interface Pattern {
  readonly isAnchored: boolean
  readonly items: ReadonlyArray<Item>
  readonly captures: ReadonlyArray<Capture>
}

const NO_BYTES: ByteSet = [0, 0, 0, 0, 0, 0, 0, 0]

const range = (first: number, last: number): ByteSet =>
  NO_BYTES.map((_, word) => {
    const from = Math.max(first - 32 * word, 0)
    const to = Math.min(last - 32 * word, 31)
    return from > to ? 0 : (-1 << from) & (-1 >>> (31 - to))
  })

const union = (one: ByteSet, other: ByteSet): ByteSet => one.map((bits, at) => bits | other[at]!)

const complement = (set: ByteSet): ByteSet => set.map((bits) => ~bits)

const ALL_BYTES = complement(NO_BYTES)

const SINGLES = Array.from({ length: 256 }, (_, byte) => range(byte, byte))

/** The classes of the locale "C". Each pair of characters is a range. */
const CLASSES = new Map(
  Object.entries({
    a: "AZaz",
    c: "\0\x1f\x7f\x7f",
    d: "09",
    l: "az",
    p: "!/:@[`{~",
    s: "\t\r  ",
    u: "AZ",
    w: "09AZaz",
    x: "09AFaf",
    z: "\0\0"
  }).flatMap(([letter, ranges]) => {
    let set = NO_BYTES
    for (let at = 0; at < ranges.length; at += 2) {
      set = union(set, range(ranges.charCodeAt(at), ranges.charCodeAt(at + 1)))
    }
    return [[letter, set], [letter.toUpperCase(), complement(set)]] as const
  })
)

const single = (character: string): ByteSet => SINGLES[character.charCodeAt(0)]!

const escaped = (character: string): ByteSet => CLASSES.get(character) ?? single(character)

const mistake = (message: string): Item => ({ kind: "mistake", message })

class Parser {
  readonly items: Array<Item> = []
  readonly captures: Array<Capture> = []
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
    while (this.#at < text.length && this.items.at(-1)?.kind !== "mistake") {
      const item = this.#item()
      if (item !== undefined) this.items.push(item)
    }
  }

  #skips(expected: string): boolean {
    const isThere = this.#text.startsWith(expected, this.#at)
    if (isThere) this.#at += expected.length
    return isThere
  }

  /** A parenthesis is no item. */
  #item(): Item | undefined {
    if (this.#skips("(")) {
      if (this.captures.length === CAPTURES_LIMIT) return mistake("too many captures")
      const from = this.items.length
      const isPosition = this.#skips(")")
      this.captures.push({ from, to: isPosition ? from : undefined, isPosition })
      return undefined
    }
    if (this.#skips(")")) {
      const open = this.captures.findLast(({ to }) => to === undefined)
      if (open === undefined) return mistake("invalid pattern capture")
      open.to = this.items.length
      return undefined
    }
    if (this.#at === this.#text.length - 1 && this.#skips("$")) return { kind: "end" }
    if (this.#skips("%")) return this.#afterEscape()
    if (this.#skips("[")) return this.#withSet((set) => this.#repeated(set))
    return this.#repeated(this.#skips(".") ? ALL_BYTES : single(this.#text[this.#at++]!))
  }

  #afterEscape(): Item {
    const text = this.#text
    const character = text[this.#at++]
    if (character === undefined) return mistake("malformed pattern (ends with '%')")
    if (character === "b") {
      const open = text.charCodeAt(this.#at++)
      const close = text.charCodeAt(this.#at++)
      return Number.isNaN(close) ? mistake("unbalanced pattern") : { kind: "balanced", open, close }
    }
    if (character === "f") {
      if (!this.#skips("[")) return mistake("missing '[' after '%f' in pattern")
      return this.#withSet((set) => ({ kind: "frontier", set }))
    }
    if (character < "0" || character > "9") return this.#repeated(escaped(character))
    const capture = this.captures[Number(character) - 1]
    return capture?.to === undefined ? mistake("invalid capture index") : { kind: "same", capture }
  }

  /** Reads a set after its `[`. Its first character may be `]`. */
  #withSet(itemOf: (set: ByteSet) => Item): Item {
    const text = this.#text
    const isComplement = this.#skips("^")
    let end = this.#at
    do {
      if (end >= text.length) return mistake("malformed pattern (missing ']')")
      end += text[end] === "%" ? 2 : 1
    } while (text[end] !== "]")
    let set = NO_BYTES
    for (let at = this.#at; at < end; at++) {
      if (text[at] === "%") set = union(set, escaped(text[++at]!))
      else if (text[at + 1] !== "-" || at + 2 >= end) set = union(set, single(text[at]!))
      else set = union(set, range(text.charCodeAt(at), text.charCodeAt(at += 2)))
    }
    this.#at = end + 1
    return itemOf(isComplement ? complement(set) : set)
  }

  #repeated(set: ByteSet): Item {
    if (this.#skips("-")) return { kind: "fewest", set }
    if (this.#skips("*")) return { kind: "most", set, min: 0, max: Infinity }
    if (this.#skips("+")) return { kind: "most", set, min: 1, max: Infinity }
    return { kind: "most", set, min: this.#skips("?") ? 0 : 1, max: 1 }
  }
}

/** For `gmatch`, which does not allow an anchor, `^` is an ordinary character. */
export const parse = (text: string, meter: Meter, allowsAnchor = true): Pattern => {
  if (text.length > PATTERN_LIMIT_BYTES) {
    throw libraryError(`pattern too complex (longer than ${PATTERN_LIMIT_BYTES} bytes)`)
  }
  meter.charge((text.length + 1) * PARSING_WORK)
  const isAnchored = allowsAnchor && text.startsWith("^")
  const { captures, items } = new Parser(terminated(isAnchored ? text.slice(1) : text))
  return { isAnchored, items, captures }
}
