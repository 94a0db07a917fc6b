/** The errors with which requests to the embedded cache fail (RaftCache.ts). */
import { Data } from "effect"
import type { Failure, Unserved } from "../access/Access.ts"
import * as ErrorTexts from "../contract/replies/ErrorTexts.ts"
import type { Refused } from "../node/Node.ts"
import { explain } from "../service/RequestRules.ts"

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
  readonly reason: Refused["reason"] | "OutOfMemory"
  readonly message: string
  /** True if the option `timeout` of the call, or `maxWait` of a lease, has ended the wait. */
  readonly timedOut?: boolean | undefined
}> {}

/**
 * The write was sent, but its outcome did not arrive in time, for example because the leader was
 * lost. The write may have been applied, or may still be applied later.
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
 * The request or the options cannot be carried out as given, and `message` says why. Nothing was
 * written, except that a script keeps the writes that it made before its error.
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
 * The lease has ended, because this process could not renew it in time. `Lease.hold` has
 * interrupted the work; some of it may be done. A transaction that depended on the lease has
 * written nothing.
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
 * Some messages of a subscription were lost. Subscribe again, and then read the data that the
 * messages were about.
 *
 * ```ts
 * const print = Stream.unwrap(Messages.channel("notices").subscribe).pipe(
 *   Stream.runForEach(Effect.log),
 *   Effect.retry({ while: ({ _tag }) => _tag === "MessagesLost" })
 * )
 * ```
 */
export class MessagesLost extends Data.TaggedError("MessagesLost")<{
  readonly message: string
}> {}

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

const why: Record<Unavailable["reason"], string> = {
  NoLeader: "no leader was found in time. Check that a quorum (a majority of the nodes) runs " +
    "and is reachable",
  Overloaded: "too many requests are waiting. Try again later",
  Behind: "this node is behind the leader and has not caught up in time. Ask another node",
  Stopping: "this node is stopping. Ask another node",
  OutOfMemory:
    "the write does not fit under the memory limit (OOM). Delete keys, raise the limit, or let " +
    "the keys of other caches give way with --evictable"
}

export const unavailable = (
  { busy, message, reason, timedOut }:
    & Pick<Unavailable, "reason">
    & Omit<Unserved, "_tag" | "reason">
): Unavailable =>
  new Unavailable({
    reason,
    message: explain(message ?? why[reason], { busy }),
    ...timedOut && { timedOut }
  })

const withoutCode = (message: string): string => message.replace(/^ERR /, "")

/** Whether a write was refused because the lease that it depended on has ended. */
export const isLeaseLost = (error: Unavailable | Invalid | UnknownOutcome): boolean =>
  error._tag === "Invalid" && error.reason === "LeaseLost"

/**
 * The error for a write to which the state machine replied with the error `text`. Each of its
 * characters is one byte of UTF-8.
 */
export const ofAnswer = (text: string): Unavailable | Invalid => {
  const reason = ErrorTexts.tagOf(text)
  if (reason === "OutOfMemory") return unavailable({ reason })
  const message = Buffer.from(withoutCode(text), "latin1").toString()
  return new Invalid(
    reason === undefined || reason === "Dropped" ? { message } : { message, reason }
  )
}

/** Like `ofAnswer`, for a request whose reply may be long. */
export const ofLongAnswer = (text: string): Unavailable | Invalid | UnknownOutcome =>
  ErrorTexts.tagOf(text) === "Dropped"
    ? new UnknownOutcome({ message: withoutCode(text) })
    : ofAnswer(text)

export const ofFailure = (failure: Failure): Unavailable | Invalid =>
  failure._tag === "Refused" ? unavailable(failure) : ofAnswer(failure.message)
