/**
 * What follows the entries of a stream, from a file or from a server. Redis loads, serves and saves
 * a stream whose counters contradict its entries. The cluster refuses those, so they are corrected.
 */
import type { History } from "../../kv/types/stream/Stream.ts"
import * as StreamId from "../../kv/types/stream/StreamId.ts"
import type { Command } from "../../live/RedisClient.ts"

/** The entries that were copied. */
export interface Entries {
  count: bigint
  lastId: StreamId.Id
}

export interface StreamEnd {
  readonly commands: ReadonlyArray<Command>
  /** Says what was corrected. */
  readonly remark: string | undefined
}

const max = (one: bigint, other: bigint): bigint => one > other ? one : other

/** `history` and `length` are what the source says about the stream. */
export const of = (key: string, entries: Entries, history: History, length: bigint): StreamEnd => {
  const lastId = max(history.lastId, entries.lastId)
  const last = StreamId.format(lastId)
  const deleted = history.deletedId > lastId ? last : StreamId.format(history.deletedId)
  const added = max(history.added, entries.count)
  const corrections = [
    ["length", length, entries.count],
    ["entries-added", history.added, added],
    ["last-generated-id", StreamId.format(history.lastId), last],
    ["max-deleted-entry-id", StreamId.format(history.deletedId), deleted]
  ].flatMap(([name, was, is]) => was === is ? [] : [`${name} from ${was} to ${is}`])
  return {
    commands: [
      // A stream without entries exists, too. Redis makes it in this way when it rewrites its log.
      ...entries.count === 0n ? [["XADD", key, "MAXLEN", "0", "0-1", "", ""]] : [],
      ["XSETID", key, last, "ENTRIESADDED", `${added}`, "MAXDELETEDID", deleted]
    ],
    remark: corrections.length === 0
      ? undefined
      : "all entries are copied, but the stream's counters did not match them. Corrected: " +
        corrections.join(", ")
  }
}
