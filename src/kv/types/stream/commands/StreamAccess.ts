/** What the commands on streams share: their arguments, finding a stream, and their replies. */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import {
  access,
  collectionIn,
  entriesOf,
  lookUp,
  ofLimit,
  WRONG_TYPE
} from "../../../commands/DataCommand.ts"
import type { Database } from "../../../store/Database.ts"
import type { Entry, Stream } from "../Stream.ts"
import { streams } from "../Stream.ts"
import type { Id } from "../StreamId.ts"
import * as StreamId from "../StreamId.ts"
import type { Span } from "../Tuples.ts"
import { NAME_LIMIT_BYTES } from "../Tuples.ts"

export const INVALID_ID = "ERR Invalid stream ID specified as stream command argument"
export const NO_SUCH_KEY = "ERR no such key"

/** Parses an id that may also be "-" or "+", the least and the greatest. */
export const idOrEndOf = (word: Uint8Array, absent?: bigint): Id | undefined => {
  if (matches(word, "-")) return StreamId.MIN
  return matches(word, "+") ? StreamId.MAX : StreamId.parse(word, absent)
}

const PARENTHESIS = 0x28

/**
 * Parses a bound of an interval, which "(" excludes. Returns the nearest id inside, or an error.
 */
export const boundOf = (word: Uint8Array, side: "start" | "end"): Id | string => {
  const absent = side === "start" ? 0n : StreamId.PART_MAX
  if (word[0] !== PARENTHESIS) return idOrEndOf(word, absent) ?? INVALID_ID
  const excluded = StreamId.parse(word.subarray(1), absent)
  if (excluded === undefined) return INVALID_ID
  const id = side === "start" ? excluded + 1n : excluded - 1n
  return id < StreamId.MIN || id > StreamId.MAX ? `ERR invalid ${side} ID for the interval` : id
}

export interface Interval {
  readonly first: Id
  readonly last: Id
}

export const intervalOf = (start: Uint8Array, end: Uint8Array): Interval | string => {
  const [first, last] = [boundOf(start, "start"), boundOf(end, "end")]
  if (typeof first === "string") return first
  return typeof last === "string" ? last : { first, last }
}

/** Parses an integer, of which a negative one counts as 0. */
export const countOf = (word: Uint8Array): number | undefined => {
  const count = Integer.parse(word)
  return count === undefined ? undefined : Math.max(0, Number(count))
}

/** Parses the words from `from` on as ids; undefined if one of them is none. */
export function* idsOf(words: Words, from: number): Steps.StepsTo<ReadonlyArray<Id> | undefined> {
  const ids: Array<Id> = []
  for (let at = from; at < words.length; at++) {
    const id = StreamId.parse(words[at]!)
    if (id === undefined) return undefined
    if (ids.push(id) % Steps.WORDS_AT_ONCE === 0) yield
  }
  return ids
}

export const NAME_TOO_LONG = "ERR the name of a consumer group or a consumer is longer than " +
  `${NAME_LIMIT_BYTES} bytes. Use a shorter one`

/** The most streams, and the most ids of XCLAIM, in one request. They are looked up in one step. */
export const NAMED_LIMIT = 10_000

const tooMany = (what: string): string =>
  `ERR the request names more than ${NAMED_LIMIT} ${what}. Split it into several`
export const TOO_MANY_STREAMS = tooMany("streams")
export const TOO_MANY_ENTRIES = tooMany("entries")

const OF_LIMITS: ReadonlySet<string> = new Set([NAME_TOO_LONG, TOO_MANY_STREAMS, TOO_MANY_ENTRIES])

/** Replies the error of a parser. */
export const fail = (context: Context, error: string): void =>
  context.reply.error(OF_LIMITS.has(error) ? ofLimit(context, error) : error)

/** The name of a group or a consumer; undefined if it is too long. */
export const nameOf = (word: Uint8Array): string | undefined =>
  word.length > NAME_LIMIT_BYTES ? undefined : Latin1.decode(word, 0, word.length)

/** The key's stream, undefined if the key does not exist, or the error to reply. Not an access. */
export const peek = (store: Database, key: Key): Stream | undefined | string => {
  const record = store.find(key)
  if (record === undefined) return undefined
  return record.type.code === streams.code ? record.value as Stream : WRONG_TYPE
}

/** Like `peek`, but counts an access, for a write. */
export const accessStream = (store: Database, key: Key): Stream | undefined | string => {
  access({ store }, key)
  return peek(store, key)
}

/** Like `peek`, but counts an access, and a hit or a miss. */
export const lookUpStream = (context: Context, key: Key): Stream | undefined | string =>
  collectionIn(context, streams, lookUp(context, key))

/** The cost of a command on the stream at `keyIndex`; 0 if there is none. */
export const costAt =
  (
    keyIndex: number,
    cost: (stream: Stream, words: Words, store: Database) => number
  ): CommandCost =>
  (words, store) => {
    const stream = peek(store, keyAt(words, keyIndex))
    return typeof stream === "object" ? cost(stream, words, store) : 0
  }

/** A command that parses its arguments first, and replies the error that `parse` returns. */
export const parsed =
  <A extends object>(
    parse: (words: Words, context: Context) => A | string,
    run: (request: A, context: Context, words: Words) => Steps.Steps | void
  ): Run =>
  (words, context) => {
    const request = parse(words, context)
    return typeof request === "string" ? fail(context, request) : run(request, context, words)
  }

/** Number of entries that a write changes in one step, which takes some milliseconds. */
export const CHANGED_AT_ONCE = 256

/**
 * Calls `write` for each item, in steps, and returns for how many it has changed the stream. The
 * key gets this revision if there is one.
 */
export function* changeEach<A>(
  store: Database,
  key: Key,
  revision: number,
  items: ReadonlyArray<A>,
  write: (stream: Stream, item: A) => boolean | void
): Steps.StepsTo<number> {
  let changes = 0
  for (let from = 0; from < items.length; from += CHANGED_AT_ONCE) {
    if (from > 0) yield
    store.change(streams, key, revision, (stream) => {
      const part = items.slice(from, from + CHANGED_AT_ONCE)
      const { length } = part.filter((item) => write(stream, item) !== false)
      changes += length
      return length > 0
    })
  }
  return changes
}

export const replyId = (reply: Reply, id: Id): void => reply.text(StreamId.format(id))

/** Counters wrap around at 64 bits, as those of Redis do. */
export const replyCounter = (reply: Reply, counter: bigint | undefined): void =>
  counter === undefined ? reply.nil() : reply.integer(Integer.add(BigInt.asIntN(64, counter), 0)!)

/** Replying a field or a value costs as much as reading this many bytes, besides its own. */
const WORD_BYTES = 16

/** Returns the cost. */
export const replyEntry = (reply: Reply, entry: Entry): number => {
  reply.array(2)
  replyId(reply, entry.id)
  reply.array(entry.wordCount)
  entry.forEachWord((word) => reply.bulk(word))
  return entry.lengthBytes + WORD_BYTES * entry.wordCount
}

/** Replies in steps, so the span of a read must be of a copy of the stream. */
export const replyEntries = (reply: Reply, entries: Span<Entry>): Steps.Steps => {
  reply.array(entries.size)
  return Steps.over([entries.items()], (entry) => replyEntry(reply, entry))
}

export const { read, timed, write } = entriesOf("stream")
