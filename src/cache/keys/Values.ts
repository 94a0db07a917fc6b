/**
 * More functions for the service `RaftCache`: to read or write several keys at once, to write a key
 * only if it does not exist, and to read or change times to live.
 */
import type { Duration, Option } from "effect"
import { Effect, Result } from "effect"
import type { ReadMode } from "../../node/Node.ts"
import type { Unavailable } from "../CacheError.ts"
import type {
  DurationInput,
  ReadError,
  Revision,
  TtlOption,
  Value,
  WriteError,
  WriteOptions
} from "../CacheService.ts"
import { RaftCache } from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as Call from "../requests/Call.ts"
import * as FailFast from "../requests/FailFast.ts"
import * as Requests from "../requests/Requests.ts"
import * as KeyRequests from "./KeyRequests.ts"
import * as ValueCalls from "./ValueCalls.ts"

/**
 * Reads several keys atomically, and returns their values in the order of `keys`. `None` stands for
 * an absent key. Fails with `Invalid` if one of them is not a string.
 *
 * ```ts
 * const [name, plan] = yield* RaftCache.getMany(["user:1:name", "user:1:plan"])
 * ```
 */
export const getMany = (
  keys: ReadonlyArray<string>,
  reads?: ReadMode
): Effect.Effect<Array<Option.Option<string>>, ReadError, RaftCache> =>
  Call.ofService(() => KeyRequests.textsLookup(keys), reads)

/**
 * Sets several keys atomically, and returns their common revision. The keys and values may have 9
 * MiB together. If a key is listed twice, its last value is stored.
 *
 * ```ts
 * yield* RaftCache.setMany([["a", "1"], ["b", "2", { ttl: "1 hour" }]])
 * ```
 */
export const setMany: (
  entries: Iterable<readonly [key: string, value: Value, options?: WriteOptions]>
) => Effect.Effect<Revision, WriteError, RaftCache> = (entries, misplaced?: unknown) => {
  const check = Arguments.repeatable(entries, () => ValueCalls.setMany(entries))
  return Call.ofService(() => Result.flatMap(Arguments.afterEntries(misplaced), check))
}

/**
 * Deletes several keys atomically. Returns how many of them existed.
 *
 * ```ts
 * const deleted = yield* RaftCache.deleteMany(["user:1", "user:2"])
 * ```
 */
export const deleteMany: (
  keys: Iterable<string>
) => Effect.Effect<number, WriteError, RaftCache> = (keys, misplaced?: unknown) =>
  Call.withoutOptions(misplaced, Arguments.repeatable(keys, () => ValueCalls.deleteMany(keys)))

/**
 * Sets a key only if it does not exist. Returns whether it was set.
 *
 * ```ts
 * const isFirst = yield* RaftCache.setIfAbsent(`event:${id}`, "", { ttl: "1 day" })
 * ```
 */
export const setIfAbsent = (
  key: string,
  value: Value,
  options?: TtlOption
): Effect.Effect<boolean, WriteError, RaftCache> =>
  Call.ofService(() => ValueCalls.setIfAbsent(key, value, options))

/**
 * Sets the TTL of a key of any type. An infinite TTL means that the key does not expire.
 * With a TTL of zero or less, the key is deleted. Returns false if the key does not exist.
 *
 * ```ts
 * const exists = yield* RaftCache.expire("session:1", "30 minutes")
 * ```
 */
export const expire: (
  key: string,
  ttl: DurationInput
) => Effect.Effect<boolean, WriteError, RaftCache> = (key, ttl, misplaced?: unknown) =>
  Call.withoutOptions(misplaced, () => ValueCalls.expire(key, ttl))

/**
 * Returns the remaining time to live of a key: `None` if it does not exist, infinite if it does not
 * expire. It is measured by this node's clock, while the leader's clock decides when the key
 * expires.
 *
 * ```ts
 * const remaining = yield* RaftCache.ttl("session:1") // Option<Duration>
 * ```
 */
export const ttl = (
  key: string,
  reads?: ReadMode
): Effect.Effect<Option.Option<Duration.Duration>, ReadError, RaftCache> =>
  Effect.flatMap(
    Requests.ofService,
    (requests) => Call.run(requests, ValueCalls.ttl(requests, key), reads)
  )

/**
 * Returns the value of a key and sets its TTL, in one write. `None` if the key does not exist.
 *
 * ```ts
 * const session = yield* RaftCache.getAndTouch("session:1", "30 minutes") // ends if not used
 * ```
 */
export const getAndTouch: (
  key: string,
  ttl: DurationInput
) => Effect.Effect<Option.Option<string>, WriteError, RaftCache> = (
  key,
  ttl,
  misplaced?: unknown
) => Call.withoutOptions(misplaced, () => ValueCalls.getAndTouch(key, ttl))

/**
 * Succeeds when this node has applied every write that was acknowledged before, so that it can
 * serve requests. For the readiness check of an application.
 */
export const ready: Effect.Effect<void, Unavailable, RaftCache> = Effect.flatMap(
  Effect.map(Requests.ofService, FailFast.withoutFailFast),
  ({ read }) =>
    read({ _tag: "Fetch", keys: [], purpose: "Peek" }, "linearizable").pipe(
      Effect.catchTag("Invalid", Effect.die),
      Effect.asVoid
    )
)

/**
 * The metrics of this node and of its Redis server, in the text format of Prometheus.
 *
 * ```ts
 * const body = yield* RaftCache.metrics
 * ```
 */
export const metrics: Effect.Effect<string, never, RaftCache> = Effect.flatMap(
  RaftCache,
  (cache) => cache.metrics
)
