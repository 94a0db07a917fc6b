/**
 * Intersections, unions and differences of sets. A member has the same item in the tree of every
 * set (values/Members.ts), so the trees are combined as they are. The sets are read one after the
 * other, in steps (base/Steps.ts), and only the result is kept in memory.
 */
import type { StepsTo } from "../../../../base/Steps.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Key from "../../../../contract/Key.ts"
import { OUT_OF_MEMORY } from "../../../../contract/replies/ErrorTexts.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import { ofKey } from "../../../commands/CommandCost.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import { erase, lookUp, ofLimit, SYNTAX_ERROR, WRONG_TYPE } from "../../../commands/DataCommand.ts"
import { onFrozen } from "../../../commands/FrozenSteps.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as Items from "../../../commands/Items.ts"
import type { Database } from "../../../store/Database.ts"
import { MemberSet } from "../../../values/Members.ts"
import { Tree } from "../../../values/Tree.ts"
import { NO_HEAD, sizeOfTrees, workOf } from "../../../values/TreeType.ts"
import { sets } from "../Sets.ts"
import { replyAll } from "./SetReplies.ts"

export interface Operation {
  /** The middle of the names of its commands. */
  readonly name: "inter" | "union" | "diff"
  /** Whether to begin with a set of this cost, instead of with that of an earlier key. */
  readonly prefers: (bytes: number, earlierBytes: number) => boolean
  /** Combines the result so far, which it may modify, with a set. It may stop at `isEnough`. */
  readonly combine: (result: Tree, other: Tree, isEnough: IsEnough) => StepsTo<Tree>
  /** The cost of `combine`, from the costs of reading the set it began with and the other set. */
  readonly workOf: (firstBytes: number, otherBytes: number) => number
}

/** Whether a result that only grows has all the members that are wanted, or too many to store. */
type IsEnough = (result: Tree) => boolean

function* itemsUntil(tree: Tree, isDone: () => boolean): Generator<Uint8Array> {
  for (const item of tree.items()) {
    if (isDone()) return
    yield item
  }
}

/** The items of `tree` that are in `other`, or that are not. */
function* filtered(tree: Tree, other: Tree, areIn: boolean, isEnough: IsEnough): StepsTo<Tree> {
  const kept = new Tree()
  yield* Items.each(itemsUntil(tree, () => isEnough(kept)), (item) => {
    if (other.search(item) >= 0 === areIn) kept.push(item)
    return Steps.VISIT_BYTES
  })
  return kept
}

const costOf = ({ lengthBytes, size }: Tree): number => workOf(lengthBytes, size)

export const intersection: Operation = {
  name: "inter",
  prefers: (bytes, earlierBytes) => bytes < earlierBytes,
  combine: (result, other, isEnough) => filtered(result, other, true, isEnough),
  workOf: Math.min
}

export const union: Operation = {
  name: "union",
  prefers: (bytes, earlierBytes) => bytes > earlierBytes,
  *combine(result, other, isEnough) {
    yield* Items.each(itemsUntil(other, () => isEnough(result)), (item) => {
      const rank = result.search(item)
      if (rank < 0) result.insert(~rank, item)
      return Steps.VISIT_BYTES
    })
    return result
  },
  workOf: (_, otherBytes) => otherBytes
}

export const difference: Operation = {
  name: "diff",
  prefers: () => false,
  *combine(result, other, isEnough) {
    if (costOf(result) <= costOf(other)) return yield* filtered(result, other, false, isEnough)
    yield* Items.each(other.items(), (item) => {
      const rank = result.search(item)
      if (rank >= 0) result.remove(rank)
      return Steps.VISIT_BYTES
    })
    return result
  },
  workOf: Math.min
}

/** The index of the set to begin with. */
const firstOf = ({ prefers }: Operation, costs: ReadonlyArray<number>): number =>
  costs.reduce((first, bytes, at) => prefers(bytes, costs[first]!) ? at : first, 0)

/**
 * A stored result shares the nodes of the set it began with, which costs this fraction, as COPY.
 */
const SHARED = 1 / 8

/** `ofFirst` is the fraction of the first set that counts. */
const workFor = (operation: Operation, keys: Words, store: Database, ofFirst = 1): number => {
  const costs = keys.map((word) => ofKey(store, Key.fromBytes(word)))
  const first = firstOf(operation, costs)
  const workAt = (bytes: number, at: number): number =>
    at === first ? Math.ceil(ofFirst * bytes) : operation.workOf(costs[first]!, bytes)
  return costs.reduce((sum, bytes, at) => sum + Steps.VISIT_BYTES + workAt(bytes, at), 0)
}

/** Returns the result, or the error to reply. The store must not change between the steps. */
function* compute(
  operation: Operation,
  keys: Words,
  limit: number,
  context: Context
): StepsTo<Tree | string> {
  const costs: Array<number> = []
  for (const word of keys) {
    const record = lookUp(context, Key.fromBytes(word))
    if (record !== undefined && record.type.code !== sets.code) return WRONG_TYPE
    if (costs.push(record?.workBytes ?? 0) % Steps.WORDS_AT_ONCE === 0) yield
  }
  context.examined?.(keys.length * Steps.VISIT_BYTES)
  const treeAt = (at: number): Tree =>
    Items.peek(context.store, sets, keyAt(keys, at))?.members.tree ?? new Tree()
  const first = firstOf(operation, costs)
  const last = keys.length - (first === keys.length - 1 ? 2 : 1)
  let result = treeAt(first).copy()
  let bytes = 0
  let isTooLarge = false
  const outgrows = (tree: Tree) => isTooLarge ||= Growth.outgrows(context, sizeOfTrees([tree]))
  for (let at = 0; at <= last && !isTooLarge; at++) {
    if (at === first) continue
    const memberBytes = Math.ceil(costOf(result) / Math.max(1, result.size))
    // It is asked once for each member.
    const isEnough: IsEnough = (tree) => {
      context.examined?.(2 * memberBytes)
      return (at === last && tree.size >= limit) || outgrows(tree)
    }
    result = yield* operation.combine(result, treeAt(at), isEnough)
    bytes += Steps.VISIT_BYTES + operation.workOf(costs[first]!, costs[at]!)
    if (bytes < Steps.STEP_BYTES) continue
    yield
    bytes = 0
  }
  return outgrows(result) ? ofLimit(context, OUT_OF_MEMORY) : result
}

/** Computes a result for a read: at once, or else in steps on a frozen view of the store. */
const read = (
  operation: Operation,
  keys: Words,
  limit: number,
  context: Context,
  done: (result: Tree) => Steps.Steps | void
): Steps.Steps | void => {
  function* run(store: Database): Steps.Steps {
    const result = yield* compute(operation, keys, limit, { ...context, store })
    const rest = typeof result === "string" ? context.reply.error(result) : done(result)
    if (rest !== undefined) yield* rest
  }
  const isShort = keys.length <= Steps.WORDS_AT_ONCE &&
    workFor(operation, keys, context.store) <= Steps.STEP_BYTES
  return isShort ? Steps.finish(run(context.store)) : onFrozen(context.store, run)
}

export const replyWork = (operation: Operation): CommandCost => (words, store) =>
  workFor(operation, words.slice(1), store)

export const storeWork = (operation: Operation): CommandCost => (words, store) =>
  workFor(operation, words.slice(2), store, SHARED)

export const reply = (operation: Operation): Run => (words, context) =>
  read(operation, words.slice(1), Infinity, context, (result) => replyAll(result, context))

export const store = (operation: Operation): Run =>
  function*(words, context) {
    const { index, reply, store } = context
    const result = yield* compute(operation, words.slice(2), Infinity, context)
    if (typeof result === "string") return reply.error(result)
    const key = keyAt(words, 1)
    if (result.size === 0) erase(context, key)
    else {
      store.put(key, new MemberSet([result], NO_HEAD), index, undefined)
      store.notify("set", `s${operation.name}store`, key)
    }
    reply.integer(result.size)
  }

const countingOf = (words: Words): { readonly keys: Words; readonly limit: number } | string => {
  const keyCount = Items.keyCountOf(words[1]!)
  if (typeof keyCount === "string") return keyCount
  if (keyCount > words.length - 2) return "ERR Number of keys can't be greater than number of args"
  let limit = Infinity
  for (let at = 2 + keyCount; at < words.length; at += 2) {
    if (!matches(words[at]!, "limit") || at + 1 === words.length) return SYNTAX_ERROR
    const given = Items.countOf(words[at + 1]!, "ERR LIMIT can't be negative")
    if (typeof given === "string") return given
    limit = given || Infinity
  }
  return { keys: words.slice(2, 2 + keyCount), limit }
}

export const count: Run = (words, context) => {
  const counting = countingOf(words)
  if (typeof counting === "string") return context.reply.error(counting)
  const { keys, limit } = counting
  const done = ({ size }: Tree) => context.reply.integer(Math.min(size, limit))
  return read(intersection, keys, limit, context, done)
}

export const countWork: CommandCost = (words, store) => {
  const counting = countingOf(words)
  return typeof counting === "string" ? 0 : workFor(intersection, counting.keys, store)
}
