/**
 * What the commands on sorted sets share: scores as text, replies with members, and the writes that
 * remove a range or store a whole set.
 */
import * as Double from "../../../../base/bytes/Double.ts"
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import { OUT_OF_MEMORY } from "../../../../contract/replies/ErrorTexts.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { keyAt } from "../../../../contract/Words.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import { entriesOf, erase, ofLimit } from "../../../commands/DataCommand.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as Items from "../../../commands/Items.ts"
import type { Database } from "../../../store/Database.ts"
import { sizeOfTrees } from "../../../values/TreeType.ts"
import type { SortedSet } from "../SortedSet.ts"
import { memberIn, scoreIn, sortedSets } from "../SortedSet.ts"

export const { read, write } = entriesOf("sorted-set")

/** Stands for the value of a key that does not exist. */
export const NO_MEMBERS = sortedSets.create()

type RunOn = (set: SortedSet, words: Words, context: Context) => Steps.Steps | void

/** Wraps a command that reads the sorted set in its first key. */
export const reading = (run: RunOn): Run =>
  Items.reading(sortedSets, (set, words, context) => run(set ?? NO_MEMBERS, words, context))

/** Like `reading`, for a write. */
export const writing = (run: RunOn): Run =>
  Items.writing(sortedSets, (set, words, context) => run(set ?? NO_MEMBERS, words, context))

/** The sorted set in the key at `at`, for computing a cost. */
export const peek = (store: Database, words: Words, at: number): SortedSet =>
  Items.peek(store, sortedSets, keyAt(words, at)) ?? NO_MEMBERS

/** Maximum length of a score as text. Redis has none, but parsing cannot be done in steps. */
export const NUMBER_LIMIT_BYTES = 4 * 1024

/** The text of a number. If that is too long, a text that is no number. */
export const numberIn = (word: Uint8Array): string =>
  word.length > NUMBER_LIMIT_BYTES ? "nan" : Latin1.decode(word, 0, word.length)

/** Parses a score or a weight. */
export const scoreOf = (word: Uint8Array): number | undefined => Double.parse(numberIn(word))

/** Number of significant digits that tells all doubles apart. */
const SCORE_DIGITS = 17

export const scoreText = (score: number): string => Double.general(score, SCORE_DIGITS)

export const replyScore = (score: number | undefined, reply: Reply): void =>
  score === undefined ? reply.nil() : reply.double(scoreText(score))

/** Replies with the member and the score in an item of `byScore`. */
export const replyBoth = (item: Uint8Array, reply: Reply): void => {
  reply.bulk(memberIn(item))
  replyScore(scoreIn(item), reply)
}

/** The usual reply with items of `byScore`. */
export const formatOf = (withScores: boolean, reply: Reply): Items.Format =>
  withScores
    ? {
      begin: (count) => reply.pairs(count),
      write: (item) => {
        reply.pair()
        replyBoth(item, reply)
      }
    }
    : { begin: (count) => reply.array(count), write: (item) => reply.bulk(memberIn(item)) }

/** Finding, adding or removing a member costs as much as reading this many bytes besides it. */
export const MEMBER_BYTES = Steps.VISIT_BYTES

/** The cost of finding, adding or removing the members in a range. */
export const workOn = ({ byScore }: SortedSet, { from, to }: Items.Range): number =>
  (to - from) * MEMBER_BYTES + byScore.bytesIn(from, to)

/** An empty set, for a command that fills it before it stores or returns it. */
export const create = ({ layout }: Database): SortedSet => {
  const set = sortedSets.create()
  for (const tree of set.trees) tree.shape = layout.trees
  return set
}

const workOnAll = (set: SortedSet, ranges: ReadonlyArray<Items.Range>): number =>
  ranges.reduce((sum, range) => sum + workOn(set, range), 0)

/** One search for a member takes about as long as passing this many in their order. */
const PASSED_PER_SEARCH = 16

/** Whether a search for each member of the ranges is quicker than a pass over the whole set. */
const areFew = (set: SortedSet, ranges: ReadonlyArray<Items.Range>): boolean =>
  PASSED_PER_SEARCH * workOnAll(set, ranges) <= workOn(set, { from: 0, to: set.size })

/** Returns a new set with the members in these ranges, which must be in order. */
export function* extract(
  set: SortedSet,
  ranges: ReadonlyArray<Items.Range>,
  store: Database
): Steps.StepsTo<SortedSet> {
  if (!areFew(set, ranges)) return yield* filtered(set, ranges)
  const part = create(store)
  for (const { from, to } of ranges) {
    yield* Items.each(set.byScore.items(from, to), (item) => {
      part.append(item)
      return MEMBER_BYTES
    })
  }
  return part
}

function* filtered(set: SortedSet, ranges: ReadonlyArray<Items.Range>): Steps.StepsTo<SortedSet> {
  const part = sortedSets.copy(set)
  let end = set.size
  for (const { from, to } of ranges.toReversed()) {
    part.byScore.remove(to, end)
    end = from
  }
  part.byScore.remove(0, end)
  const bounds = ranges.map(({ from, to }) => ({ begun: set.isFrom(from), ended: set.isFrom(to) }))
  yield* part.members.tree.retain((bytes, from, to) =>
    bounds.some(({ begun, ended }) => begun(bytes, from, to) && !ended(bytes, from, to))
  )
  return part
}

/** Whether `save` refuses `set`, so that no further member need be added. */
export const outgrows = (set: SortedSet, context: Context): boolean =>
  Growth.outgrows(context, sizeOfTrees(set.trees))

/** Makes `set` the value of `key`, whatever that holds, and replies with its size. */
export const save = (set: SortedSet, key: Key, event: string, context: Context): void => {
  const { index, reply, store } = context
  if (outgrows(set, context)) return reply.error(ofLimit(context, OUT_OF_MEMORY))
  if (set.size === 0) erase(context, key)
  else {
    store.put(key, set, index, undefined)
    store.notify("zset", event, key)
  }
  reply.integer(set.size)
}

const around = ({ size }: SortedSet, { from, to }: Items.Range): ReadonlyArray<Items.Range> => [
  { from: 0, to: from },
  { from: to, to: size }
]

/** The cost of `remove`. */
export const removalWork = (set: SortedSet, range: Items.Range): number =>
  Math.min(workOn(set, range), workOnAll(set, around(set, range)))

function* removeFrom({ byScore, members }: SortedSet, { from, to }: Items.Range): Steps.Steps {
  yield* Items.each(byScore.items(from, to), (item) => {
    members.delete(memberIn(item))
    return MEMBER_BYTES
  })
  byScore.remove(from, to)
}

/**
 * Removes a range from `set`, the value of `key`. If the range is much of the set, a new set is
 * made of the rest.
 */
export function* remove(
  set: SortedSet,
  range: Items.Range,
  key: Key,
  event: string,
  context: Context
): Steps.Steps {
  const { index, store } = context
  if (range.from === range.to) return
  store.notify("zset", event, key)
  if (range.to - range.from === set.size) erase(context, key)
  else if (workOn(set, range) <= Steps.STEP_BYTES) {
    store.change(sortedSets, key, index, (own) => Steps.finish(removeFrom(own, range)))
  } else if (areFew(set, [range])) {
    const rest = sortedSets.copy(set)
    yield* removeFrom(rest, range)
    store.replace(key, rest, index)
  } else store.replace(key, yield* extract(set, around(set, range), store), index)
}
