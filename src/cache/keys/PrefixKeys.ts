/** Lists and deletes the keys that begin with a prefix, page by page. */
import { Array as Arrays, Effect, Number as Numbers } from "effect"
import type { Query, Results, Scanned } from "../../access/Access.ts"
import * as Command from "../../contract/Command.ts"
import type * as Key from "../../contract/Key.ts"
import type { Decoded } from "../../contract/replies/EncodedReply.ts"
import type { ReadMode } from "../../node/Node.ts"

/** `Access` with effects, which fail with `R` for a read and with `W` for a write. */
export interface Sending<R, W> {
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

/** Maximum number of known keys that one request deletes. */
const KNOWN_AT_ONCE = 500

/** Maximum number of requests in flight for one deletion of known keys. */
const KNOWN_REQUESTS = 16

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
 * their results. Returns a log index that is not before any result that they have stored, nor
 * before any acknowledged write.
 */
export const invalidate = <R, W>(
  { write }: Sending<R, W>,
  prefix: Key.Key
): Effect.Effect<number, R | W> =>
  Effect.map(write(Command.encode({ _tag: "EndClaims", prefix })), ({ index }) => index)

/** Deletes the keys that `list` returns, unless they are written meanwhile. Returns how many. */
const removeListed = <R, W>(
  { write }: Sending<R, W>,
  list: Effect.Effect<Page, R>
): Effect.Effect<number, R | W> =>
  Effect.gen(function*() {
    let deleted = 0
    for (let old = yield* list; old.length > 0; old = yield* list) {
      let bytes = 0
      const watched = old.filter(({ key }) => (bytes += key.length) <= DELETED_AT_ONCE_BYTES)
      const words = Command.words("del", ...watched.map(({ key }) => key))
      const { answer } = yield* write(
        Command.encode({ _tag: "Transaction", watched, calls: [words] })
      )
      // If a key was written after it was listed, nothing was deleted. The next list leaves it out.
      if (answer._tag !== "List") continue
      deleted += watched.length
      if (watched.length === old.length) break
    }
    return deleted
  })

/**
 * Deletes those keys of each page that `select` returns, unless they were written after the index
 * `latest`. Returns how many.
 */
export const remove = <R, W>(
  requests: Sending<R, W>,
  prefix: Key.Key,
  latest: number,
  select: (page: Page) => Effect.Effect<Page, R> = Effect.succeed
): Effect.Effect<number, R | W> =>
  Effect.gen(function*() {
    let [deleted, cursor] = [0, 0]
    do {
      // A stale read would hide keys that have expired only by the clock of this node.
      const page = pageFrom(requests, prefix, cursor, "linearizable")
      deleted += yield* removeListed(
        requests,
        Effect.flatMap(page, ({ found, next }) => {
          cursor = next
          return select(found.filter(({ revision }) => revision <= latest))
        })
      )
    } while (cursor !== 0)
    return deleted
  })

/** Like `remove`, for keys that are known. */
export const removeKeys = <R, W>(
  requests: Sending<R, W>,
  all: ReadonlyArray<Key.Key>,
  latest: number
): Effect.Effect<number, R | W> =>
  Effect.forEach(Arrays.chunksOf(all, KNOWN_AT_ONCE), (keys) => {
    // The node has applied `latest`, so this needs no confirmation by the leader.
    const peek = requests.read({ _tag: "Fetch", keys, purpose: "Peek" }, "linearizable", true)
    return removeListed(
      requests,
      Effect.map(
        peek,
        ({ found }) =>
          keys.map((key, at) => ({ key, revision: found[at]?.revision ?? Infinity }))
            .filter(({ revision }) => revision <= latest)
      )
    )
  }, { concurrency: KNOWN_REQUESTS }).pipe(Effect.map(Numbers.sumAll))
