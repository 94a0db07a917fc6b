/**
 * The cursor, the options and the reply of SCAN and HSCAN.
 * https://redis.io/docs/latest/commands/scan
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Matcher, Pattern } from "../../base/bytes/Pattern.ts"
import * as Patterns from "../../base/bytes/Pattern.ts"
import { VISIT_BYTES } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { matches } from "../../contract/Words.ts"
import type { Page, Placed } from "../values/HashOrderedMap.ts"
import { PART_LIMIT, PLACES } from "../values/HashOrderedMap.ts"
import type * as CommandCost from "./CommandCost.ts"
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "./DataCommand.ts"

const COUNT = 10

/**
 * Maximum number of names that one request examines, whatever its COUNT, so that it does not block
 * other clients.
 */
export const COUNT_LIMIT = 10_000

/**
 * A page of results ends early once its cost (CommandCost.ts) exceeds this, as it may with long
 * values or a complex pattern.
 */
export const PAGE_BYTES = 1024 * 1024

export interface Options {
  readonly count: number
  readonly pattern: Pattern | undefined
  readonly type: Uint8Array | undefined
  /** False after NOVALUES. */
  readonly withValues: boolean
}

/**
 * The options in the arguments from `at` on, or the error to reply. Of the options TYPE and
 * NOVALUES, only `extra` is allowed.
 */
export const options = (
  words: Words,
  at: number,
  extra?: "type" | "novalues"
): Options | string => {
  let count = COUNT
  let pattern: Pattern | undefined
  let wanted: Uint8Array | undefined
  let withValues = true
  for (let next = at; next < words.length; next++) {
    const name = words[next]!
    if (extra === "novalues" && matches(name, extra)) {
      withValues = false
      continue
    }
    const value = words[++next]
    if (value === undefined) return SYNTAX_ERROR
    if (matches(name, "count")) {
      const number = Integer.parse(value)
      if (number === undefined) return NOT_AN_INTEGER
      if (number < 1) return SYNTAX_ERROR
      count = Math.min(COUNT_LIMIT, Number(number))
    } else if (matches(name, "match")) pattern = Patterns.fromWord(value)
    else if (extra === "type" && matches(name, extra)) wanted = value
    else return SYNTAX_ERROR
  }
  return { count, pattern, type: wanted, withValues }
}

/**
 * The cost of examining `count` of `size` names. Includes `PART_LIMIT` more names, because the
 * fields of a large hash are stored in parts (values/HashOrderedMap.ts), and HSCAN sorts a whole
 * part even if it returns only some of its fields.
 */
export const visits = (size: number, count: number): number =>
  Math.min(size, count + PART_LIMIT) * VISIT_BYTES

/** The cost of SCAN. */
export const work: CommandCost.CommandCost = (words, { keys }) => {
  const found = options(words, 2, "type")
  return typeof found === "string" ? 0 : visits(keys.size, found.count)
}

export const INVALID_CURSOR = "ERR invalid cursor"

/**
 * Parses a cursor. A cursor is a hash code (`placeOf` in values/HashOrderedMap.ts): the scan
 * continues at the first name with that code or a higher one. The cursor need not come from an
 * earlier reply, and is capped at the highest code. As in Redis, only the text before the first
 * zero byte counts, and C's `strtoul` must be able to read it.
 */
export const cursorOf = (word: Uint8Array): number | undefined => {
  const end = word.indexOf(0)
  const text = Latin1.decode(word, 0, end < 0 ? word.length : end)
  if (text === "") return 0
  if (!/^[+-]?\d{1,20}$/.test(text)) return undefined
  const value = BigInt(text.replace(/^[+-]/, ""))
  if (value >= 2n ** 64n) return undefined
  return Math.min(Number(text.startsWith("-") ? BigInt.asUintN(64, -value) : value), PLACES - 1)
}

/** The names of a page that match the request, and the cost of finding them. */
export interface Selected<Name, A> extends Page<Name, A> {
  readonly workBytes: number
}

/**
 * Filters the names in `page` by `pattern`. `bytesOf` returns the size of what the reply contains
 * with a name, such as a hash field's value. If `bytesOf` returns undefined, the name is skipped.
 */
export const select = <Name extends string, A>(
  page: Page<Name, A>,
  pattern: Matcher | undefined,
  bytesOf: (held: A) => number | undefined
): Selected<Name, A> => {
  const found: Array<Placed<Name, A>> = []
  let workBytes = 0
  let last = -1
  for (const each of page.found) {
    if (workBytes > PAGE_BYTES && each.place !== last) return { found, next: each.place, workBytes }
    last = each.place
    const bytes = bytesOf(each.held)
    workBytes += VISIT_BYTES
    // Without a comparison, `steps` would be that of an earlier one, which nodes need not share.
    if (bytes === undefined) continue
    const isMatch = pattern?.isMatch(each.name) !== false
    workBytes += pattern?.steps ?? 0
    if (!isMatch) continue
    found.push(each)
    workBytes += each.name.length + bytes
  }
  return { found, next: page.next, workBytes }
}

export const reply = (reply: Reply, next: number, items: ReadonlyArray<string>): void => {
  reply.array(2)
  reply.text(String(next))
  reply.array(items.length)
  for (const item of items) reply.text(item)
}
