/**
 * The options of requests. `D` is what an entry point takes as a duration. Each entry point extends
 * these interfaces under names of its own, by which the declarations of an application can refer to
 * them.
 */
import type { Grant, Position, ReadMode, Shape } from "./Data.ts"

/** A duration such as `"500ms"`, `"30s"`, `"5m"`, `"1h"` or `"7d"`. */
export type ShortDuration = `${number}${"ms" | "s" | "m" | "h" | "d" | "w"}`

/** The options of writes that can set a TTL, but do not have the option `keepTtl`. */
export interface Ttl<D> {
  /**
   * Time to live, such as `"5 minutes"` or a number of milliseconds. Zero or less: the key is
   * deleted. Infinite, which is the default: the key does not expire. The leader's clock decides
   * when the key expires.
   */
  readonly ttl?: D | undefined
}

/** Options of a write. */
export interface Write<D> extends Ttl<D> {
  /** Keeps the TTL that the key has. By default, a write without `ttl` removes the TTL. */
  readonly keepTtl?: boolean | undefined
}

/** Options for all requests of an effect. */
export interface Request<D> {
  /** The consistency mode of reads. The argument `reads` of a call overrides this option. */
  readonly reads?: ReadMode | undefined
  /**
   * Time limit for each request, if it is shorter than the layer's `requestTimeout`. After this
   * time, a read fails with `Unavailable`, and a write with `UnknownOutcome`. A write that has
   * certainly reached no node fails with `Unavailable`.
   */
  readonly timeout?: D | undefined
}

/** Options of `collection`. */
export interface Collection<D, Schema> {
  /** The prefix of all keys of the collection in the cache, such as `"session:"`. */
  readonly prefix: string
  /** TTL of values that are written without one. Default infinite. */
  readonly ttl?: D | undefined
  /** Version of the schema, a whole number. Default 1. */
  readonly version?: number | undefined
  /** The schema of each earlier version. Each schema must decode to the current type `A`. */
  readonly older?: { readonly [version: number]: Schema } | undefined
  /**
   * The version in which values are written. As long as some processes do not know the newest
   * version, choose the previous one. Default `version`.
   */
  readonly write?: number | undefined
}

/** Options of `getOrSet`. */
export interface GetOrSet<D, A> {
  /**
   * For how long a computed value is fresh. Zero or less: the value is not stored, and the next
   * caller computes again. Infinite: the value does not expire.
   */
  readonly ttl: D | ((value: A) => D)
  /**
   * For how long after `ttl` the old value is still returned, while one caller computes the next
   * value in the background. If the computation fails, the old value remains. Default zero. All
   * callers for a key should use the same duration: a value with far more time left is refreshed.
   */
  readonly staleFor?: D | undefined
  /**
   * How long to wait for the result of another caller. After that, one waiting caller of each
   * process computes, too, and the others take whichever result comes first. If a computation
   * fails, all callers that have waited for `maxWait` compute at once. Default 5 seconds.
   */
  readonly maxWait?: D | undefined
  /**
   * Whether the connection of the computation is in a database transaction. What it computes is
   * then neither shared nor stored. It is asked at the call, and before and after the computation.
   * The default finds the transactions of `databaseTransaction` and of `effect/sql`.
   */
  readonly inTransaction?: (() => boolean) | undefined
}

/** Options of a request for a lease. */
export interface Lease<D> {
  /**
   * How long the lease lasts after its process has died or was cut off. Default 10 seconds, at
   * least 2 seconds.
   */
  readonly ttl?: D | undefined
  /**
   * Maximum number of holders at once. All users of a lease must pass the same number. Default 1.
   */
  readonly permits?: number | undefined
}

/** Options of a request that waits for a lease. */
export interface LeaseWait<D> extends Lease<D> {
  /**
   * How long to wait for the lease. After that, the call fails with `Unavailable` and `timedOut`.
   * Zero or less: it asks once. It does not limit the work under the lease. Default infinite.
   */
  readonly maxWait?: D | undefined
}

/** Options of `changes`. */
export interface ChangesOptions {
  /**
   * The position of the last `Synced` that was received, to continue from there; 0 to begin with
   * all keys. Default: only changes from now on.
   */
  readonly after?: Position | 0 | undefined
}

/** Options of `command`. */
export interface CommandOptions<Bytes extends boolean = false> {
  /** Whether the strings of the reply are bytes. By default they are decoded as UTF-8. */
  readonly bytes?: Bytes | undefined
  /** The mode of a command that only reads. Scripts are linearizable in every mode. */
  readonly reads?: ReadMode | undefined
}

/** Options of `command`, with the shape of its reply. */
export interface ShapeOptions<Bytes extends boolean, As extends Shape>
  extends CommandOptions<Bytes>
{
  /** Another reply causes a `TypeError`, or with Effect a defect, after the command has run. */
  readonly as?: As
}

/** Options of a transaction. */
export interface Transaction {
  /** The cluster refuses the transaction if this lease has ended. */
  readonly lease?: Grant | undefined
  /**
   * Keys that the function reads, by their full names. A client fetches them with one request, and
   * needs one more request for each other key. An embedded node does not need this option.
   */
  readonly keys?: ReadonlyArray<string> | undefined
}
