/** Lists and deletes the keys that begin with a prefix, page by page. */
import { Effect } from "effect"
import * as Command from "../contract/Command.js"
import type * as Key from "../contract/Key.js"
import * as Levels from "../contract/Levels.js"
import type { Decoded } from "../contract/replies/EncodedReply.js"
import type { ReadMode } from "../node/Node.js"
import type { Query, Results, Scanned } from "./Access.js"

/** `Access` with effects, which fail with `R` for a read and with `W` for a write. */
export interface Sending<R, W> {
  readonly level: () => number
  readonly read: <Q extends Query>(
    query: Q,
    reads?: ReadMode,
    isCurrent?: boolean
  ) => Effect.Effect<Results[Q["_tag"]], R>
  /** An error reply is a failure. */
  readonly write: (
    command: Uint8Array
  ) => Effect.Effect<{ readonly index: number; readonly answer: Decoded }, W>
}

/** Maximum total length of the keys in one deletion. A page of long keys exceeds a log entry. */
const DELETED_AT_ONCE_BYTES = 1024 * 1024

export type Page = Scanned["found"]

/**
 * Returns the page from `cursor` on, with the keys that begin with `prefix`. Only the read of the
 * first page waits until the node's state is current. Later pages need not wait: a key that exists
 * during the whole listing existed when the first page was read, so this node has it.
 */
export const pageFrom = <R, W>(
  { read }: Sending<R, W>,
  prefix: Key.Key,
  cursor: number,
  reads?: ReadMode
): Effect.Effect<Scanned, R> => read({ _tag: "Scan", prefix, cursor }, reads, cursor !== 0)

/**
 * Keeps the loads and computations that are under way for keys with this prefix from storing
 * their results, if the feature level allows it. Returns a log index that is not before any result
 * that they have stored, nor before any acknowledged write.
 */
const invalidate = <R, W>(
  { level, read, write }: Sending<R, W>,
  prefix: Key.Key
): Effect.Effect<number, R | W> =>
  Effect.gen(function*() {
    const isSupported = (): boolean => level() >= Levels.CLAIMS_END_BY_PREFIX
    if (!isSupported()) {
      // A node that has just started learns the level of the cluster only by catching up.
      const { appliedIndex } = yield* read({ _tag: "Status" }, "linearizable")
      if (!isSupported()) return appliedIndex
    }
    return (yield* write(Command.encode({ _tag: "EndClaims", prefix }))).index
  })

/**
 * Deletes those keys of each page that `select` returns, unless they were written after the start.
 * Returns how many.
 */
export const remove = <R, W>(
  requests: Sending<R, W>,
  prefix: Key.Key,
  select: (page: Page) => Effect.Effect<Page, R> = Effect.succeed
): Effect.Effect<number, R | W> =>
  Effect.gen(function*() {
    const { write } = requests
    const latest = yield* invalidate(requests, prefix)
    let deleted = 0
    for (let cursor: number | undefined = 0; cursor !== undefined;) {
      // A stale read would hide keys that have expired only by the clock of this node.
      const page: Scanned = yield* pageFrom(requests, prefix, cursor, "linearizable")
      const old = yield* select(page.found.filter(({ revision }) => revision <= latest))
      let bytes = 0
      const watched = old.filter(({ key }) => (bytes += key.length) <= DELETED_AT_ONCE_BYTES)
      if (watched.length > 0) {
        const words = Command.words("del", ...watched.map(({ key }) => key))
        const { answer } = yield* write(
          Command.encode({ _tag: "Transaction", watched, calls: [words] })
        )
        // If a key was written after the page was read, nothing was deleted. So read the page
        // again. The filter above then leaves that key out.
        if (answer._tag !== "List") continue
        deleted += watched.length
      }
      if (watched.length === old.length) cursor = page.next === 0 ? undefined : page.next
    }
    return deleted
  })
