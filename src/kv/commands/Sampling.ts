/**
 * The count of HRANDFIELD, SRANDMEMBER and ZRANDMEMBER, and the choice of random positions. With a
 * negative count a position may be drawn several times, otherwise at most once.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as PseudoRandom from "../../base/PseudoRandom.ts"
import type { Words } from "../../contract/Command.ts"
import { matches } from "../../contract/Words.ts"
import { SYNTAX_ERROR } from "./DataCommand.ts"
import { signedCountOf } from "./Items.ts"

export const OUT_OF_RANGE = "ERR value is out of range"

/** Maximum number of items that a negative count may ask for. Redis has no such limit. */
export const DRAWS_LIMIT = 1_000_000

export interface Request {
  /** 1 if the request has no count. */
  readonly count: number
  readonly withValues: boolean
}

/** Parses `key [count [option]]`, or returns the error to reply. `option` is in lower case. */
export const requestOf = (words: Words, option: string): Request | string => {
  const count = words.length === 2 ? 1 : signedCountOf(words[2]!)
  if (typeof count === "string") return count
  const withValues = words.length === 4 && matches(words[3]!, option)
  if (words.length > 4 || (words.length === 4 && !withValues)) return SYNTAX_ERROR
  // The length of the reply must fit into 64 bits.
  const exact = withValues ? Integer.parse(words[2]!)! : 0
  return exact <= -(2n ** 62n) || exact >= 2n ** 62n ? OUT_OF_RANGE : { count, withValues }
}

/** Yields random positions below `size`. A positive `count` is at most `size`. */
export function* positions(size: number, count: number, draw: number): Generator<number> {
  const next = PseudoRandom.from(draw)
  for (let drawn = 0; drawn < -count; drawn++) yield next(size)
  // Algorithm F2 of Bentley and Floyd, 1987.
  const drawn = new Positions(size, count)
  for (let last = size - count; last < size; last++) {
    const position = next(last + 1)
    yield drawn.add(drawn.has(position) ? last : position)
  }
}

/** A `Set` is used for fewer than this fraction of the positions, and otherwise a byte for each. */
const SPARSE = 1 / 64

/**
 * A set of `count` positions below `size`, which takes time and memory in proportion to `count`.
 */
class Positions {
  readonly #few = new Set<number>()
  readonly #many: Uint8Array | undefined

  constructor(size: number, count: number) {
    this.#many = count < SPARSE * size ? undefined : new Uint8Array(size)
  }

  has(position: number): boolean {
    return this.#many === undefined ? this.#few.has(position) : this.#many[position] === 1
  }

  add(position: number): number {
    if (this.#many === undefined) this.#few.add(position)
    else this.#many[position] = 1
    return position
  }
}
