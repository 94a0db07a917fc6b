/**
 * What the requests of `raftcache/promise` take and return.
 */
import type { ReadMode } from "../api/Data.ts"
import type * as Options from "../api/Options.ts"

export type {
  CompareAndSet,
  Entry,
  ReadMode,
  Reply,
  Shape,
  ShapedReply,
  Shapes,
  Value,
  Word
} from "../api/Data.ts"

type Unit = "milli" | "second" | "minute" | "hour" | "day" | "week"

/**
 * A number of milliseconds, a text such as `"5 minutes"` or `"5m"`, or a `Temporal.Duration`
 * without months and years.
 */
export type Duration =
  | number
  | `${number} ${Unit | `${Unit}s`}`
  | Options.ShortDuration
  | { readonly [Symbol.toStringTag]: "Temporal.Duration"; readonly milliseconds: number }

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
export interface TtlOption extends Options.Ttl<Duration> {}

/** How a write treats the TTL of its key. */
export interface WriteOption extends Options.Write<Duration> {}

/** Options of a write. */
export interface WriteOptions extends WriteOption, CallOptions {}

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
