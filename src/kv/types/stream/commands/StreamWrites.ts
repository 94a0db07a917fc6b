/** The commands that change the entries of a stream: XADD, XTRIM, XDEL and XSETID. */
import * as Integer from "../../../../base/bytes/Integer.ts"
import type { Steps } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { keyAt, matches, wrongArity } from "../../../../contract/Words.ts"
import * as CommandCost from "../../../commands/CommandCost.ts"
import type { Context } from "../../../commands/DataCommand.ts"
import { NOT_AN_INTEGER, SYNTAX_ERROR, UNCERTAIN } from "../../../commands/DataCommand.ts"
import type { History, Stream } from "../Stream.ts"
import { streams } from "../Stream.ts"
import type { Id } from "../StreamId.ts"
import * as StreamId from "../StreamId.ts"
import {
  accessStream,
  changeEach,
  idsOf,
  INVALID_ID,
  NO_SUCH_KEY,
  parsed,
  replyId,
  write
} from "./StreamAccess.ts"

/** The options of XTRIM, and those of XADD. */
interface Options {
  /** The number of entries to keep (MAXLEN), or the first id to keep (MINID). */
  kept?: number | Id
  isApproximate?: boolean
  /** The most entries to remove; 0 for any number. */
  limit?: number
  mustExist?: boolean
  /** The position of the first word that is no option. */
  end: number
}

/** Parses MAXLEN or MINID at `options.end` into `options`. Returns an error, if there is one. */
const parseStrategy = (words: Words, options: Options): string | undefined => {
  if (options.kept !== undefined) {
    return "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"
  }
  const isById = matches(words[options.end++]!, "minid")
  if (options.end + 1 < words.length) {
    options.isApproximate = matches(words[options.end]!, "~")
    if (options.isApproximate || matches(words[options.end]!, "=")) options.end++
  }
  const threshold = (isById ? StreamId.parse : Integer.parse)(words[options.end]!)
  if (threshold === undefined) return isById ? INVALID_ID : NOT_AN_INTEGER
  if (threshold < 0) return "ERR The MAXLEN argument must be >= 0."
  options.kept = isById ? threshold : Number(threshold)
  return undefined
}

const optionsOf = (words: Words, isAdding: boolean): Options | string => {
  const options: Options = { end: 2 }
  for (; options.end < words.length; options.end++) {
    const word = words[options.end]!
    const hasValue = options.end + 1 < words.length
    if (hasValue && (matches(word, "maxlen") || matches(word, "minid"))) {
      const error = parseStrategy(words, options)
      if (error !== undefined) return error
    } else if (hasValue && matches(word, "limit")) {
      const limit = Integer.parse(words[++options.end]!)
      if (limit === undefined) return NOT_AN_INTEGER
      if (limit < 0) return "ERR The LIMIT argument must be >= 0."
      options.limit = Number(limit)
    } else if (!isAdding) return SYNTAX_ERROR
    else if (matches(word, "nomkstream")) options.mustExist = true
    else break
  }
  return options
}

/** The error for options that do not go together. */
const conflictIn = ({ isApproximate, kept, limit }: Options, isAdding: boolean) => {
  if (kept === undefined && (limit ?? 0) > 0) {
    return "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
  }
  if (kept === undefined && !isAdding) {
    return "ERR syntax error, XTRIM must be called with a trimming strategy"
  }
  return limit !== undefined && isApproximate !== true
    ? "ERR syntax error, LIMIT cannot be used without the special ~ option"
    : undefined
}

/**
 * Returns how many entries were removed. "~" permits Redis to remove only whole nodes. Our leaves
 * differ between replicas, and removing any range is quick, so it changes nothing here.
 */
const trim = (stream: Stream, { kept, limit }: Options): number => {
  if (kept === undefined) return 0
  const { entries } = stream
  const surplus = typeof kept === "number" ? entries.size - kept : stream.before(kept).size
  return surplus > 0 ? entries.take(Math.min(surplus, limit || surplus)).remove() : 0
}

/** The id that XADD asks for: any, any at a given time ("5-*"), or this one. */
type Wanted = "any" | { readonly millis: bigint } | Id

const [HYPHEN, ASTERISK] = [0x2d, 0x2a]

const wantedOf = (word: Uint8Array): Wanted | undefined => {
  if (word.at(-1) !== ASTERISK) return StreamId.parse(word)
  if (word.length === 1) return "any"
  const isTime = word.indexOf(HYPHEN) === word.length - 2
  const id = isTime ? StreamId.parse(word.subarray(0, -2)) : undefined
  return id === undefined ? undefined : { millis: StreamId.millisOf(id) }
}

/** The id of a new entry, or the error to reply. */
const nextId = (wanted: Wanted, lastId: Id, nowMillis: number): Id | string => {
  if (lastId === StreamId.MAX) {
    return "ERR The stream has exhausted the last possible ID, unable to add more items"
  }
  const TOO_SMALL =
    "ERR The ID specified in XADD is equal or smaller than the target stream top item"
  if (typeof wanted === "bigint") return wanted > lastId ? wanted : TOO_SMALL
  const least = StreamId.make(wanted === "any" ? BigInt(nowMillis) : wanted.millis, 0n)
  const id = least > lastId ? least : lastId + 1n
  return wanted === "any" || StreamId.millisOf(id) === wanted.millis ? id : TOO_SMALL
}

const parseAdd = (words: Words) => {
  const options = optionsOf(words, true)
  if (typeof options === "string") return options
  const wanted = options.end < words.length ? wantedOf(words[options.end]!) : "any"
  if (wanted === undefined) return INVALID_ID
  const conflict = conflictIn(options, true)
  if (conflict !== undefined) return conflict
  const fields = words.slice(options.end + 1)
  if (fields.length === 0 || fields.length % 2 !== 0) return wrongArity("xadd")
  if (wanted === StreamId.MIN) return "ERR The ID specified in XADD must be greater than 0-0"
  return { fields, options, wanted }
}

const add = parsed(parseAdd, ({ fields, options, wanted }, { index, reply, store }, words) => {
  const key = keyAt(words, 1)
  const before = accessStream(store, key)
  if (typeof before === "string") return reply.error(before)
  if (before === undefined && options.mustExist === true) return reply.nil()
  const id = nextId(wanted, before?.history.lastId ?? StreamId.MIN, store.timeMillis)
  if (typeof id === "string") return reply.error(id)
  let trimmed = 0
  store.change(streams, key, index, (stream) => {
    stream.add(id, fields)
    trimmed = trim(stream, options)
  })
  store.notify("stream", "xadd", key)
  if (trimmed > 0) store.notify("stream", "xtrim", key)
  replyId(reply, id)
})

const parseTrim = (words: Words): Options | string => {
  const options = optionsOf(words, false)
  return typeof options === "string" ? options : conflictIn(options, false) ?? options
}

const trimOnly = parsed(parseTrim, (options, { index, reply, store }, words) => {
  const key = keyAt(words, 1)
  const before = accessStream(store, key)
  if (typeof before === "string") return reply.error(before)
  let trimmed = 0
  store.change(streams, key, index, (stream) => (trimmed = trim(stream, options)) > 0)
  if (trimmed > 0) store.notify("stream", "xtrim", key)
  reply.integer(trimmed)
})

function* remove(words: Words, { index, reply, store }: Context): Steps {
  const key = keyAt(words, 1)
  const before = accessStream(store, key)
  if (typeof before !== "object") {
    return before === undefined
      ? reply.integer(0)
      : reply.error(before)
  }
  const ids = yield* idsOf(words, 2)
  if (ids === undefined) return reply.error(INVALID_ID)
  const removed = yield* changeEach(store, key, index, ids, (stream, id) => stream.delete(id))
  if (removed > 0) store.notify("stream", "xdel", key)
  reply.integer(removed)
}

const parseHistory = (words: Words): Partial<History> & Pick<History, "lastId"> | string => {
  const lastId = StreamId.parse(words[2]!)
  if (lastId === undefined) return INVALID_ID
  const given: { lastId: Id; deletedId?: Id; added?: bigint } = { lastId }
  for (let at = 3; at < words.length; at += 2) {
    const [option, value] = [words[at]!, words[at + 1]]
    if (value !== undefined && matches(option, "entriesadded")) {
      const added = Integer.parse(value)
      if (added === undefined) return NOT_AN_INTEGER
      if (added < 0) return "ERR entries_added must be positive"
      given.added = BigInt(added)
    } else if (value !== undefined && matches(option, "maxdeletedid")) {
      const deletedId = StreamId.parse(value)
      if (deletedId === undefined) return INVALID_ID
      if (lastId < deletedId) {
        return "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id"
      }
      if (deletedId === StreamId.MIN) delete given.deletedId
      else given.deletedId = deletedId
    } else return SYNTAX_ERROR
  }
  return given
}

const setHistory = parsed(parseHistory, (given, { reply, store }, words) => {
  const key = keyAt(words, 1)
  const before = accessStream(store, key) ?? NO_SUCH_KEY
  if (typeof before === "string") return reply.error(before)
  const { last, size } = before.entries
  if (last !== undefined && given.lastId < last.id) {
    return reply.error("ERR The ID specified in XSETID is smaller than the target stream top item")
  }
  if (given.added !== undefined && given.added < size) {
    return reply.error(
      "ERR The entries_added specified in XSETID is smaller than the target stream length"
    )
  }
  // The key keeps its revision, because in Redis only a change of the entries ends a WATCH.
  store.change(streams, key, store.revision(key), (stream) => {
    stream.history = { ...stream.history, ...given }
  })
  store.notify("stream", "xsetid", key)
  reply.simple("OK")
})

const TRIMMING = "<MAXLEN | MINID> [= | ~] threshold [LIMIT count]"
const TRIMS = { tips: UNCERTAIN, differs: "`~` trims as exactly as `=` does." } as const

export const commands = [
  write(
    "xadd",
    `key [NOMKSTREAM] [${TRIMMING}] <* | id> field value [field value ...]`,
    "string | nil",
    "5.0.0",
    add,
    "Appends an entry to a stream.",
    TRIMS
  ),
  write(
    "xtrim",
    `key ${TRIMMING}`,
    "integer",
    "5.0.0",
    trimOnly,
    "Deletes entries from the beginning of a stream.",
    { ...TRIMS, flags: ["write"], access: "RW delete", work: CommandCost.little }
  ),
  write("xdel", "key id [id ...]", "integer", "5.0.0", remove, "Deletes entries of a stream.", {
    flags: ["write", "fast"],
    access: "RW delete"
  }),
  write(
    "xsetid",
    "key last-id [ENTRIESADDED entries-added:integer] [MAXDELETEDID max-deleted-id]",
    "OK",
    "5.0.0",
    setHistory,
    "Sets the last id and the counters of a stream."
  )
]
