/** The commands that read the entries of streams: XLEN, XRANGE, XREVRANGE and XREAD. */
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import type { Steps } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { tooLong } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { DataCommand, Run } from "../../../commands/DataCommand.ts"
import { LOOKS, NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import type { Waits } from "../../../commands/Wait.ts"
import type { Database } from "../../../store/Database.ts"
import type { Entry, Stream } from "../Stream.ts"
import { streams } from "../Stream.ts"
import type { Id } from "../StreamId.ts"
import * as StreamId from "../StreamId.ts"
import type { Span } from "../Tuples.ts"
import * as ReadRequest from "./ReadRequest.ts"
import {
  costAt,
  countOf,
  intervalOf,
  lookUpStream,
  parsed,
  peek,
  read,
  replyEntries
} from "./StreamAccess.ts"

const length: Run = (words, context) => {
  const stream = lookUpStream(context, keyAt(words, 1))
  if (typeof stream === "string") return context.reply.error(stream)
  context.reply.integer(stream?.entries.size ?? 0)
}

const parseRange = (words: Words, isReversed: boolean) => {
  const interval = isReversed ? intervalOf(words[3]!, words[2]!) : intervalOf(words[2]!, words[3]!)
  if (typeof interval === "string") return interval
  let count: number | undefined = Infinity
  for (let at = 4; at < words.length; at += 2) {
    if (!matches(words[at]!, "count") || at + 1 === words.length) return SYNTAX_ERROR
    count = countOf(words[at + 1]!)
    if (count === undefined) return NOT_AN_INTEGER
  }
  const select = (stream: Stream): Span<Entry> => {
    const entries = stream.between(interval.first, interval.last)
    return (isReversed ? entries.reversed() : entries).take(count)
  }
  return { count, select }
}

const range = (name: string, bounds: string, isReversed: boolean, summary: string): DataCommand => {
  const parse = (words: Words) => parseRange(words, isReversed)
  const run = parsed(parse, ({ count, select }, context, words) => {
    const { reply, store: { limits: { repliedBytes } } } = context
    const stream = lookUpStream(context, keyAt(words, 1))
    if (typeof stream !== "object") {
      return stream === undefined
        ? reply.array(0)
        : reply.error(stream)
    }
    if (count === 0) return reply.nilArray()
    const entries = select(streams.copy(stream))
    if (entries.lengthBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
    return replyEntries(reply, entries)
  })
  const work = costAt(1, (stream, words) => {
    const request = parse(words)
    return typeof request === "string" ? 0 : request.select(stream).workBytes
  })
  const syntax = `key ${bounds} [COUNT count]`
  return read(name, syntax, "array | nil", "5.0.0", run, summary, { flags: ["readonly"], work })
}

const parseRead = ReadRequest.parser(false)

type Found = ReadonlyArray<readonly [Key, Span<Entry>]>

/**
 * The streams that have entries to return, with these entries, which later writes do not change.
 */
const find = ({ count, sources }: ReadRequest.ReadRequest, store: Database): Found =>
  sources.flatMap(({ after, isLast, key }) => {
    const stream = peek(store, key)
    if (typeof stream !== "object" || typeof after !== "bigint") return []
    const later = streams.copy(stream).after(after)
    const entries = isLast ? later.reversed().take(1) : later.take(count)
    return entries.size === 0 ? [] : [[key, entries] as const]
  })

function* replyFound(reply: Reply, found: Found): Steps {
  reply.keyed(found.length)
  for (const [at, [key, entries]] of found.entries()) {
    if (at > 0) yield
    reply.keyedPair()
    reply.text(key)
    yield* replyEntries(reply, entries)
  }
}

const readMany = parsed(parseRead, (request, context) => {
  const { reply, store } = context
  for (const { after, key } of request.sources) {
    const stream = lookUpStream(context, key)
    if (typeof stream === "string") return reply.error(stream)
    if (typeof after === "string") return reply.error(after)
  }
  // Redis looks each key up twice, which its statistics and events show.
  for (const { key } of request.sources) store.lookUp(key)
  const found = find(request, store)
  if (found.length === 0) return reply.nilArray()
  const { repliedBytes } = store.limits
  const lengthBytes = found.reduce((sum, [, entries]) => sum + entries.lengthBytes, 0)
  return lengthBytes > repliedBytes ? reply.error(tooLong(repliedBytes)) : replyFound(reply, found)
})

const readCost: CommandCost = (words, store) => {
  const request = parseRead(words, { featureLevel: store.featureLevel })
  if (typeof request === "string") return 0
  return find(request, store).reduce((sum, [, entries]) => sum + entries.workBytes, 0)
}

/** The request with each "$" replaced by the last id of its stream. */
const pin = (words: Words, { sources }: ReadRequest.ReadRequest, store: Database): Words =>
  words.map((word, at) => {
    const source = sources[at - (words.length - sources.length)]
    if (source === undefined || source.after !== undefined) return word
    const stream = peek(store, source.key)
    const lastId = typeof stream === "object" ? stream.history.lastId : StreamId.MIN
    return Latin1.encode(StreamId.format(lastId))
  })

const waits: Waits = (words) => {
  const request = parseRead(words)
  if (typeof request === "string" || request.timeoutMillis === undefined) return undefined
  const least = new Map<Key, Id>()
  for (const { after = StreamId.MAX, key } of request.sources) {
    if (typeof after === "string") return undefined
    if (after <= (least.get(key) ?? StreamId.MAX)) least.set(key, after)
  }
  return {
    timeoutMillis: request.timeoutMillis,
    keys: [...least.keys()],
    queue: `entries ${Array.from(least, ([key, id]) => `${key.length} ${key} ${id}`).join(" ")}`,
    typeCode: streams.code,
    takes: 0,
    available: (store, key) => {
      const stream = peek(store, key)
      return typeof stream === "object" ? stream.after(least.get(key)!).size : 0
    },
    pinned: (store) => pin(words, request, store)
  }
}

export const commands = [
  read("xlen", "key", "integer", "5.0.0", length, "Returns the number of entries in a stream.", {
    access: LOOKS
  }),
  range("xrange", "start:string end:string", false, "Returns the entries within a range of ids."),
  range("xrevrange", "end:string start:string", true, "Like XRANGE, but in reverse order."),
  read(
    "xread",
    "[COUNT count] [BLOCK milliseconds] <STREAMS key [key ...] id [id ...]>",
    "map | nil",
    "5.0.0",
    readMany,
    "Returns the entries after given ids from several streams, or waits for one.",
    {
      flags: ["readonly", "blocking"],
      work: readCost,
      waits,
      differs: "Also supports the id `+` of Redis 7.4."
    }
  )
]
