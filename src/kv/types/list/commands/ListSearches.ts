/**
 * The commands that search a list for an element: LPOS, LREM and LINSERT. A long list is searched
 * in steps (base/Steps.ts).
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import type { Steps } from "../../../../base/Steps.ts"
import { STEP_BYTES } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import * as Items from "../../../commands/Items.ts"
import type { Tree } from "../../../values/Tree.ts"
import { lists } from "../Lists.ts"

/** The cost of passing an element (commands/CommandCost.ts), besides comparing its bytes. */
export const PASS_BYTES = 16

/** The work of removing an element, for the count of a script. */
const REMOVAL_BYTES = 512

interface Search {
  readonly element: Uint8Array
  readonly isReversed: boolean
  /** The most elements to compare. */
  readonly passes: number
  /** Number of matches to leave out, before those that are wanted. */
  readonly skipped: number
  readonly wanted: number
  readonly examined?: Context["examined"]
}

const first = (element: Uint8Array, context?: Context): Search => ({
  element,
  examined: context?.examined,
  isReversed: false,
  passes: Infinity,
  skipped: 0,
  wanted: 1
})

/** The cost of a search that finds nothing. Only elements of the same length are compared. */
const workOf = (
  { lengthBytes, size }: Tree,
  { element, passes }: Pick<Search, "element" | "passes">
): number => {
  const count = Math.min(size, passes)
  return count * PASS_BYTES + Math.min(lengthBytes, count * element.length)
}

/**
 * Calls `found` with the ranks of the wanted matches in the order of the search, some at a time.
 * The ranks are those at the time of the call, whatever is written meanwhile.
 */
const find = (
  elements: Tree,
  search: Search,
  found: (ranks: ReadonlyArray<number>) => void
): Steps | void => {
  if (workOf(elements, search) <= STEP_BYTES) {
    return void findIn(elements, search, Infinity, found).next()
  }
  const atOnce = Math.ceil(STEP_BYTES / (PASS_BYTES + search.element.length))
  return findIn(elements.copy(), search, atOnce, found)
}

function* findIn(
  elements: Tree,
  { element, examined, isReversed, passes, skipped, wanted }: Search,
  atOnce: number,
  found: (ranks: ReadonlyArray<number>) => void
): Steps {
  const { size } = elements
  const total = Math.min(size, passes)
  let seen = 0
  for (let passed = 0; passed < total && seen < skipped + wanted; passed += atOnce) {
    if (passed > 0) yield
    const end = Math.min(passed + atOnce, total)
    const [from, to] = isReversed ? [size - end, size - passed] : [passed, end]
    const ranks: Array<number> = []
    for (const rank of elements.ranksOf(element, from, to, isReversed)) {
      if (seen++ >= skipped) ranks.push(rank)
      if (seen === skipped + wanted) break
    }
    if (examined !== undefined) {
      const last = seen === skipped + wanted ? ranks.at(-1) : undefined
      const reached = last === undefined ? end : isReversed ? size - last : last + 1
      const workUpTo = (count: number): number => workOf(elements, { element, passes: count })
      examined(workUpTo(reached) - workUpTo(passed))
    }
    if (ranks.length > 0) found(ranks)
  }
}

const searchWork = (parse: (words: Words) => Search | string): CommandCost => (words, store) => {
  const [search, list] = [parse(words), Items.peek(store, lists, keyAt(words, 1))]
  return list === undefined || typeof search === "string" ? 0 : workOf(list.elements, search)
}

const ZERO_RANK = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the " +
  "second ... or use negative to start from the end of the list"

const positionsOf = (
  words: Words,
  context?: Context
): Search & { readonly hasCount: boolean } | string => {
  const search = { ...first(words[2]!, context), hasCount: false }
  for (let at = 3; at < words.length; at += 2) {
    const [name, value] = [words[at]!, words[at + 1]]
    if (value === undefined) return SYNTAX_ERROR
    if (matches(name, "rank")) {
      const rank = Items.signedCountOf(value)
      if (typeof rank === "string") return rank
      if (rank === 0) return ZERO_RANK
      search.isReversed = rank < 0
      search.skipped = Math.abs(rank) - 1
    } else if (matches(name, "count")) {
      const count = Items.countOf(value, "ERR COUNT can't be negative")
      if (typeof count === "string") return count
      search.wanted = count || Infinity
      search.hasCount = true
    } else if (matches(name, "maxlen")) {
      const passes = Items.countOf(value, "ERR MAXLEN can't be negative")
      if (typeof passes === "string") return passes
      search.passes = passes || Infinity
    } else return SYNTAX_ERROR
  }
  return search
}

/** Calls `done` with the rank of the match; undefined if there is none. */
const findOne = (elements: Tree, search: Search, done: (rank?: number) => void): Steps | void => {
  let rank: number | undefined
  return Items.andThen(find(elements, search, (ranks) => void (rank = ranks[0])), () => done(rank))
}

/** Searches twice, first to count the matches, so that their ranks are not kept in memory. */
const replyAll = (elements: Tree, search: Search, { reply }: Context): Steps | void => {
  let count = 0
  return Items.andThen(find(elements, search, ({ length }) => void (count += length)), () => {
    reply.array(count)
    return find(elements, { ...search, wanted: count }, (ranks) => {
      for (const rank of ranks) reply.integer(rank)
    })
  })
}

export const position: Run = (words, context) => {
  const { reply } = context
  const search = positionsOf(words, context)
  if (typeof search === "string") return reply.error(search)
  return Items.reading(lists, (list) => {
    if (list === undefined) return search.hasCount ? reply.array(0) : reply.nil()
    if (search.hasCount) return replyAll(list.elements.copy(), search, context)
    const done = (rank?: number) => rank === undefined ? reply.nil() : reply.integer(rank)
    return findOne(list.elements, search, done)
  })(words, context)
}

export const positionWork = searchWork(positionsOf)

const removalOf = (words: Words, context?: Context): Search | string => {
  const count = Integer.parse(words[2]!)
  if (count === undefined) return NOT_AN_INTEGER
  return {
    ...first(words[3]!, context),
    isReversed: count < 0,
    wanted: Math.abs(Number(count)) || Infinity
  }
}

export const remove: Run = (words, context) => {
  const { index, reply, store } = context
  const search = removalOf(words, context)
  if (typeof search === "string") return reply.error(search)
  const key = keyAt(words, 1)
  let removed = 0
  const removeSome = (ranks: ReadonlyArray<number>) =>
    store.change(lists, key, index, ({ elements }) => {
      if (removed === 0) store.notify("list", "lrem", key)
      context.examined?.(ranks.length * REMOVAL_BYTES)
      for (const rank of ranks) {
        elements.remove(search.isReversed ? rank : rank - removed)
        removed++
      }
    })
  return Items.writing(lists, (list) => {
    const steps = list && find(list.elements, search, removeSome)
    return Items.andThen(steps, () => reply.integer(removed))
  })(words, context)
}

export const removeWork = searchWork(removalOf)

export const insert: Run = (words, context) => {
  const { index, reply, store } = context
  const isAfter = matches(words[2]!, "after")
  if (!isAfter && !matches(words[2]!, "before")) return reply.error(SYNTAX_ERROR)
  const key = keyAt(words, 1)
  const insertAt = (rank?: number): void => {
    if (rank === undefined) return reply.integer(-1)
    store.change(lists, key, index, ({ elements }) => {
      elements.insert(isAfter ? rank + 1 : rank, words[4]!)
      reply.integer(elements.size)
    })
    store.notify("list", "linsert", key)
  }
  return Items.writing(
    lists,
    (list) =>
      list === undefined
        ? reply.integer(0)
        : findOne(list.elements, first(words[3]!, context), insertAt)
  )(words, context)
}

export const insertWork = searchWork((words) => first(words[3]!))
