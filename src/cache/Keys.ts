/**
 * Functions on all keys with a common prefix. `withPrefix`, `size` and `deletePrefix` look at every
 * key of the cache, 500 keys at a time. So use them for maintenance, and not in every request of an
 * application.
 */
import { Effect, Option, Stream } from "effect"
import type { Scanned } from "../access/Access.js"
import * as PrefixKeys from "../access/PrefixKeys.js"
import * as Key from "../contract/Key.js"
import * as Arguments from "./Arguments.js"
import { Invalid } from "./CacheError.js"
import type { RaftCache, ReadError, WriteError } from "./CacheService.js"
import * as KeyRequests from "./KeyRequests.js"
import * as Requests from "./Requests.js"

export { changes } from "./Changes.js"
export type { Change, ChangesOptions, Position } from "./Changes.js"

type Found = Scanned["found"][number]

/** All keys that begin with `prefix`, page by page. */
const pages = (prefix: string): Stream.Stream<ReadonlyArray<Found>, ReadError, RaftCache> =>
  Stream.unwrap(Effect.gen(function*() {
    const checked = yield* Arguments.key(prefix)
    const requests = yield* Requests.ofService
    return Stream.paginateEffect(0, (cursor) =>
      Effect.map(
        PrefixKeys.pageFrom(requests, checked, cursor),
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
    return yield* Effect.acquireUseRelease(
      Effect.sync(() => requests.ownWrites.deleting(checked)),
      () => PrefixKeys.remove(requests, checked),
      (end) => Effect.sync(end)
    )
  })
