/**
 * SORT and SORT_RO: https://redis.io/docs/latest/commands/sort. Arguments, replies and errors are
 * those of Redis 7.0. The result is made twice, first to add up its length, so that a result that
 * is too long is refused before any of it is held in memory.
 */
import type { Steps, StepsTo } from "../../base/Steps.ts"
import { STEP_BYTES, VISIT_BYTES } from "../../base/Steps.ts"
import type { Key } from "../../contract/Key.ts"
import * as Levels from "../../contract/Levels.ts"
import { OUT_OF_MEMORY } from "../../contract/replies/ErrorTexts.ts"
import { tooLong } from "../../contract/replies/Reply.ts"
import { keyAt } from "../../contract/Words.ts"
import type { CommandCost } from "../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../commands/DataCommand.ts"
import {
  bulkOrNil,
  entriesOf,
  erase,
  lookUp,
  ofLimit,
  OVERWRITES,
  READS_VALUE,
  WRONG_TYPE
} from "../commands/DataCommand.ts"
import { onFrozen } from "../commands/FrozenSteps.ts"
import * as Growth from "../commands/Growth.ts"
import type * as LargeWrites from "../commands/LargeWrites.ts"
import { lists } from "../types/list/Lists.ts"
import { MemberSet } from "../values/Members.ts"
import type { Sequence } from "./SortOrder.ts"
import { SEARCH_BYTES, sequenceOf, sort } from "./SortOrder.ts"
import type { Find, Request } from "./SortRequest.ts"
import { parse, peek, valueFor } from "./SortRequest.ts"

/**
 * Bytes that are added to the length of each value, so that a result has a limited number of empty
 * values.
 */
const VALUE_BYTES = 8

const NOTHING = new Uint8Array(0)

const storedTooLong = (limitBytes: number): string =>
  `ERR the values that GET refers to are longer than ${limitBytes} bytes together. ` +
  "Store fewer at once, with LIMIT"

/** How many of `size` elements are within the limit of the request. */
const takenOf = (size: number, { count, offset }: Request): number =>
  Math.max(0, Math.min(count, size - offset))

/** Calls `visit` for each value of the result, until it returns false. */
function* eachValue(
  { elementIn, tree }: Sequence,
  request: Request,
  context: Context,
  find: Find,
  visit: (value: Uint8Array | undefined) => boolean | void
): Steps {
  const { gets, isDescending, offset, patternBytes } = request
  const taken = takenOf(tree.size, request)
  const from = isDescending ? tree.size - offset - taken : offset
  let bytes = 0
  for (const item of tree.items(from, from + taken, isDescending)) {
    const element = elementIn(item)
    for (const pattern of gets) {
      const value = valueFor(pattern, element, context, find)
      if (visit(value) === false) return
      bytes += VISIT_BYTES + patternBytes / gets.length + element.length + (value?.length ?? 0)
      if (bytes < STEP_BYTES) continue
      yield
      bytes = 0
    }
  }
}

/** Returns the error to reply if the result is too long. */
function* refusalOf(
  sorted: Sequence,
  request: Request,
  context: Context
): StepsTo<string | undefined> {
  const { limits: { copied, repliedBytes }, shared: { limitBytes, usedBytes } } = context.store
  const { destination, gets } = request
  const isCopy = destination !== undefined && gets.length === 1 && gets[0] === "Element"
  const mostBytes = isCopy ? Infinity : repliedBytes
  let bytes = 0
  yield* eachValue(sorted, request, context, peek, (value) => {
    bytes += VALUE_BYTES + (value?.length ?? 0)
    return bytes <= mostBytes
  })
  if (bytes > mostBytes) return (destination === undefined ? tooLong : storedTooLong)(mostBytes)
  // A script can be stopped here, because nothing is written yet.
  context.charge?.(bytes)
  // As in `LargeWrites.storing`, but only now is the length known. A script is not refused midway.
  if (destination === undefined || context.isScripted === true) return undefined
  const isFull = bytes > copied.one && limitBytes > 0 && usedBytes + bytes > limitBytes
  return isFull || !Growth.fits(context.store, bytes) ? OUT_OF_MEMORY : undefined
}

function* save(sorted: Sequence, request: Request, key: Key, context: Context): Steps {
  const { index, reply, store } = context
  const list = lists.create()
  const { elements } = list
  elements.shape = store.layout.trees
  yield* eachValue(sorted, request, context, lookUp, (value) => elements.push(value ?? NOTHING))
  if (elements.size === 0) erase(context, key)
  else {
    store.put(key, list, index, undefined)
    store.notify("list", "sortstore", key)
  }
  reply.integer(elements.size)
}

function* execute(source: Sequence, request: Request, context: Context): Steps {
  const { by, destination, gets } = request
  const sorted = by === "Nothing" ? source : yield* sort(source, request, context)
  if (typeof sorted === "string") return context.reply.error(sorted)
  const refusal = yield* refusalOf(sorted, request, context)
  if (refusal !== undefined) return context.reply.error(ofLimit(context, refusal))
  if (destination !== undefined) return yield* save(sorted, request, destination, context)
  context.reply.array(takenOf(sorted.tree.size, request) * gets.length)
  yield* eachValue(sorted, request, context, lookUp, (value) => bulkOrNil(context, value))
}

/** A set has no order to keep or to reverse. Redis sorts it where the order could be written. */
const forSet = (request: Request, { isScripted }: Context): Request => {
  if (request.by !== "Nothing") return request
  return request.destination !== undefined || isScripted === true
    ? { ...request, by: "Element", isAlpha: true }
    : { ...request, isDescending: false }
}

const running = (mayStore: boolean): Run => (words, context) => {
  const given = parse(words, mayStore)
  if (typeof given === "string") return context.reply.error(given)
  const value = lookUp(context, keyAt(words, 1))?.value
  const source = sequenceOf(value)
  if (source === undefined) return context.reply.error(WRONG_TYPE)
  const request = value instanceof MemberSet ? forSet(given, context) : given
  // Only outside the log can other keys be written between the steps.
  return context.index === 0 && request.patternBytes > 0
    ? onFrozen(context.store, (store) => execute(source, request, { ...context, store }))
    : execute(source, request, context)
}

/** The cost, if all elements have the average length and the keys of the patterns are short. */
const work: CommandCost = (words, store) => {
  const [request, record] = [parse(words, true), store.find(keyAt(words, 1))]
  if (typeof request === "string" || record === undefined || record.items === 0) return 0
  const { by, gets, patternBytes } = request
  const size = record.type.name === "zset" ? record.items / 2 : record.items
  const eachBytes = SEARCH_BYTES + Math.ceil(record.workBytes / record.items)
  const sorted = by === "Nothing" && record.type.name !== "set" ? 0 : size
  return sorted * (eachBytes + patternBytes) +
    takenOf(size, request) * (gets.length * eachBytes + patternBytes)
}

/** With more patterns or longer ones, a sort costs far more than visiting its elements. */
export const GETS_LIMIT = 32
export const PATTERNS_LIMIT_BYTES = 4 * 1024

const ifLarge: LargeWrites.Check = ({ words }) => {
  const { gets, patternBytes } = parse(words, true) as Request
  return gets.length <= GETS_LIMIT && patternBytes <= PATTERNS_LIMIT_BYTES ? "Allowed" : "TooMuch"
}

const { read, write } = entriesOf("generic")

const SYNTAX = "key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] " +
  "[ASC | DESC] [ALPHA]"

const SHARED = {
  featureLevel: Levels.ALL_COMMANDS,
  categories: ["set", "sortedset", "list", "dangerous"],
  work,
  differs: "ALPHA compares bytes, whatever the locale. Patterns work in cluster mode. A user who " +
    "may not read all keys gets NOPERM for a pattern with `*`, and may use others, such as `GET #`."
} as const

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "sort",
    `${SYNTAX} [STORE destination]`,
    "array | integer",
    "1.0.0",
    running(true),
    "Sorts the elements of a list, set or sorted set, and returns or stores the result.",
    {
      ...SHARED,
      flags: ["write", "denyoom"],
      access: [READS_VALUE, OVERWRITES],
      growth: Growth.visitedItems,
      ifLarge
    }
  ),
  read("sort_ro", SYNTAX, "array", "7.0.0", running(false), "Like SORT, but only reads.", {
    ...SHARED,
    flags: ["readonly"]
  })
]
