/**
 * How `raftcache import` copies lists, sets, sorted sets and streams: page by page, with ordinary
 * commands. Each type is a generator that yields a read of the source and receives its reply.
 */
import { Array as Arrays } from "effect"
import { PRODUCERS } from "../../kv/rdb/StreamReader.ts"
import type { History } from "../../kv/types/stream/Stream.ts"
import type { Command } from "../../live/RedisClient.ts"
import type { Value } from "../../wire/RespValue.ts"
import { inCommands } from "./Piece.ts"
import * as StreamEnd from "./StreamEnd.ts"

/** What the copy of one key shares with its caller. */
export interface Copy {
  readonly key: string
  /** The number of items to ask for. It is that of the last reply until the next read. */
  count: number
  /** Commands for the cluster. The caller sends and removes them before each read. */
  readonly writes: Array<Command>
  /** For the last piece (Piece.ts). */
  remark?: string | undefined
  omitted?: string | undefined
}

/**
 * A read that asks for `copy.count` items, if it has pages. After a reply that was too long, it is
 * called again, with a lower count.
 */
export type Read = () => Command

/** Returns false if the key was replaced meanwhile, so that the pages do not belong together. */
export type Reader = Generator<Read, boolean, Value>

type Texts = ReadonlyArray<string>

function* list(copy: Copy): Reader {
  const { key, writes } = copy
  for (let from = 0;;) {
    const items = (yield () => ["LRANGE", key, `${from}`, `${from + copy.count - 1}`]) as Texts
    writes.push(...inCommands(["RPUSH", key], items.map((item) => [item])))
    if (items.length < copy.count) return true
    from += copy.count
  }
}

/** `wordsEach` is the number of words that an item has in the reply of `scan`. */
const scanned = (scan: string, add: string, wordsEach: number) =>
  function*(copy: Copy): Reader {
    const { key, writes } = copy
    let cursor = "0"
    do {
      const page = (yield () => [scan, key, cursor, "COUNT", `${copy.count}`]) as [string, Texts]
      // ZSCAN has the score after its member, and ZADD before it.
      const items = Arrays.chunksOf(page[1], wordsEach).map(Arrays.reverse)
      writes.push(...inCommands([add, key], items))
      cursor = page[0]
    } while (cursor !== "0")
    return true
  }

const SEQUENCE_BITS = 64n

const numberOf = (id: string): bigint => {
  const [millis, sequence] = id.split("-").map(BigInt)
  return millis! << SEQUENCE_BITS | sequence!
}

const idOf = (number: bigint): string => `${number >> SEQUENCE_BITS}-${BigInt.asUintN(64, number)}`

const LAST_ID = (1n << 2n * SEQUENCE_BITS) - 1n

/**
 * Passes all rows of a read by ids to `take`. Each row begins with its id. Returns the last id, or
 * 0 if there are no rows.
 */
function* byIds<Row extends readonly [id: string, ...rest: ReadonlyArray<Value>]>(
  copy: Copy,
  read: (start: string, count: string) => Command,
  take: (row: Row) => void
): Generator<Read, bigint, Value> {
  let last = 0n
  while (last < LAST_ID) {
    const rows = (yield () => read(idOf(last + 1n), `${copy.count}`)) as ReadonlyArray<Row>
    rows.forEach(take)
    if (rows.length > 0) last = numberOf(rows.at(-1)![0])
    if (rows.length < copy.count) break
  }
  return last
}

const fieldsOf = (reply: Value): Readonly<Record<string, Value | undefined>> =>
  Object.fromEntries(Arrays.chunksOf(reply as ReadonlyArray<Value>, 2))

/** The option with this value, unless the source does not know the value. */
const option = (name: string, value: Value | undefined): Command =>
  value === undefined || value === null ? [] : [name, String(value)]

type Entry = readonly [id: string, fields: Texts]

function* stream(copy: Copy): Reader {
  const { key, writes } = copy
  let count = 0n
  let first: string | undefined
  let last: string | undefined
  const lastId = yield* byIds<Entry>(
    copy,
    (start, limit) => ["XRANGE", key, start, "+", "COUNT", limit],
    ([id, fields]) => {
      count++
      first ??= id
      last = id
      writes.push(["XADD", key, id, ...fields])
    }
  )
  const info = fieldsOf(yield () => ["XINFO", "STREAM", key])
  // Servers before Redis 7.0 have only the first of these.
  const history: History = {
    lastId: numberOf(String(info["last-generated-id"])),
    deletedId: numberOf(String(info["max-deleted-entry-id"] ?? "0-0")),
    added: BigInt(String(info["entries-added"] ?? count))
  }
  const idAt = (field: string): string | undefined => (info[field] as Entry | null)?.[0]
  const hasChanged = idAt("first-entry") !== first || idAt("last-entry") !== last
  if (hasChanged && (history.lastId < lastId || history.added < count)) return false
  const length = hasChanged ? count : BigInt(String(info["length"]))
  const { commands, remark } = StreamEnd.of(key, { count, lastId }, history, length)
  writes.push(...commands)
  copy.remark = remark
  if (Number(info["pids-tracked"]) > 0) copy.omitted = PRODUCERS
  if (info["groups"] === 0) return true
  for (const each of (yield () => ["XINFO", "GROUPS", key]) as ReadonlyArray<Value>) {
    yield* group(copy, fieldsOf(each))
  }
  return true
}

function* group(copy: Copy, info: ReturnType<typeof fieldsOf>): Generator<Read, void, Value> {
  const { key, writes } = copy
  const name = String(info["name"])
  const read = option("ENTRIESREAD", info["entries-read"])
  writes.push(["XGROUP", "CREATE", key, name, String(info["last-delivered-id"]), ...read])
  for (const each of (yield () => ["XINFO", "CONSUMERS", key, name]) as ReadonlyArray<Value>) {
    writes.push(["XGROUP", "CREATECONSUMER", key, name, String(fieldsOf(each)["name"])])
  }
  yield* byIds<[string, string, number, number]>(
    copy,
    (start, count) => ["XPENDING", key, name, start, "+", count],
    ([id, consumer, idleMillis, deliveries]) => {
      const state = [...option("IDLE", idleMillis), ...option("RETRYCOUNT", deliveries)]
      writes.push(["XCLAIM", key, name, consumer, "0", id, ...state, "FORCE", "JUSTID"])
    }
  )
}

/** By the reply of TYPE. */
export const readers: ReadonlyMap<Value, (copy: Copy) => Reader> = new Map([
  ["list", list],
  ["set", scanned("SSCAN", "SADD", 1)],
  ["zset", scanned("ZSCAN", "ZADD", 2)],
  ["stream", stream]
])
