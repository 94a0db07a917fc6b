/**
 * Functions on all keys with a common prefix. `withPrefix`, `size` and `deletePrefix` look at every
 * key of the cache, 500 keys at a time. So use them for maintenance, and not in every request of an
 * application.
 */
import { Effect, Latch, Option, Stream } from "effect"
import type { Scanned } from "../../access/Access.ts"
import * as Key from "../../contract/Key.ts"
import { Invalid } from "../CacheError.ts"
import type { RaftCache, ReadError, WriteError } from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import type { Deletion } from "../requests/OwnWrites.ts"
import * as Requests from "../requests/Requests.ts"
import * as KeyRequests from "./KeyRequests.ts"
import * as PrefixKeys from "./PrefixKeys.ts"

export { changes } from "./Changes.ts"
export type { Change, ChangesOptions, Position } from "./Changes.ts"

const STAR = `deletePrefix has deleted nothing, and its prefix ends in "*". A prefix is not a ` +
  `pattern: leave out the star, as in deletePrefix("user:")`

type Found = Scanned["found"][number]

/** All keys that begin with `prefix`, with a chunk for each page. */
const scan = (prefix: string): Stream.Stream<Found, ReadError, RaftCache> =>
  Stream.unwrap(Effect.gen(function*() {
    const checked = yield* Effect.fromResult(Arguments.key(prefix))
    const requests = yield* Requests.ofService
    return Stream.paginate(0, (cursor) =>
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
  Stream.map(scan(prefix), textOf)

/**
 * Returns the number of keys that begin with `prefix`, by default of all keys. Keys that are
 * created or deleted meanwhile may be counted or not.
 *
 * ```ts
 * const users = yield* Keys.size("user:")
 * ```
 */
export const size = (prefix = ""): Effect.Effect<number, ReadError, RaftCache> =>
  Stream.runCount(scan(prefix))

/**
 * Deletes the keys that begin with `prefix`, in steps, and returns how many were deleted. A key
 * that is written after the deletion has begun is not deleted. As after `delete`, a `getOrSet` that
 * is in flight for such a key does not store its result. Fails with `Invalid` if `prefix` is empty.
 *
 * ```ts
 * const deleted = yield* Keys.deletePrefix("session:")
 * ```
 */
export const deletePrefix = (prefix: string): Effect.Effect<number, WriteError, RaftCache> =>
  Effect.gen(function*() {
    if (prefix === "") return yield* new Invalid({ message: "the prefix is empty" })
    const checked = yield* Effect.fromResult(Arguments.key(prefix))
    const requests = yield* Requests.ofService
    const isWanted = Latch.makeUnsafe()
    const deleted = yield* Effect.acquireUseRelease(
      Effect.sync(() => requests.ownWrites.deleting(checked, () => isWanted.openUnsafe())),
      (deletion) => remove(requests, checked, deletion, isWanted),
      ({ end }) => Effect.sync(end)
    )
    if (deleted === 0 && prefix.endsWith("*")) {
      yield* requests.loading.warnings.warnOnce("star", STAR)
    }
    return deleted
  })

/** Scans for the keys, and meanwhile deletes at once those for which a read waits. */
const remove = (
  requests: Requests.Requests,
  prefix: Key.Key,
  { take }: Deletion,
  isWanted: Latch.Latch
): Effect.Effect<number, WriteError> =>
  Effect.gen(function*() {
    const latest = yield* PrefixKeys.invalidate(requests, prefix)
    let [deleted, isScanned] = [0, false]
    const count = Effect.map((more: number) => deleted += more)
    const scanned = Effect.map(count(PrefixKeys.remove(requests, prefix, latest)), () => {
      isScanned = true
      isWanted.openUnsafe()
    })
    const forReads = isWanted.whenOpen(Effect.suspend(() => {
      isWanted.closeUnsafe()
      const { done, keys } = take()
      return Effect.map(count(PrefixKeys.removeKeys(requests, keys, latest)), done)
    })).pipe(
      Effect.repeat({ until: () => isScanned }),
      // The user may lack the permission for EXISTS. The reads then wait for the scan.
      Effect.catchTag("Invalid", () => Effect.void)
    )
    yield* Effect.all([scanned, forReads], { concurrency: 2 })
    return deleted
  })
