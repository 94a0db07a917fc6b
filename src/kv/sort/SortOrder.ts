/**
 * Puts the elements of a list, set or sorted set into the order that SORT asks for. Each becomes an
 * item that sorts by its bytes, and is inserted into a tree. So the work can pause after any
 * element, needs little of the V8 heap, and has the same result on every engine.
 */
import * as Double from "../../base/bytes/Double.ts"
import * as Integer from "../../base/bytes/Integer.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { StepsTo } from "../../base/Steps.ts"
import { VISIT_BYTES } from "../../base/Steps.ts"
import type { Context } from "../commands/DataCommand.ts"
import { lookUp, ofLimit } from "../commands/DataCommand.ts"
import * as Items from "../commands/Items.ts"
import { List } from "../types/list/Lists.ts"
import { integersIn } from "../types/set/Sets.ts"
import { numberIn } from "../types/zset/commands/SortedSetAccess.ts"
import { itemOf, memberIn, SortedSet } from "../types/zset/SortedSet.ts"
import { allocate, partOf } from "../values/Leaf.ts"
import { MemberSet, PLACE_BYTES } from "../values/Members.ts"
import { Tree } from "../values/Tree.ts"
import type { Value } from "../values/Value.ts"
import type { Find, Request } from "./SortRequest.ts"
import { peek, valueFor } from "./SortRequest.ts"

/** Elements in some order, one in each item of a tree that no write changes. */
export interface Sequence {
  readonly tree: Tree
  readonly elementIn: (item: Uint8Array) => Uint8Array
}

const itself = (item: Uint8Array): Uint8Array => item

/** The elements of a value, or none for no value. Undefined if SORT does not take its type. */
export const sequenceOf = (value: Value | undefined): Sequence | undefined => {
  if (value === undefined) return { tree: new Tree(), elementIn: itself }
  if (value instanceof List) return { tree: value.elements.copy(), elementIn: itself }
  if (value instanceof SortedSet) return { tree: value.byScore.copy(), elementIn: memberIn }
  if (!(value instanceof MemberSet)) return undefined
  const integers = integersIn(value.members.tree)
  if (integers === undefined) {
    const elementIn = (item: Uint8Array): Uint8Array => partOf(item, PLACE_BYTES, item.length)
    return { tree: value.members.tree.copy(), elementIn }
  }
  // The order of SMEMBERS.
  const tree = new Tree()
  for (const integer of integers.sort((one, other) => one < other ? -1 : 1)) {
    tree.push(Latin1.encode(String(integer)))
  }
  return { tree, elementIn: itself }
}

/** Inserting an item, or looking up a key, costs as much as reading this many bytes besides it. */
export const SEARCH_BYTES = 2 * VISIT_BYTES

const NOT_A_NUMBER = "ERR One or more scores can't be converted into double"

const weightsTooLong = (limitBytes: number): string =>
  `ERR the values that BY refers to are longer than ${limitBytes} bytes together. ` +
  "Sort by shorter values"

/** The C library reports a number between this one and 0 as out of range. */
const LEAST_NORMAL = Double.powerOfTwo(-1022)

/** Unlike a score, a weight may be empty or begin with spaces, as in Redis. */
const numberOf = (weight: Uint8Array): number | undefined => {
  const integer = Integer.parse(weight)
  if (typeof integer === "number") return integer
  const text = numberIn(weight)
  const { end, isOutOfRange, value } = Double.scan(text)
  const isWhole = end === text.length || text[end] === "\0"
  const isInRange = !isOutOfRange && (value === 0 || Math.abs(value) >= LEAST_NORMAL)
  return isWhole && isInRange ? value : undefined
}

const RANK_BYTES = 4

/** An item that sorts by the rank of its weight, and then by its own. */
const rankedItemOf = (weightRank: number, rank: number): Uint8Array => {
  const item = allocate(2 * RANK_BYTES)
  for (let at = 0; at < RANK_BYTES; at++) {
    item[RANK_BYTES - 1 - at] = weightRank >>> 8 * at
    item[2 * RANK_BYTES - 1 - at] = rank >>> 8 * at
  }
  return item
}

const rankIn = (item: Uint8Array): number =>
  partOf(item, item.length - RANK_BYTES, item.length).reduce((rank, byte) => 256 * rank + byte, 0)

interface Order extends Pick<Sequence, "elementIn"> {
  /** Undefined if the weight is invalid. */
  readonly itemFor: (
    element: Uint8Array,
    weight: Uint8Array | undefined,
    rank: number
  ) => Uint8Array | undefined
}

const orderOf = (
  { elementIn, tree }: Sequence,
  { by, isAlpha, isDescending }: Request,
  weights: Tree
): Order => {
  if (!isAlpha) {
    return {
      itemFor: (element, weight) => {
        const score = weight === undefined ? 0 : numberOf(weight)
        return score === undefined ? undefined : itemOf(score, element)
      },
      elementIn: memberIn
    }
  }
  if (by === "Element") return { itemFor: itself, elementIn: itself }
  // Elements of equal weight keep their order, even if the result is read backwards.
  const turned = (rank: number): number => isDescending ? tree.size - 1 - rank : rank
  return {
    itemFor: (_, weight, rank) =>
      rankedItemOf(weight === undefined ? 0 : 1 + weights.rankOf(weight), turned(rank)),
    elementIn: (item) => elementIn(tree.get(turned(rankIn(item))))
  }
}

/** Calls `visit` for each element. Returns false if the weights are too long together. */
function* weigh(
  source: Sequence,
  { by, patternBytes }: Request,
  context: Context,
  find: Find,
  visit: (element: Uint8Array, weight: Uint8Array | undefined) => void
): StepsTo<boolean> {
  const { repliedBytes } = context.store.limits
  let weightBytes = 0
  yield* Items.each(source.tree.items(), (held) => {
    if (weightBytes > repliedBytes) return 0
    const element = source.elementIn(held)
    const weight = valueFor(by, element, context, find)
    // The cost of the command cannot foresee these. Short ones are left out, to limit no size.
    const moreBytes = by === "Element" ? 0 : Math.max(0, (weight?.length ?? 0) - VISIT_BYTES)
    weightBytes += moreBytes
    if (find === lookUp) context.charge?.(moreBytes)
    visit(element, weight)
    return SEARCH_BYTES + patternBytes + moreBytes
  })
  return weightBytes <= repliedBytes
}

/**
 * Returns the elements in ascending order, without those that come after the request's limit, or
 * else the error to reply.
 */
export function* sort(
  source: Sequence,
  request: Request,
  context: Context
): StepsTo<Sequence | string> {
  const { by, count, isAlpha, isDescending, offset } = request
  const [weights, tree] = [new Tree(), new Tree()]
  const { elementIn, itemFor } = orderOf(source, request, weights)
  let [rank, areValid] = [0, true]
  const addWeight = (_: Uint8Array, weight: Uint8Array | undefined): void => {
    const found = weight === undefined ? 0 : weights.search(weight)
    if (found < 0) weights.insert(~found, weight!)
  }
  const addElement = (element: Uint8Array, weight: Uint8Array | undefined): void => {
    const item = itemFor(element, weight, rank++)
    if (item === undefined) areValid = false
    else tree.insert(tree.rankOf(item), item)
    if (tree.size > offset + count) tree.remove(isDescending ? 0 : tree.size - 1)
  }
  // Millions of elements may have the same long weight, so the distinct weights are sorted first.
  const isRanked = isAlpha && by !== "Element"
  const fits = yield* weigh(source, request, context, lookUp, isRanked ? addWeight : addElement)
  if (!fits) return ofLimit(context, weightsTooLong(context.store.limits.repliedBytes))
  if (isRanked) yield* weigh(source, request, context, peek, addElement)
  return areValid ? { tree, elementIn } : NOT_A_NUMBER
}
