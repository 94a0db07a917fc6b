/**
 * The error with which the promises of `raftcache/promise` reject.
 */

/**
 * What went wrong:
 *
 * - `Unavailable`: the request was not carried out; `reason` says why. Try again later.
 * - `UnknownOutcome`: the write may have been applied, or may be applied later.
 * - `Invalid`: the request or the options cannot be carried out as given. Nothing was written,
 *   except that a script keeps the writes that it made before its error.
 * - `Undecodable`: a stored value does not fit the schema of its collection, or has an unknown
 *   version.
 * - `LeaseLost`: this process does not hold the lease any more. Acquire it again.
 * - `MessagesLost`: some messages of a subscription were lost. Subscribe again.
 * - `StorageError`, `NetworkError`, `RedisClientError`, `RedisServerError`: the node cannot start,
 *   or its disk has failed. `RedisClientError` also says why `connect` has failed.
 * - `Removed`: the cluster has removed this node.
 */
export type Code =
  | "Unavailable"
  | "UnknownOutcome"
  | "Invalid"
  | "Undecodable"
  | "LeaseLost"
  | "MessagesLost"
  | "StorageError"
  | "NetworkError"
  | "RedisClientError"
  | "RedisServerError"
  | "Removed"

/** Details that some errors have in addition to their message. */
export interface Details {
  /**
   * For the code `Unavailable`, why the request was not carried out: `NoLeader`, `Overloaded`,
   * `Behind`, `Stopping` or `OutOfMemory`. Some errors with other codes have reasons, too.
   */
  readonly reason?: string | undefined
  /** True if the option `timeout` of the call, or `maxWait` of a lease, has ended the wait. */
  readonly timedOut?: boolean | undefined
  /** For the code `Undecodable`, the key whose value cannot be decoded. */
  readonly key?: string | undefined
  /** The name of the lease that was lost. */
  readonly lease?: string | undefined
  /** The fencing token of the lease that was lost. */
  readonly token?: number | undefined
}

/**
 * An error of the cache. Errors that a function of the application throws are passed on unchanged.
 *
 * ```ts
 * const name = await cache.get("user:1").catch((error: unknown) => {
 *   if (error instanceof RaftCacheError && error.code === "Unavailable") return undefined
 *   throw error
 * })
 * ```
 */
export class RaftCacheError extends Error implements Details {
  override readonly name = "RaftCacheError"
  readonly code: Code
  readonly reason: string | undefined
  declare readonly timedOut?: boolean | undefined
  readonly key: string | undefined
  readonly lease: string | undefined
  readonly token: number | undefined

  constructor(
    code: Code,
    message: string,
    { cause, key, lease, reason, timedOut, token }: Details & { readonly cause?: unknown } = {}
  ) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
    this.reason = reason
    if (timedOut !== undefined) this.timedOut = timedOut
    this.key = key
    this.lease = lease
    this.token = token
  }
}
