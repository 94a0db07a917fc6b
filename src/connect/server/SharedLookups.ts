/**
 * Answers the lookups of one `Lookups` message (Protocol.ts), which wait for the node together.
 * Each gets the answer that it would get alone, at the same moment. So a lookup that is denied,
 * too long or overdue neither fails another one, nor delays it until a later write is applied.
 */
import type { Fetch, Fetched } from "../../access/Access.js"
import * as Queries from "../../access/node/Queries.js"
import * as StoreReads from "../../access/node/StoreReads.js"
import type { Key } from "../../contract/Key.js"
import { tooLarge } from "../../contract/replies/ErrorTexts.js"
import type { Rights } from "../../kv/acl/Permissions.js"
import type { Store } from "../../kv/store/Store.js"
import type { Node, ReadMode, ReadOutcome } from "../../node/Node.js"
import type { Told } from "../Protocol.js"
import * as Protocol from "../Protocol.js"
import * as Authorization from "./Authorization.js"
import type { ReplyQueue } from "./ReplyQueue.js"

export interface Lookup {
  readonly query: Fetch
  /** Ends the request. With `isShared`, it sends no reply, because a `Found` has the result. */
  readonly settle: (told: Told, isShared?: true) => void
  /** Serves it as a `Read` that has been confirmed already. */
  readonly serveAlone: () => void
}

interface Link {
  readonly store: Store
  readonly replies: ReplyQueue
  /** Grants a read only while `replies` has room. */
  readonly read: Node["Service"]["read"]
  readonly rights: () => Rights
}

export const REPLY_TOO_LONG = Protocol.rejected(
  tooLarge("reply is longer", `${Protocol.REPLY_LIMIT_BYTES} bytes. Read less at once`)
)

export const sizeOf = (found: Fetched["found"]): number =>
  found.reduce((sum, each) => sum + (each?.value.length ?? 0), 0)

const keysOf = (lookups: ReadonlyArray<Lookup>): ReadonlyArray<Key> => {
  const all: Array<Key> = []
  for (const { query } of lookups) for (const key of query.keys) all.push(key)
  return all
}

/** `id` is that of the first lookup. */
export const serve = (
  { read, replies, rights, store }: Link,
  id: number,
  lookups: ReadonlyArray<Lookup>,
  mode: ReadMode
): void => {
  let next = 0
  /** The results of the lookups before `next` that have no reply yet, and their size. */
  let found: Array<Fetched["found"]> = []
  let bytes = 0
  let timeMillis = 0
  const reply = (): void => {
    if (found.length === 0) return
    replies.add(id + next - found.length, { _tag: "Found", found, timeMillis })
    found = []
    bytes = 0
  }
  const look = ({ query, serveAlone, settle }: Lookup, nowMillis: number | undefined): void => {
    const refusal = Authorization.toRead(rights(), query)
    // The values are encoded before the node applies another entry.
    const fetch = (): Fetched => Queries.fetch(store, query, undefined, Queries.borrow)
    const value = refusal ?? StoreReads.attempt(store.overdue, mode, nowMillis, fetch)
    if (typeof value !== "object") {
      reply()
      return value === StoreReads.NEEDS_TIME ? serveAlone() : settle(Protocol.rejected(value))
    }
    Queries.count(store, query, value)
    const size = sizeOf(value.found)
    if (size > Protocol.REPLY_LIMIT_BYTES) {
      reply()
      return settle(REPLY_TOO_LONG)
    }
    found.push(value.found)
    bytes += size
    timeMillis = value.timeMillis
    settle({ _tag: "Result", result: { _tag: "Fetch", value } }, true)
  }
  const granted = (outcome: ReadOutcome): void => {
    if (outcome._tag === "Refused") {
      return lookups.slice(next).forEach(({ settle }) => settle(outcome))
    }
    for (; next < lookups.length && replies.hasRoomAfter(bytes); next++) {
      look(lookups[next]!, outcome.nowMillis)
    }
    reply()
    // The store never returns to an older state, so the others need no further confirmation.
    if (next < lookups.length) read(granted, "stale", keysOf(lookups.slice(next)))
  }
  read(granted, mode, keysOf(lookups))
}
