/**
 * The service `RaftCache`, and the types of its requests. The functions of this folder require
 * nothing but this service, so an effect that calls any number of them has only one requirement.
 */
import type { Duration, Effect, Option } from "effect"
import { Context } from "effect"
import type { CompareAndSet, Entry, ReadMode, Revision, Value } from "../api/Data.ts"
import type * as Options from "../api/Options.ts"
import type { Membership, Removed, Status } from "../node/Node.ts"
import type * as Members from "../service/Members.ts"
import type { StorageError } from "../service/Storage.ts"
import type * as Errors from "./CacheError.ts"

export type { CompareAndSet, Entry, Revision, Value }

/** A duration of Effect, or a text such as `"5m"`. */
export type DurationInput = Duration.Input | Options.ShortDuration

/** The errors of a write. */
export type WriteError = Errors.Unavailable | Errors.UnknownOutcome | Errors.Invalid

/** The errors of a read. */
export type ReadError = Errors.Unavailable | Errors.Invalid

/** The options of writes that can set a TTL, but do not have the option `keepTtl`. */
export interface TtlOption extends Options.Ttl<DurationInput> {}

/** Options of a write. */
export interface WriteOptions extends Options.Write<DurationInput> {}

/** Which members to add, with their addresses, and which to remove, by id. */
export interface MembersChange {
  readonly add?: ReadonlyArray<Members.Member>
  readonly remove?: ReadonlyArray<string>
  /**
   * Makes the change only if the membership still has this index (`Membership.index`), and fails
   * with `Invalid` otherwise. Default: the current membership is changed, whatever its index.
   */
  readonly expected?: Membership["index"]
}

/**
 * The name of the field through which the functions of this package reach the node. A service that
 * an application makes for its own tests may omit the field.
 */
export const node = "~raftcache/node"

/** What the service `RaftCache` offers. */
export interface Service {
  /**
   * Returns the value of a key as UTF-8 text, or `None` if the key does not exist. Fails with
   * `Invalid` if it holds another type than a string.
   *
   * `reads` says how current the value must be. Default: what `withRequestOptions` says, or else
   * the layer's option `reads`, which is `linearizable` unless set.
   */
  readonly get: (key: string, reads?: ReadMode) => Effect.Effect<Option.Option<string>, ReadError>
  /** Like `get`, but returns the value as bytes, with the revision that `compareAndSet` expects. */
  readonly getEntry: (
    key: string,
    reads?: ReadMode
  ) => Effect.Effect<Option.Option<Entry>, ReadError>
  /**
   * Sets the value of a key, and replaces any old value, regardless of its type. Returns the new
   * revision. A key may have up to 64 KiB, a value up to 8 MiB.
   *
   * ```ts
   * yield* cache.set("session:1", "ann", { ttl: "30 minutes" })
   * ```
   */
  readonly set: (
    key: string,
    value: Value,
    options?: WriteOptions
  ) => Effect.Effect<Revision, WriteError>
  /**
   * Deletes a key. Returns whether it was deleted. With `ifRevision`, it is deleted only if it
   * still has that revision.
   */
  readonly delete: (
    key: string,
    options?: { readonly ifRevision?: Revision | undefined }
  ) => Effect.Effect<boolean, WriteError>
  /**
   * Sets the value of a key only if the key still has the revision `expected`. With 0 the value is
   * set only if the key does not exist.
   */
  readonly compareAndSet: (
    key: string,
    expected: Revision,
    value: Value,
    options?: WriteOptions
  ) => Effect.Effect<CompareAndSet, WriteError>
  /**
   * Adds the whole number `by` (default 1) to the value of a key and returns the result. An absent
   * key counts as 0. Fails with `Invalid` if the value is not a 64-bit integer or the result would
   * not be one. The returned number is exact up to 2^53.
   *
   * Sets the TTL of the key to `ttl` only if the key has no TTL. So the first call begins the time
   * window of a rate limit, and later calls do not extend the window:
   *
   * ```ts
   * const requests = yield* cache.increment(`requests:${client}`, 1, { ttl: "1 minute" })
   * ```
   */
  readonly increment: (
    key: string,
    by?: number,
    options?: TtlOption
  ) => Effect.Effect<number, WriteError>
  /**
   * The state of this node: its role, term, leader and position in the log. A client asks the node
   * that it uses, and dies if it gets no answer.
   */
  readonly status: Effect.Effect<Status>
  /**
   * The metrics of this node, in the text format of Prometheus. A client has only those of its near
   * cache and of `cached`.
   */
  readonly metrics: Effect.Effect<string>
  /** The members of the cluster, as known to this node. */
  readonly members: Effect.Effect<Membership>
  /**
   * Adds and removes members in one change. If the leader changes or does not answer, the request
   * is sent again, but the change is made at most once. Added nodes are learners until they have
   * caught up, and then become voters automatically.
   *
   * Returns the `Membership.index` at which the change takes effect. Fails with `Invalid` if the
   * change was refused; the members are then unchanged, and `message` says why. A client cannot
   * change the members.
   */
  readonly changeMembers: (change: MembersChange) => Effect.Effect<number, WriteError>
  /**
   * Never succeeds. Fails when this node's disk fails, or when the cluster has removed this node,
   * which has then stopped. Is interrupted when the node is closed.
   */
  readonly stopped: Effect.Effect<never, StorageError | Removed>
  /** The node. Functions of this package, such as `getMany`, need this field. */
  readonly [node]?: unknown
}

/**
 * The cache as an Effect service. `layer`, `layerClient` and `layerMemory` provide it.
 *
 * ```ts
 * const cache = yield* RaftCache.RaftCache
 * yield* cache.set("greeting", "hello")
 * ```
 */
export class RaftCache extends Context.Service<RaftCache, Service>()("raftcache/RaftCache") {}
