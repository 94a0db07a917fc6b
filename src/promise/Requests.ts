/**
 * What the requests of `raftcache/promise` take and return.
 */

type Unit = "milli" | "second" | "minute" | "hour" | "day" | "week"

/** A number of milliseconds, or a text such as `"5 minutes"`. */
export type Duration = number | `${number} ${Unit | `${Unit}s`}`

/** A value to store, of at most 8 MiB. Text is stored as UTF-8. */
export type Value = string | Uint8Array

/** How current a value must be (docs/consistency.md). */
export type ReadMode = "linearizable" | "lease" | "stale"

/** The value of a key, with its revision. */
export interface Entry {
  readonly value: Uint8Array
  /** The Raft log index of the last write to the key or to its TTL. */
  readonly revision: number
}

/** Options of every call. */
export interface CallOptions {
  /**
   * Aborting this signal ends the wait, and the call rejects with the signal's reason. A write may
   * be applied nevertheless.
   */
  readonly signal?: AbortSignal | undefined
  /**
   * Time limit of the request. It has no effect if the cache's `requestTimeout` is shorter. After
   * this time, a read rejects with `Unavailable`, and a write with `UnknownOutcome`.
   */
  readonly timeout?: Duration | undefined
}

/** Options of a read. */
export interface ReadOptions extends CallOptions {
  /** Default: the option `reads` of the cache, which is `linearizable` unless set. */
  readonly reads?: ReadMode | undefined
}

/** The option `ttl`, for writes such as `increment` that do not have the option `keepTtl`. */
export interface TtlOption {
  /**
   * Time to live, such as `"5 minutes"` or a number of milliseconds. Zero or less: the key is
   * deleted. `Infinity`, which is the default: the key does not expire.
   */
  readonly ttl?: Duration | undefined
}

/** How a write treats the TTL of its key. */
export interface WriteOption extends TtlOption {
  /** Keeps the TTL that the key has. By default, a write without `ttl` removes it. */
  readonly keepTtl?: boolean | undefined
}

/** Options of a write. */
export interface WriteOptions extends WriteOption, CallOptions {}

/** The result of `compareAndSet`. */
export interface CompareAndSet {
  /** Whether the key had the expected revision and the value was written. */
  readonly succeeded: boolean
  /** The key's revision after the call, whether or not the value was written. */
  readonly revision: number
}

/**
 * A schema of any library that implements https://standardschema.dev, such as zod, valibot or
 * arktype. It must validate synchronously. Values are stored as JSON. A write is refused if JSON
 * would lose a part of the value, or if the schema changes the value again at each reading.
 */
export interface Schema<A> {
  readonly "~standard": {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => unknown
    readonly types?: { readonly input: unknown; readonly output: A } | undefined
  }
  /** Converts a value to JSON data. Default: the value itself. */
  readonly "~raftcache/encode"?: ((value: A) => unknown) | undefined
}
