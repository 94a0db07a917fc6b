/** The types of a loading cache in `raftcache/promise` (docs/caching.md). */
import type * as Loading from "../api/Loading.js"
import type { CallOptions, Duration, ReadOptions, Schema } from "./Requests.js"

/** The second argument of `load` and `loadMany`. */
export interface LoadContext {
  /**
   * Is aborted when all callers that wait for the load have gone, or the cache is closed. The
   * result then counts for nothing. That of a load that never reads this is still stored.
   */
  readonly signal: AbortSignal
}

/** Options of `cached`. At least one of `load` and `loadMany` is needed. */
export interface CachedOptions<Id, A, Absent = never> extends
  Loading.Options<
    Duration,
    Schema<NoInfer<Exclude<A, undefined>>>,
    Id,
    NoInfer<A | Absent>,
    NoInfer<Exclude<A, undefined>>
  >
{
  /** Gets a value from the source. `undefined` is cached as "not found". */
  readonly load?: ((id: Id, context: LoadContext) => A | PromiseLike<A>) | undefined
  /** Loads up to 1,000 missing ids at once. An id that the map lacks has the value `undefined`. */
  readonly loadMany?:
    | ((
      ids: Array<Id>,
      context: LoadContext
    ) => ReadonlyMap<Id, A> | PromiseLike<ReadonlyMap<Id, A>>)
    | undefined
}

/** The calls of a loading cache that a mock needs. */
export interface Cached<Id, A> {
  /** Returns the value, from the cache or else from the source. Rejects as the source does. */
  get(id: Id, options?: ReadOptions): Promise<A>
  /** Returns the values in the order of the ids. */
  getMany(ids: Iterable<Id>, options?: ReadOptions): Promise<Array<A>>
  /** Call it after the source has changed. If it rejects, the process repeats it later. */
  invalidate(id: Id, options?: CallOptions): Promise<void>
}

/**
 * A loading cache. Without the option `key`, an id is a string, a number, or an object with a
 * `toString` of its own.
 */
export interface LoadingCache<Id, A> extends Cached<Id, A> {
  /** Loads the value anew and returns it. Until then, other callers get the stored one. */
  refresh(id: Id, options?: CallOptions): Promise<A>
  invalidateMany(ids: Iterable<Id>, options?: CallOptions): Promise<void>
  /** Invalidates all values. It looks at every key of the cluster. */
  clear(options?: CallOptions): Promise<void>
}
