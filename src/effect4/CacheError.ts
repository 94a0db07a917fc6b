/**
 * The errors of the embedded API, as classes of Effect 4. Tags and fields are the same as for
 * Effect 3 (cache/CacheError.ts).
 */
import { Data, Effect } from "effect-4"
import type { Code } from "../promise/index.js"
import { RaftCacheError } from "../promise/index.js"

interface Fields {
  readonly message: string
}

interface Reasoned<Reason> extends Fields {
  readonly reason: Reason
}

/**
 * The request was not carried out: there is no leader, too many requests are waiting, the node is
 * lagging or stopping, or the cache has reached its memory limit. Try again later.
 *
 * ```ts
 * const name = cache.get("user:1").pipe(
 *   Effect.catchTag("Unavailable", () => Effect.succeedNone)
 * )
 * ```
 */
export class Unavailable extends Data.TaggedError("Unavailable")<{
  readonly reason: "NoLeader" | "Overloaded" | "Behind" | "Stopping" | "OutOfMemory"
  readonly message: string
  /** True if the option `timeout` of the call, or `maxWait` of a lease, has ended the wait. */
  readonly timedOut?: boolean | undefined
}> {}

/**
 * It is not known whether the write was applied. It may still be applied later.
 *
 * ```ts
 * const saved = cache.set("user:1", "ann").pipe(
 *   // It does no harm to set the same value twice.
 *   Effect.retry({ while: ({ _tag }) => _tag === "UnknownOutcome", times: 3 })
 * )
 * ```
 */
export class UnknownOutcome extends Data.TaggedError("UnknownOutcome")<{
  readonly message: string
  /** True if the option `timeout` of the call has ended the wait. */
  readonly timedOut?: boolean | undefined
}> {}

/**
 * The request or the options cannot be carried out as given. Nothing was written, except that a
 * script keeps the writes that it made before its error.
 *
 * ```ts
 * const saved = cache.set(id, "ann").pipe(
 *   Effect.catchTag("Invalid", ({ message }) => Effect.logWarning(message))
 * )
 * ```
 */
export class Invalid extends Data.TaggedError("Invalid")<{
  readonly message: string
  /** Present for some errors. `TooLarge`: a key, a value, the request or its reply is too long. */
  readonly reason?: "TooLarge" | "LeaseLost" | "NotUnderstood"
}> {}

/**
 * The lease has ended, because this process could not renew it in time.
 *
 * ```ts
 * const written = Lease.hold("report", ({ token }) => write(report, token)).pipe(
 *   Effect.retry({ while: ({ _tag }) => _tag === "LeaseLost" })
 * )
 * ```
 */
export class LeaseLost extends Data.TaggedError("LeaseLost")<{
  /** The name of the lease. */
  readonly lease: string
  readonly token: number
  readonly message: string
}> {}

/**
 * Some messages of a subscription were lost. Subscribe again, and read the data that the messages
 * were about.
 *
 * ```ts
 * const print = Effect.scoped(Effect.flatMap(
 *   Messages.channel("notices").subscribe,
 *   Stream.runForEach((text) => Effect.log(text))
 * )).pipe(Effect.retry({ while: ({ _tag }) => _tag === "MessagesLost" }))
 * ```
 */
export class MessagesLost extends Data.TaggedError("MessagesLost")<Fields> {}

/**
 * A stored value does not fit the schema of its collection, or has a version that this process does
 * not know. The stored value is not changed.
 *
 * ```ts
 * const user = users.get("1").pipe(
 *   Effect.catchTag("Undecodable", ({ key }) => Effect.as(users.delete(key), Option.none()))
 * )
 * ```
 */
export class Undecodable extends Data.TaggedError("Undecodable")<{
  readonly key: string
  readonly message: string
}> {}

/**
 * The data folder cannot be used, or its disk has failed.
 *
 * ```ts
 * const running = RaftCache.launch(HttpLive).pipe(
 *   Effect.catchTag("StorageError", ({ message }) => Effect.logFatal(message))
 * )
 * ```
 */
export class StorageError extends Data.TaggedError("StorageError")<
  Reasoned<"Locked" | "Foreign" | "Corrupt" | "Version" | "Full" | "ReadOnly" | "Failed">
> {}

/**
 * The node cannot listen for its peers.
 *
 * ```ts
 * const CacheOrHint = Layer.tapError(CacheLive, (error) =>
 *   error._tag === "NetworkError" ? Effect.logError("is it running already?") : Effect.void)
 * ```
 */
export class NetworkError
  extends Data.TaggedError("NetworkError")<Reasoned<"AddressInUse" | "Listen" | "Unprotected">>
{}

/**
 * The node cannot join the cluster, because the cluster does not answer or refuses the node.
 * It also says why `layerClient` cannot connect.
 *
 * ```ts
 * const CacheOrHint = Layer.tapError(CacheLive, (error) =>
 *   error._tag === "RedisClientError" ? Effect.logError("cannot join the cluster") : Effect.void)
 * ```
 */
export class RedisClientError
  extends Data.TaggedError("RedisClientError")<Reasoned<"NoAnswer" | "Refused">>
{}

/**
 * The server for Redis clients cannot start.
 *
 * ```ts
 * const CacheOrHint = Layer.tapError(CacheLive, (error) =>
 *   error._tag === "RedisServerError" ? Effect.logError("is port 6379 in use?") : Effect.void)
 * ```
 */
export class RedisServerError
  extends Data.TaggedError("RedisServerError")<Reasoned<"AddressInUse" | "Listen" | "Unprotected">>
{}

/**
 * The cluster has removed this node, which has then stopped.
 *
 * ```ts
 * const running = RaftCache.launch(HttpLive).pipe(
 *   Effect.catchTag("Removed", ({ message }) => Effect.logInfo(message))
 * )
 * ```
 */
export class Removed extends Data.TaggedError("Removed")<Fields> {}

const classes = {
  Unavailable,
  UnknownOutcome,
  Invalid,
  LeaseLost,
  MessagesLost,
  Undecodable,
  StorageError,
  NetworkError,
  RedisClientError,
  RedisServerError,
  Removed
}

export type Errors = { readonly [Key in Code]: InstanceType<typeof classes[Key]> }

/**
 * Converts an error of `raftcache/promise` to an instance of the class for its code. `C` are the
 * codes that the error can have. The codes equal the `_tag`s of the Effect 3 errors.
 */
export const of = <C extends Code>(error: RaftCacheError) => {
  const { cause, code, key, lease, message, reason, timedOut, token } = error
  const make = classes[code] as unknown as new(fields: object) => Errors[C]
  const fields = Object.entries({ cause, key, lease, message, reason, timedOut, token })
  return new make(Object.fromEntries(fields.filter(([, value]) => value !== undefined)))
}

/**
 * Converts the error of a rejected promise to an effect that fails with it. Errors that do not come
 * from `raftcache/promise`, such as those that the caller's own function has thrown, are defects.
 */
export const fromPromise = <C extends Code>(error: unknown): Effect.Effect<never, Errors[C]> =>
  error instanceof RaftCacheError ? Effect.fail(of<C>(error)) : Effect.die(error)
