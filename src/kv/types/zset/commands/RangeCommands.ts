/**
 * The commands on ranges of a sorted set: ZRANGE, its older forms and ZRANGESTORE, and those that
 * count or remove a range. Arguments, replies and errors are those of Redis 7.0.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import type { Steps } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { OUT_OF_MEMORY } from "../../../../contract/replies/ErrorTexts.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  collectionIn,
  lookUp,
  NOT_AN_INTEGER,
  ofLimit,
  OVERWRITES,
  READS_VALUE,
  SYNTAX_ERROR
} from "../../../commands/DataCommand.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as Items from "../../../commands/Items.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import { sortedSets } from "../SortedSet.ts"
import type { By, Interval } from "./Intervals.ts"
import * as Intervals from "./Intervals.ts"
import * as Access from "./SortedSetAccess.ts"
import { read, write } from "./SortedSetAccess.ts"

const LIMIT_OF_RANKS =
  `${SYNTAX_ERROR}, LIMIT is only supported in combination with either BYSCORE or BYLEX`
const SCORES_OF_LEX = `${SYNTAX_ERROR}, WITHSCORES not supported in combination with BYLEX`

/** What the name of a command decides. ZRANGE and ZRANGESTORE leave it to their options. */
interface Form {
  readonly by?: By
  readonly isReversed?: boolean
  readonly stores?: boolean
}

interface Query {
  readonly interval: Interval
  readonly isReversed: boolean
  readonly withScores: boolean
}

/** Parses a request of any form, or returns the error to reply. */
const queryOf = (
  { by, isReversed, stores = false }: Form,
  words: Words,
  featureLevel: number
): Query | string => {
  const boundsAt = stores ? 3 : 2
  let withScores = false
  let limit = [0, -1]
  for (let at = boundsAt + 2; at < words.length; at++) {
    const word = words[at]!
    if (!stores && matches(word, "withscores")) withScores = true
    else if (matches(word, "limit") && at + 2 < words.length) {
      limit = [words[++at]!, words[++at]!].map((each) => Number(Integer.parse(each)))
      if (limit.includes(NaN)) return NOT_AN_INTEGER
    } else if (isReversed === undefined && matches(word, "rev")) isReversed = true
    else if (by === undefined && matches(word, "byscore")) by = "score"
    else if (by === undefined && matches(word, "bylex")) by = "lex"
    else return SYNTAX_ERROR
  }
  by ??= "rank"
  isReversed ??= false
  if (by === "rank" && limit[1] !== -1) return LIMIT_OF_RANKS
  if (by === "lex" && withScores) return SCORES_OF_LEX
  const all = Intervals.parse(by, words, boundsAt, featureLevel, isReversed)
  if (typeof all === "string") return all
  const interval = by === "rank" ? all : Intervals.limited(all, limit[0]!, limit[1]!, isReversed)
  return { interval, isReversed, withScores }
}

const ranging = (name: string, syntax: string, since: string, form: Form, summary: string) => {
  const run: Run = (words, context) => {
    const query = queryOf(form, words, context.store.featureLevel)
    if (typeof query === "string") return context.reply.error(query)
    const format = Access.formatOf(query.withScores, context.reply)
    return Access.reading((set) =>
      Items.replyRange(set.byScore, query.interval(set), query.isReversed, format, context)
    )(words, context)
  }
  return read(name, syntax, "array", since, run, summary, {
    flags: ["readonly"],
    work: (words, store) => {
      const query = queryOf(form, words, store.featureLevel)
      const set = Access.peek(store, words, 1)
      return typeof query === "string" ? 0 : Items.workIn(set.byScore, query.interval(set))
    }
  })
}

const STORING: Form = { stores: true }

function* storeRange(words: Words, context: Context): Steps {
  const query = queryOf(STORING, words, context.store.featureLevel)
  if (typeof query === "string") return context.reply.error(query)
  const source = lookUp(context, keyAt(words, 2))
  const set = collectionIn(context, sortedSets, source) ?? Access.NO_MEMBERS
  if (typeof set === "string") return context.reply.error(set)
  const range = query.interval(set)
  if (Growth.outgrows(context, set.trees.length * set.byScore.bytesIn(range.from, range.to))) {
    return context.reply.error(ofLimit(context, OUT_OF_MEMORY))
  }
  const part = yield* Access.extract(set, [range], context.store)
  Access.save(part, keyAt(words, 1), "zrangestore", context)
}

const counting = (by: By): Run => (words, context) => {
  const interval = Intervals.parse(by, words, 2, context.store.featureLevel)
  if (typeof interval === "string") return context.reply.error(interval)
  return Access.reading((set) => {
    const { from, to } = interval(set)
    context.reply.integer(to - from)
  })(words, context)
}

const removing = (by: By, syntax: string, since: string, summary: string): DataCommand => {
  const name = `zremrangeby${by}`
  const run: Run = (words, context) => {
    const interval = Intervals.parse(by, words, 2, context.store.featureLevel)
    if (typeof interval === "string") return context.reply.error(interval)
    return Access.writing((set) => {
      const range = interval(set)
      context.reply.integer(range.to - range.from)
      return Access.remove(set, range, keyAt(words, 1), name, context)
    })(words, context)
  }
  return write(name, syntax, "integer", since, run, summary, {
    flags: ["write"],
    access: "RW delete",
    work: (words, store) => {
      const interval = Intervals.parse(by, words, 2, store.featureLevel)
      const set = Access.peek(store, words, 1)
      return typeof interval === "string" ? 0 : Access.removalWork(set, interval(set))
    },
    ifLarge: LargeWrites.visiting
  })
}

const RANKS = "key start stop:integer"
const SCORES = "key min:double max:double"
const MEMBERS = "key min max"
const LIMIT = "[LIMIT offset count]"
const OPTIONS = `[BYSCORE | BYLEX] [REV] ${LIMIT}`

export const commands: ReadonlyArray<DataCommand> = [
  ranging(
    "zrange",
    `key start:string stop ${OPTIONS} [WITHSCORES]`,
    "1.2.0",
    {},
    "Returns the members of a sorted set in a range of ranks, scores or members."
  ),
  ranging(
    "zrevrange",
    `${RANKS} [WITHSCORES]`,
    "1.2.0",
    { by: "rank", isReversed: true },
    "Like ZRANGE with REV."
  ),
  ranging(
    "zrangebyscore",
    `${SCORES} [WITHSCORES] ${LIMIT}`,
    "1.0.5",
    { by: "score", isReversed: false },
    "Like ZRANGE with BYSCORE."
  ),
  ranging(
    "zrevrangebyscore",
    `key max:double min:double [WITHSCORES] ${LIMIT}`,
    "2.2.0",
    { by: "score", isReversed: true },
    "Like ZRANGE with BYSCORE and REV."
  ),
  ranging(
    "zrangebylex",
    `${MEMBERS} ${LIMIT}`,
    "2.8.9",
    { by: "lex", isReversed: false },
    "Like ZRANGE with BYLEX."
  ),
  ranging(
    "zrevrangebylex",
    `key max min ${LIMIT}`,
    "2.8.9",
    { by: "lex", isReversed: true },
    "Like ZRANGE with BYLEX and REV."
  ),
  write(
    "zrangestore",
    `dst:key src:key min max ${OPTIONS}`,
    "integer",
    "6.2.0",
    storeRange,
    "Like ZRANGE, but stores the members and their scores in a key.",
    {
      flags: ["write", "denyoom"],
      access: [OVERWRITES, READS_VALUE],
      work: (words, store) => {
        const query = queryOf(STORING, words, store.featureLevel)
        const set = Access.peek(store, words, 2)
        return typeof query === "string" ? 0 : Access.workOn(set, query.interval(set))
      },
      growth: Growth.visitedItems,
      ifLarge: LargeWrites.storing
    }
  ),
  read(
    "zcount",
    SCORES,
    "integer",
    "2.0.0",
    counting("score"),
    "Counts the members of a sorted set in a range of scores."
  ),
  read(
    "zlexcount",
    MEMBERS,
    "integer",
    "2.8.9",
    counting("lex"),
    "Counts the members of a sorted set between two members."
  ),
  removing("rank", RANKS, "2.0.0", "Removes the members of a sorted set in a range of ranks."),
  removing("score", SCORES, "1.2.0", "Removes the members of a sorted set in a range of scores."),
  removing("lex", MEMBERS, "2.8.9", "Removes the members of a sorted set between two members.")
]
