/**
 * Parts of the commands on types that are made of trees (values/TreeType.ts): finding the value of
 * a key, ranges of indexes, and replies with many items.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import type { Steps } from "../../base/Steps.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import { tooLong } from "../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../contract/Words.ts"
import type { Database } from "../store/Database.ts"
import type { Tree } from "../values/Tree.ts"
import { workOf } from "../values/TreeType.ts"
import type { Collection, CollectionType } from "../values/Value.ts"
import type { Context, Run } from "./DataCommand.ts"
import { access, collectionIn, lookUp, NOT_AN_INTEGER, SYNTAX_ERROR } from "./DataCommand.ts"

/**
 * `value` is undefined if the key does not exist. It must be modified only by `Database.change`.
 */
type RunOn<A> = (value: A | undefined, words: Words, context: Context) => Steps | void

const onFirstKey =
  (find: typeof lookUp) =>
  <A extends Collection>(type: CollectionType<A>, run: RunOn<A>): Run =>
  (words, context) => {
    const value = collectionIn(context, type, find(context, keyAt(words, 1)))
    return typeof value === "string" ? context.reply.error(value) : run(value, words, context)
  }

/** Wraps a command that reads its first key. If that holds another type, the reply is an error. */
export const reading = onFirstKey(lookUp)

/** Like `reading`, for a write, which counts no hit or miss. */
export const writing = onFirstKey(access)

/** The key's value, for computing a cost; undefined if the key holds none of this type. */
export const peek = <A extends Collection>(
  store: Database,
  type: CollectionType<A>,
  key: Key
): A | undefined => {
  const record = store.find(key)
  return record?.type.code === type.code ? record.value as A : undefined
}

/** Parses a count that is not negative, or returns `error`. */
export const countOf = (
  word: Uint8Array,
  error = "ERR value is out of range, must be positive"
): number | string => {
  const count = Integer.parse(word)
  return count === undefined || count < 0 ? error : Number(count)
}

const COUNT_LIMIT = 2n ** 63n - 1n

/** Parses a count whose opposite fits into 64 bits, too, or returns the error to reply. */
export const signedCountOf = (word: Uint8Array): number | string => {
  const count = Integer.parse(word)
  if (count === undefined) return NOT_AN_INTEGER
  return count < -COUNT_LIMIT
    ? `ERR value is out of range, value must between -${COUNT_LIMIT} and ${COUNT_LIMIT}`
    : Number(count)
}

const positiveOf = (word: Uint8Array, name: string): number | string => {
  const error = `ERR ${name} should be greater than 0`
  return countOf(word, error) || error
}

export const keyCountOf = (word: Uint8Array): number | string => positiveOf(word, "numkeys")

/**
 * Parses `numkeys key [key ...] end [COUNT count]` from `at` on, as in LMPOP and ZMPOP, or returns
 * the error to reply.
 */
export const multiPopAt = <End>(
  words: Words,
  at: number,
  endOf: (word: Uint8Array) => End | undefined
): { readonly keys: Words; readonly end: End; readonly count: number } | string => {
  const keyCount = keyCountOf(words[at]!)
  if (typeof keyCount === "string") return keyCount
  const endAt = at + 1 + keyCount
  const end = endAt < words.length ? endOf(words[endAt]!) : undefined
  if (end === undefined) return SYNTAX_ERROR
  const hasCount = endAt + 2 < words.length && matches(words[endAt + 1]!, "count")
  const count = hasCount ? positiveOf(words[endAt + 2]!, "count") : 1
  if (typeof count === "string") return count
  if (words.length > endAt + (hasCount ? 3 : 1)) return SYNTAX_ERROR
  return { keys: words.slice(at + 1, endAt), end, count }
}

/** The ranks from `from` up to but not including `to`. `from` is at most `to`. */
export interface Range {
  readonly from: number
  readonly to: number
}

/** The indexes of the first and the last item of a range. Negative ones count from the end. */
export type Indexes = readonly [start: number, stop: number]

/** The two indexes in the arguments from `at` on, or the error to reply. */
export const indexesAt = (words: Words, at: number): Indexes | string => {
  const [start, stop] = [Integer.parse(words[at]!), Integer.parse(words[at + 1]!)]
  return start === undefined || stop === undefined ? NOT_AN_INTEGER : [Number(start), Number(stop)]
}

export const rangeOf = ([start, stop]: Indexes, size: number): Range => {
  const from = Math.max(start < 0 ? size + start : start, 0)
  const to = Math.min((stop < 0 ? size + stop : stop) + 1, size)
  return from < to ? { from, to } : { from: 0, to: 0 }
}

/** The cost of reading a range (CommandCost.ts). */
export const workIn = (tree: Tree, { from, to }: Range): number =>
  workOf(tree.bytesIn(from, to), to - from)

/** Calls `visit` for each item, in steps. `visit` may return a cost besides that of reading. */
export function* each(
  items: Iterable<Uint8Array>,
  visit: (item: Uint8Array) => number | void
): Steps {
  let bytes = 0
  for (const item of items) {
    bytes += workOf(item.length, 1) + (visit(item) ?? 0)
    if (bytes < STEP_BYTES) continue
    yield
    bytes = 0
  }
}

/**
 * Calls `visit` for each item of a range. A long range is visited in steps, in a copy of the tree,
 * so that later writes do not change the items.
 */
export const visitRange = (
  tree: Tree,
  range: Range,
  isReversed: boolean,
  visit: (item: Uint8Array) => void
): Steps | void => {
  const { from, to } = range
  if (workIn(tree, range) > STEP_BYTES) return each(tree.copy().items(from, to, isReversed), visit)
  for (const item of tree.items(from, to, isReversed)) visit(item)
}

/** How a reply shows items. */
export interface Format {
  readonly begin: (count: number) => void
  readonly write: (item: Uint8Array) => void
}

/** Replies with the items of a range, or with an error if they are too long together. */
export const replyRange = (
  tree: Tree,
  range: Range,
  isReversed: boolean,
  { begin, write }: Format,
  { reply, store: { limits: { repliedBytes } } }: Context
): Steps | void => {
  if (tree.bytesIn(range.from, range.to) > repliedBytes) return reply.error(tooLong(repliedBytes))
  begin(range.to - range.from)
  return visitRange(tree, range, isReversed, write)
}

/** Calls `done` after `steps`, which are undefined if the work is done already. */
export const andThen = (steps: Steps | void, done: () => Steps | void): Steps | void =>
  steps === undefined ? done() : inTurn(steps, done)

function* inTurn(steps: Steps, done: () => Steps | void): Steps {
  yield* steps
  const rest = done()
  if (rest !== undefined) yield* rest
}
