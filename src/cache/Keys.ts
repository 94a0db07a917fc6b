/**
 * Functions on all keys with a common prefix. `withPrefix`, `size` and `deletePrefix` look at every
 * key of the cache, 500 keys at a time. So use them for maintenance, and not in every request of an
 * application.
 */
import { Effect, Option, Stream } from "effect"
import type { Scanned } from "../access/Access.js"
import * as Command from "../kv/Command.js"
import * as Key from "../kv/Key.js"
import * as Levels from "../kv/Levels.js"
import type { ReadMode } from "../node/Node.js"
import * as Arguments from "./Arguments.js"
import { Invalid } from "./CacheError.js"
import type { RaftCache, ReadError, WriteError } from "./CacheService.js"
import * as KeyRequests from "./KeyRequests.js"
import * as Requests from "./Requests.js"

export { changes } from "./Changes.js"
export type { Change, ChangesOptions, Position } from "./Changes.js"

/** Maximum total length of the keys in one deletion. A page of long keys exceeds a log entry. */
const DELETED_AT_ONCE_BYTES = 1024 * 1024

type Found = Scanned["found"][number]

/**
 * Returns the page from `cursor` on, with the keys that begin with `prefix`. Only the read of the
 * first page waits until the node's state is current. Later pages need not wait: a key that exists
 * during the whole listing existed when the first page was read, so this node has it.
 */
const pageFrom = (
  { read }: Requests.Requests,
  prefix: Key.Key,
  cursor: number,
  reads?: ReadMode
): Effect.Effect<Scanned, ReadError> => read({ _tag: "Scan", prefix, cursor }, reads, cursor !== 0)

/** All keys that begin with `prefix`, page by page. */
const pages = (prefix: string): Stream.Stream<ReadonlyArray<Found>, ReadError, RaftCache> =>
  Stream.unwrap(Effect.gen(function*() {
    const checked = yield* Arguments.key(prefix)
    const requests = yield* Requests.ofService
    return Stream.paginateEffect(0, (cursor) =>
      Effect.map(
        pageFrom(requests, checked, cursor),
        ({ found, next }) => [found, next === 0 ? Option.none() : Option.some(next)]
      ))
  }))

const textOf = ({ key }: Found): string => KeyRequests.textOf({ value: Key.toBytes(key) })

/**
 * Returns the keys that begin with `prefix`, in no order. A key that exists during the whole
 * listing appears once; one that is created or deleted meanwhile may appear or not.
 *
 * ```ts
 * const sessions = yield* Stream.runCollect(Keys.withPrefix("session:"))
 * ```
 */
export const withPrefix = (prefix: string): Stream.Stream<string, ReadError, RaftCache> =>
  Stream.mapConcat(pages(prefix), (found) => found.map(textOf))

/**
 * Returns the number of keys that begin with `prefix`, by default of all keys. Keys that are
 * created or deleted meanwhile may be counted or not.
 *
 * ```ts
 * const users = yield* Keys.size("user:")
 * ```
 */
export const size = (prefix = ""): Effect.Effect<number, ReadError, RaftCache> =>
  Stream.runFold(pages(prefix), 0, (sum, found) => sum + found.length)

/**
 * Keeps the computations of `getOrSet` that are under way for keys with this prefix from storing
 * their results, if the feature level allows it. Returns a log index that is not before any result
 * that they have stored, nor before any acknowledged write.
 */
const invalidate = (
  { level, read, write }: Requests.Requests,
  prefix: Key.Key
): Effect.Effect<number, WriteError> =>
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
 * Deletes the keys that begin with `prefix`, in steps, and returns how many were deleted. A key
 * that is written after the deletion has begun is not deleted. As after `delete`, a `getOrSet` that
 * is under way for such a key does not store its result. Fails with `Invalid` if `prefix` is empty.
 *
 * ```ts
 * const deleted = yield* Keys.deletePrefix("session:")
 * ```
 */
export const deletePrefix = (prefix: string): Effect.Effect<number, WriteError, RaftCache> =>
  Effect.gen(function*() {
    if (prefix === "") return yield* new Invalid({ message: "the prefix is empty" })
    const checked = yield* Arguments.key(prefix)
    const requests = yield* Requests.ofService
    const { write } = requests
    const latest = yield* invalidate(requests, checked)
    let deleted = 0
    for (let cursor: number | undefined = 0; cursor !== undefined;) {
      // A stale read would hide keys that have expired only by the clock of this node.
      const page: Scanned = yield* pageFrom(requests, checked, cursor, "linearizable")
      const old = page.found.filter(({ revision }) => revision <= latest)
      let bytes = 0
      const watched = old.filter(({ key }) => (bytes += key.length) <= DELETED_AT_ONCE_BYTES)
      if (watched.length > 0) {
        const words = Command.words("del", ...watched.map(({ key }) => key))
        const { answer } = yield* write(Requests.transaction([words], watched))
        // If a key was written after the page was read, nothing was deleted. So read the page
        // again. The filter above then leaves that key out.
        if (answer._tag !== "List") continue
        deleted += watched.length
      }
      if (watched.length === old.length) cursor = page.next === 0 ? undefined : page.next
    }
    return deleted
  })
