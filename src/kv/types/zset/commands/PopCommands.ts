/**
 * The commands that remove and return the members with the lowest or the highest scores. Arguments,
 * replies and errors are those of Redis 7.0. Here the blocking ones never wait (commands/Wait.ts).
 */
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { Context, DataCommand } from "../../../commands/DataCommand.ts"
import { access, collectionIn, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import * as Items from "../../../commands/Items.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import * as Wait from "../../../commands/Wait.ts"
import type { SortedSet } from "../SortedSet.ts"
import { sortedSets } from "../SortedSet.ts"
import * as Access from "./SortedSetAccess.ts"

/** A request to pop from the first of its keys that exists. */
interface Pop {
  /** The positions of the keys among the arguments. */
  readonly keys: Items.Range
  readonly isMax: boolean
  readonly count: number
  /** Only for a blocking command. */
  readonly timeoutMillis?: number
  readonly format: (key: Uint8Array, reply: Reply) => Items.Format
  /** Replies if no key exists. */
  readonly replyNone: (reply: Reply) => void
}

/** Parses a request, or returns the error to reply. */
type Parse = (words: Words) => Pop | string

const replyEmpty = (reply: Reply): void => reply.array(0)

const replyNil = (reply: Reply): void => reply.nilArray()

const ofOneKey = (isMax: boolean): Parse => (words) => {
  if (words.length > 3) return SYNTAX_ERROR
  const count = words.length === 2 ? 1 : Items.countOf(words[2]!)
  if (typeof count === "string") return count
  const format: Pop["format"] = (_, reply) =>
    words.length === 3
      ? Access.formatOf(true, reply)
      : { begin: () => reply.array(2), write: (item) => Access.replyBoth(item, reply) }
  return { keys: { from: 1, to: 2 }, isMax, count, format, replyNone: replyEmpty }
}

const withKey: Pop["format"] = (key, reply) => ({
  begin: () => {
    reply.array(3)
    reply.bulk(key)
  },
  write: (item) => Access.replyBoth(item, reply)
})

const timed = (pop: Pop | string, timeout: Uint8Array): Pop | string => {
  if (typeof pop === "string") return pop
  const timeoutMillis = Wait.timeoutOfSeconds(timeout)
  return typeof timeoutMillis === "string" ? timeoutMillis : { ...pop, timeoutMillis }
}

const ofAnyKey = (isMax: boolean): Parse => (words) => {
  const keys = { from: 1, to: words.length - 1 }
  return timed({ keys, isMax, count: 1, format: withKey, replyNone: replyNil }, words[keys.to]!)
}

const nested: Pop["format"] = (key, reply) => ({
  begin: (count) => {
    reply.array(2)
    reply.bulk(key)
    reply.array(count)
  },
  write: (item) => {
    reply.array(2)
    Access.replyBoth(item, reply)
  }
})

const isMaxIn = (word: Uint8Array): boolean | undefined =>
  matches(word, "max") ? true : matches(word, "min") ? false : undefined

/** Parses the arguments of ZMPOP from `at` on. */
const ofCountedKeys = (words: Words, at: number): Pop | string => {
  const request = Items.multiPopAt(words, at, isMaxIn)
  if (typeof request === "string") return request
  const keys = { from: at + 1, to: at + 1 + request.keys.length }
  return { keys, isMax: request.end, count: request.count, format: nested, replyNone: replyNil }
}

const rangeOf = ({ count, isMax }: Pop, { size }: SortedSet): Items.Range =>
  isMax ? { from: Math.max(0, size - count), to: size } : { from: 0, to: Math.min(count, size) }

function* run(pop: Pop, words: Words, context: Context): Steps.Steps {
  const { reply } = context
  for (let at = pop.keys.from; at < pop.keys.to; at++) {
    if (at % Steps.WORDS_AT_ONCE === 0) yield
    const key = keyAt(words, at)
    const set = collectionIn(context, sortedSets, access(context, key))
    if (typeof set === "string") return reply.error(set)
    if (set === undefined) continue
    const range = rangeOf(pop, set)
    const { begin, write } = pop.format(words[at]!, reply)
    begin(range.to - range.from)
    yield* Items.visitRange(set.byScore, range, pop.isMax, write) ?? []
    return yield* Access.remove(set, range, key, pop.isMax ? "zpopmax" : "zpopmin", context)
  }
  pop.replyNone(reply)
}

const waitOf = (pop: Pop | string, words: Words): Wait.Wait | undefined => {
  if (typeof pop === "string" || pop.timeoutMillis === undefined) return undefined
  const keys = words.slice(pop.keys.from, pop.keys.to).map((_, at) =>
    keyAt(words, pop.keys.from + at)
  )
  const wait = Wait.forItems(sortedSets, keys, pop.timeoutMillis, pop.count)
  // Each member is an item in two trees.
  return { ...wait, available: (store, key) => wait.available(store, key) / 2 }
}

const popping = (
  name: string,
  syntax: string,
  since: string,
  parse: Parse,
  summary: string,
  others: Partial<DataCommand>
): DataCommand =>
  Access.write(
    name,
    syntax,
    name.startsWith("zpop") ? "array" : "array | nil",
    since,
    (words, context) => {
      const pop = parse(words)
      return typeof pop === "string" ? context.reply.error(pop) : run(pop, words, context)
    },
    summary,
    {
      access: "RW access delete",
      work: (words, store) => {
        const pop = parse(words)
        if (typeof pop === "string") return 0
        for (let at = pop.keys.from; at < pop.keys.to; at++) {
          const set = Access.peek(store, words, at)
          const range = rangeOf(pop, set)
          if (set.size > 0) return Items.workIn(set.byScore, range) + Access.removalWork(set, range)
        }
        return 0
      },
      ifLarge: LargeWrites.popping,
      ...name.startsWith("b") ? { waits: (words) => waitOf(parse(words), words) } : {},
      ...others
    }
  )

const COUNTED = "numkeys key [key ...] <MIN | MAX> [COUNT count]"

export const commands: ReadonlyArray<DataCommand> = [
  ...([["min", "lowest"], ["max", "highest"]] as const).flatMap(([end, which]) => [
    popping(
      `zpop${end}`,
      "key [count]",
      "5.0.0",
      ofOneKey(end === "max"),
      `Removes and returns the members with the ${which} scores.`,
      { flags: ["write", "fast"] }
    ),
    popping(
      `bzpop${end}`,
      "key [key ...] timeout:double",
      "5.0.0",
      ofAnyKey(end === "max"),
      `Removes and returns the member with the ${which} score, or waits for one.`,
      { flags: ["write", "noscript", "blocking", "fast"], keys: [1, -2, 1] }
    )
  ]),
  popping(
    "zmpop",
    COUNTED,
    "7.0.0",
    (words) => ofCountedKeys(words, 1),
    "Removes and returns members of the first sorted set that has any.",
    { flags: ["write"] }
  ),
  popping(
    "bzmpop",
    `timeout:double ${COUNTED}`,
    "7.0.0",
    (words) => timed(ofCountedKeys(words, 2), words[1]!),
    "Like ZMPOP, but waits for a member.",
    { flags: ["write", "blocking"] }
  )
]
