/**
 * Answers the lookups of one `Lookups` message (Protocol.ts), which wait for the node together.
 * Each gets the answer that it would get alone. A lookup that is denied, long or overdue neither
 * fails another one, nor delays a short one until a later write is applied.
 */
import type { Fetch, Fetched } from "../../access/Access.ts"
import * as Queries from "../../access/replica/Queries.ts"
import * as StoreReads from "../../access/replica/StoreReads.ts"
import type { Key } from "../../contract/Key.ts"
import { tooLarge } from "../../contract/replies/ErrorTexts.ts"
import type { Rights } from "../../kv/acl/Permissions.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Node, ReadMode, ReadOutcome } from "../../node/Node.ts"
import type { Told } from "../Protocol.ts"
import * as Protocol from "../Protocol.ts"
import * as Authorization from "./Authorization.ts"
import type { ReplyQueue } from "./ReplyQueue.ts"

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

/** Values up to this size are not put off for the long ones before them. */
const SHORT_BYTES = 4 * 1024

export const REPLY_TOO_LONG = Protocol.rejected(
  tooLarge("reply is longer", `${Protocol.REPLY_LIMIT_BYTES} bytes. Read less at once`)
)

export const sizeOf = (found: Fetched["found"]): number =>
  found.reduce((sum, each) => sum + (each?.value.length ?? 0), 0)

/** Answers the lookups now that the node has granted them. `id` is that of the first one. */
const answer = (
  { replies, rights, store }: Link,
  id: number,
  lookups: ReadonlyArray<Lookup>,
  mode: ReadMode,
  nowMillis: number | undefined
): void => {
  /** The results that have no reply yet, and the size of their values. */
  let found: Array<Fetched["found"]> = []
  let bytes = 0
  let timeMillis = 0
  const replyBefore = (end: number): void => {
    if (found.length > 0) replies.add(id + end - found.length, { _tag: "Found", found, timeMillis })
    found = []
    bytes = 0
  }
  lookups.forEach(({ query, serveAlone, settle }, at) => {
    const refusal = Authorization.toRead(rights(), query)
    // The values are encoded before the node applies another entry.
    const fetch = (): Fetched => Queries.fetch(store, query, undefined, Queries.borrow)
    const value = refusal ?? StoreReads.attempt(store.overdue, mode, nowMillis, fetch)
    const size = typeof value === "object" ? sizeOf(value.found) : 0
    const hasRoom = size <= SHORT_BYTES || replies.hasRoomAfter(bytes)
    if (typeof value !== "object" || size > Protocol.REPLY_LIMIT_BYTES || !hasRoom) {
      replyBefore(at)
      if (refusal !== undefined) return settle(Protocol.rejected(refusal))
      return size > Protocol.REPLY_LIMIT_BYTES ? settle(REPLY_TOO_LONG) : serveAlone()
    }
    Queries.count(store, query, value)
    found.push(value.found)
    bytes += size
    timeMillis = value.timeMillis
    settle({ _tag: "Result", result: { _tag: "Fetch", value } }, true)
  })
  replyBefore(lookups.length)
}

/** `id` is that of the first lookup. */
export const serve = (
  link: Link,
  id: number,
  lookups: ReadonlyArray<Lookup>,
  mode: ReadMode
): void => {
  const keys: Array<Key> = []
  for (const { query } of lookups) for (const key of query.keys) keys.push(key)
  const granted = (outcome: ReadOutcome): void =>
    outcome._tag === "Refused"
      ? lookups.forEach(({ settle }) => settle(outcome))
      : answer(link, id, lookups, mode, outcome.nowMillis)
  link.read(granted, mode, keys)
}
