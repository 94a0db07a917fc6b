/**
 * The service `RaftCache` for Effect 4. It has the same fields as the service for Effect 3
 * (cache/CacheService.ts).
 */
import { Context } from "effect-4"
import type { Duration, Effect, Option } from "effect-4"
import type {
  CompareAndSet,
  Entry,
  MembersChange,
  Membership,
  ReadMode,
  Status,
  Value
} from "../promise/index.js"
import type { Invalid, Removed, StorageError, Unavailable, UnknownOutcome } from "./CacheError.js"

/** The errors of a write. */
export type WriteError = Unavailable | UnknownOutcome | Invalid

/** The errors of a read. */
export type ReadError = Unavailable | Invalid

/** The option `ttl`, for writes that have no option `keepTtl`. */
export interface TtlOption {
  /** Time to live. Zero or less: the key is deleted. Infinite: it does not expire. */
  readonly ttl?: Duration.Input | undefined
}

/** Options of a write. */
export interface WriteOptions extends TtlOption {
  /** Keeps the TTL that the key has. By default, a write without `ttl` removes the TTL. */
  readonly keepTtl?: boolean | undefined
}

/** The name of the field through which the functions of this package reach the node. */
export const node = "~raftcache/node"

/** The requests that the service `RaftCache` offers. docs/embedding.md describes them. */
export interface Service {
  readonly get: (key: string, reads?: ReadMode) => Effect.Effect<Option.Option<string>, ReadError>
  readonly getEntry: (
    key: string,
    reads?: ReadMode
  ) => Effect.Effect<Option.Option<Entry>, ReadError>
  readonly set: (
    key: string,
    value: Value,
    options?: WriteOptions
  ) => Effect.Effect<number, WriteError>
  readonly delete: (
    key: string,
    options?: { readonly ifRevision?: number | undefined }
  ) => Effect.Effect<boolean, WriteError>
  readonly compareAndSet: (
    key: string,
    expected: number,
    value: Value,
    options?: WriteOptions
  ) => Effect.Effect<CompareAndSet, WriteError>
  readonly increment: (
    key: string,
    by?: number,
    options?: TtlOption
  ) => Effect.Effect<number, WriteError>
  readonly status: Effect.Effect<Status>
  readonly members: Effect.Effect<Membership>
  readonly changeMembers: (change: MembersChange) => Effect.Effect<number, WriteError>
  /**
   * Never succeeds. Fails when the disk fails or the cluster has removed this node. Is interrupted
   * when the node is closed.
   */
  readonly stopped: Effect.Effect<never, StorageError | Removed>
  /** The node. Functions of this package, such as `getMany`, need this field. */
  readonly [node]?: unknown
}

/**
 * The cache as a service of Effect 4. `layer` and `layerMemory` provide it.
 *
 * ```ts
 * const cache = yield* RaftCache.RaftCache
 * yield* cache.set("greeting", "hello")
 * ```
 */
export class RaftCache extends Context.Service<RaftCache, Service>()("raftcache/RaftCache") {}
