/**
 * The commands on single members of a sorted set, and its scans and random members. Arguments,
 * replies and errors are those of Redis 7.0.
 */
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { keyAt, matches, wrongArity } from "../../../../contract/Words.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  LOOKS,
  NOT_A_FLOAT,
  READS_AND_CHANGES,
  SYNTAX_ERROR,
  UNCERTAIN
} from "../../../commands/DataCommand.ts"
import * as Items from "../../../commands/Items.ts"
import * as MemberReads from "../../../commands/MemberReads.ts"
import * as Sampling from "../../../commands/Sampling.ts"
import * as Scanning from "../../../commands/Scanning.ts"
import { memberIn, scoreIn, sortedSets } from "../SortedSet.ts"
import * as Access from "./SortedSetAccess.ts"
import { read, reading, replyScore, write, writing } from "./SortedSetAccess.ts"

const OPTIONS = ["nx", "xx", "gt", "lt", "ch", "incr"] as const

type Options = Partial<Record<typeof OPTIONS[number], true>>

const NX_AND_XX = "ERR XX and NX options at the same time are not compatible"
const TWO_COMPARISONS = "ERR GT, LT, and/or NX options at the same time are not compatible"
const SEVERAL_INCREMENTS = "ERR INCR option supports a single increment-element pair"
const NOT_A_NUMBER = "ERR resulting score is not a number (NaN)"

const refusalOf = ({ gt, incr, lt, nx, xx }: Options, pairs: number): string | undefined => {
  if (pairs === 0 || !Number.isInteger(pairs)) return SYNTAX_ERROR
  if (nx && xx) return NX_AND_XX
  if ((nx && (gt || lt)) || (gt && lt)) return TWO_COMPARISONS
  return incr && pairs > 1 ? SEVERAL_INCREMENTS : undefined
}

/** The score that a member gets, which may be NaN; undefined if the options forbid the write. */
const nextScore = (
  { gt, incr, lt, nx, xx }: Options,
  before: number | undefined,
  given: number
): number | undefined => {
  if (before === undefined) return xx ? undefined : given
  const score = incr ? before + given : given
  return nx || (gt && score <= before) || (lt && score >= before) ? undefined : score
}

/** Writes the pairs from `first` on, whose scores are `scores`. */
const addAll = (
  words: Words,
  first: number,
  scores: ReadonlyArray<number>,
  options: Options,
  { index, reply, store }: Context
): Steps.Steps | void => {
  const key = keyAt(words, 1)
  let [added, changed] = [0, 0]
  let last: number | undefined
  const addSome = (from: number, to: number) =>
    store.change(sortedSets, key, index, (set) => {
      const [sizeBefore, changedBefore] = [set.size, changed]
      for (let at = from; at < to; at += 2) {
        const isChanged = set.update(words[at + 1]!, (before) => {
          last = nextScore(options, before, scores[(at - first) / 2]!)
          return Number.isNaN(last) ? undefined : last
        })
        if (isChanged) changed++
      }
      added += set.size - sizeBefore
      return changed > changedBefore
    })
  return Steps.inParts(words, first, addSome, () => {
    if (changed > 0) store.notify("zset", options.incr ? "zincr" : "zadd", key)
    if (Number.isNaN(last)) reply.error(NOT_A_NUMBER)
    else if (options.incr) replyScore(last, reply)
    else reply.integer(options.ch ? changed : added)
  })
}

/** ZADD, and ZINCRBY, which implies the option INCR. */
const adding = (implied: Options): Run => (words, context) => {
  const options = { ...implied }
  let first = 2
  for (; first < words.length; first++) {
    const option = OPTIONS.find((each) => matches(words[first]!, each))
    if (option === undefined) break
    options[option] = true
  }
  const refusal = refusalOf(options, (words.length - first) / 2)
  if (refusal !== undefined) return context.reply.error(refusal)
  const scores: Array<number> = []
  const parseSome = (from: number, to: number): void => {
    for (let at = from; at < to; at += 2) scores.push(Access.scoreOf(words[at]!) ?? NaN)
  }
  return Items.andThen(Steps.inParts(words, first, parseSome, () => {}), () => {
    if (scores.includes(NaN)) return context.reply.error(NOT_A_FLOAT)
    return writing(() => addAll(words, first, scores, options, context))(words, context)
  })
}

const remove = writing((_, words, { index, reply, store }) => {
  const key = keyAt(words, 1)
  let removed = 0
  const removeSome = (from: number, to: number) =>
    store.change(sortedSets, key, index, (set) => {
      const before = removed
      for (let at = from; at < to; at++) {
        if (set.delete(words[at]!) && removed++ === 0) store.notify("zset", "zrem", key)
      }
      return removed > before
    })
  return Steps.inParts(words, 2, removeSome, () => reply.integer(removed))
})

const size = reading((set, _, { reply }) => reply.integer(set.size))

const score = reading((set, words, { reply }) => replyScore(set.scoreOf(words[2]!), reply))

const scores = reading((set, words, { reply }) => {
  const seen = words.length > Steps.WORDS_AT_ONCE ? sortedSets.copy(set) : set
  const replySome = (from: number, to: number): void => {
    for (let at = from; at < to; at++) replyScore(seen.scoreOf(words[at]!), reply)
  }
  reply.array(words.length - 2)
  return Steps.inParts(words, 2, replySome, () => {})
})

const ranking = (name: string, isReversed: boolean, summary: string): DataCommand => {
  const replyRank = reading((set, words, { reply }) => {
    const hasScore = words.length > 3
    const rank = set.rankOf(words[2]!)
    if (rank === undefined) return hasScore ? reply.nilArray() : reply.nil()
    if (hasScore) reply.array(2)
    reply.integer(isReversed ? set.size - 1 - rank : rank)
    if (hasScore) replyScore(set.scoreOf(words[2]!), reply)
  })
  const run: Run = (words, context) => {
    const [, , , option, surplus] = words
    if (surplus !== undefined) return context.reply.error(wrongArity(name))
    const isValid = option === undefined || matches(option, "withscore")
    return isValid ? replyRank(words, context) : context.reply.error(SYNTAX_ERROR)
  }
  return read(name, "key member [WITHSCORE]", "integer | array | nil", "2.0.0", run, summary, {
    optionsLevel: Levels.NEWER_OPTIONS,
    differs: "Also supports WITHSCORE of Redis 7.2."
  })
}

const scan: Run = (words, context) => {
  const { reply } = context
  const place = Scanning.cursorOf(words[2]!)
  if (place === undefined) return reply.error(Scanning.INVALID_CURSOR)
  return Items.reading(sortedSets, (set) => {
    const { members } = set ?? Access.NO_MEMBERS
    const format: Items.Format = {
      begin: (count) => reply.array(2 * count),
      write: (item) => {
        reply.bulk(members.memberIn(item))
        reply.text(Access.scoreText(scoreIn(members.valueIn(item))))
      }
    }
    return MemberReads.scan(set?.members, place, words, format, context)
  })(words, context)
}

const random: Run = (words, context) => {
  const { reply } = context
  const request = Sampling.requestOf(words, "withscores")
  if (typeof request === "string") return reply.error(request)
  return reading(({ byScore }) => {
    if (byScore.size === 0) return words.length === 2 ? reply.nil() : reply.array(0)
    if (words.length === 2) return reply.bulk(memberIn(MemberReads.randomItem(byScore, context)))
    const format = Access.formatOf(request.withValues, reply)
    return MemberReads.random(byScore, request.count, format, context)
  })(words, context)
}

const SOME = { flags: ["readonly"], tips: UNCERTAIN } as const

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "zadd",
    "key [NX | XX] [GT | LT] [CH] [INCR] score:double member [score:double member ...]",
    "integer | string | nil",
    "1.2.0",
    adding({}),
    "Adds members to a sorted set, or changes their scores.",
    { differs: "The score -0 becomes 0, as in Redis's small sorted sets." }
  ),
  write(
    "zincrby",
    "key increment member",
    "string",
    "1.2.0",
    adding({ incr: true }),
    "Adds a number to the score of a member.",
    { access: READS_AND_CHANGES }
  ),
  write(
    "zrem",
    "key member [member ...]",
    "integer",
    "1.2.0",
    remove,
    "Removes members from a sorted set.",
    { flags: ["write", "fast"], access: "RW delete" }
  ),
  read("zcard", "key", "integer", "1.2.0", size, "Counts the members of a sorted set.", {
    access: LOOKS
  }),
  read("zscore", "key member", "string | nil", "1.2.0", score, "Returns the score of a member."),
  read(
    "zmscore",
    "key member [member ...]",
    "array",
    "6.2.0",
    scores,
    "Returns the scores of several members."
  ),
  ranking("zrank", false, "Returns the position of a member, from the lowest score."),
  ranking("zrevrank", true, "Returns the position of a member, from the highest score."),
  read(
    "zscan",
    "key cursor [MATCH pattern] [COUNT count]",
    "array",
    "2.8.0",
    scan,
    "Iterates over the members and scores of a sorted set.",
    {
      ...SOME,
      work: (words, store) => MemberReads.scanWork(Access.peek(store, words, 1).members, words)
    }
  ),
  read(
    "zrandmember",
    "key [count [WITHSCORES]]",
    "string | array | nil",
    "6.2.0",
    random,
    "Returns one or more random members of a sorted set.",
    {
      ...SOME,
      isRandom: true,
      work: (words, store) => {
        const request = Sampling.requestOf(words, "withscores")
        const set = Items.peek(store, sortedSets, keyAt(words, 1))
        return typeof request === "string" ? 0 : MemberReads.randomWork(set?.byScore, request.count)
      }
    }
  )
]
