/**
 * Keys with a common prefix, whose values have a schema of Effect 4.
 */
import { Effect, Option, Result } from "effect-4"
import type { Duration, Scope, Stream } from "effect-4"
import { RaftCacheError } from "../promise/index.js"
import type * as Promised from "../promise/index.js"
import * as CacheError from "./CacheError.js"
import type { Invalid, Undecodable } from "./CacheError.js"
import type { RaftCache, ReadError, TtlOption, WriteError, WriteOptions } from "./CacheService.js"
import * as Calls from "./Calls.js"
import * as GetOrSet from "./GetOrSet.js"
import * as StandardSchema from "./StandardSchema.js"
import type { SchemaOf } from "./StandardSchema.js"
import * as Transactions from "./Transaction.js"
import type { Transaction } from "./Transaction.js"

/** Options of `collection`. */
export interface CollectionOptions<A> {
  /** The prefix of the keys in the cache, such as `"session:"`. */
  readonly prefix: string
  /** TTL of values that are written without one. Default infinite. */
  readonly ttl?: Duration.Input | undefined
  /** Version of the schema, a whole number. Default 1. */
  readonly version?: number | undefined
  /** The schemas of earlier versions, by version. They convert earlier values to and from `A`. */
  readonly older?: { readonly [version: number]: SchemaOf<A> } | undefined
  /** The version in which values are written. Default `version`. */
  readonly write?: number | undefined
}

/** The methods of a collection. They take keys without the collection's prefix. */
export interface Collection<A> {
  readonly get: (
    key: string,
    reads?: Promised.ReadMode
  ) => Effect.Effect<Option.Option<A>, ReadError | Undecodable, RaftCache>
  /** Returns the values that the keys have at the same moment, in the order of `keys`. */
  readonly getMany: (
    keys: ReadonlyArray<string>,
    reads?: Promised.ReadMode
  ) => Effect.Effect<Array<Option.Option<A>>, ReadError | Undecodable, RaftCache>
  readonly set: (
    key: string,
    value: A,
    options?: WriteOptions
  ) => Effect.Effect<number, WriteError, RaftCache>
  /** Sets a key only if it does not exist. Returns whether it was set. */
  readonly setIfAbsent: (
    key: string,
    value: A,
    options?: TtlOption
  ) => Effect.Effect<boolean, WriteError, RaftCache>
  /**
   * Sets several keys, all or none, and returns their common revision. The entries may have 9 MiB
   * together.
   */
  readonly setMany: (
    entries: Iterable<readonly [key: string, value: A, options?: WriteOptions]>
  ) => Effect.Effect<number, WriteError, RaftCache>
  /** Deletes a key. Returns whether it existed. */
  readonly delete: (key: string) => Effect.Effect<boolean, WriteError, RaftCache>
  /**
   * Returns the value and sets its TTL to `ttl`, by default to the TTL of the collection. If
   * neither is set, the key keeps its TTL.
   */
  readonly getAndTouch: (
    key: string,
    ttl?: Duration.Input
  ) => Effect.Effect<Option.Option<A>, WriteError | Undecodable, RaftCache>
  /** Replaces an existing value, keeps its TTL, and returns the new value. */
  readonly modify: (
    key: string,
    change: (value: A) => A
  ) => Effect.Effect<Option.Option<A>, WriteError | Undecodable, RaftCache>
  /**
   * Returns a value, or computes and stores it, as `RaftCache.getOrSet` does. The default of `ttl`
   * is that of the collection.
   */
  readonly getOrSet: <E, R>(
    key: string,
    make: Effect.Effect<A, E, R>,
    options?: Partial<GetOrSet.GetOrSetOptions<A>>
  ) => Effect.Effect<A, E | WriteError, Exclude<R, Scope.Scope> | RaftCache>
  /**
   * Returns the keys that begin with `prefix`, by default all, with their values. They have no
   * particular order.
   */
  readonly entries: (
    prefix?: string
  ) => Stream.Stream<readonly [key: string, value: A], ReadError | Undecodable, RaftCache>
  /** Returns the changes of all keys of the collection. See `Keys.changes`. */
  readonly changes: (
    options?: Pick<Promised.ChangesOptions, "after">
  ) => Stream.Stream<Promised.Change<A>, ReadError | Undecodable, RaftCache>
  /** Gives access to the values within a transaction. */
  readonly in: (tx: Transaction) => {
    readonly get: (key: string) => Result.Result<Option.Option<A>, Undecodable>
    readonly set: (key: string, value: A, options?: WriteOptions) => Result.Result<void, Invalid>
    readonly delete: (key: string) => void
  }
}

const toOption = <A>(value: A | undefined): Option.Option<A> =>
  value === undefined ? Option.none() : Option.some(value)

const optional = <A, E, R>(
  effect: Effect.Effect<A | undefined, E, R>
): Effect.Effect<Option.Option<A>, E, R> => Effect.map(effect, toOption<A>)

/**
 * Runs `body`. If `body` throws a `RaftCacheError`, returns the error as a failure. `C` is the
 * union of the possible error codes.
 */
const attempt = <C extends Promised.Code>() =>
<A>(
  body: () => A
): Result.Result<A, CacheError.Errors[C]> => {
  try {
    return Result.succeed(body())
  } catch (error) {
    if (!(error instanceof RaftCacheError)) throw error
    return Result.fail(CacheError.of<C>(error))
  }
}

type Reading = "Unavailable" | "Invalid" | "Undecodable"
type Changing = Reading | "UnknownOutcome"

/**
 * Returns a function from a cache to this collection in the Promise API (`raftcache/promise`). The
 * function creates the collection only once per cache.
 */
const collectionOf = <A>(schema: SchemaOf<A>, options: CollectionOptions<A>) => {
  const converted = Calls.merge({}, options, ({ older = {}, ttl }) => ({
    ttl: Calls.millis(ttl),
    older: Object.fromEntries(
      Object.entries(older).map(([version, each]) => [version, StandardSchema.toPromised(each)])
    )
  }))
  const json = StandardSchema.toPromised(schema)
  const made = new WeakMap<Promised.RaftCache, Promised.Collection<A>>()
  return (cache: Promised.RaftCache): Promised.Collection<A> => {
    const own = made.get(cache) ?? cache.collection(json, converted)
    made.set(cache, own)
    return own
  }
}

/**
 * Makes a collection of values that have a schema.
 *
 * ```ts
 * const Session = Schema.Struct({ account: Schema.String, since: Schema.DateTimeUtc })
 * const sessions = RaftCache.collection(Session, { prefix: "session:", ttl: "30 minutes" })
 * ```
 */
export const collection = <A>(
  schema: SchemaOf<A>,
  options: CollectionOptions<A>
): Collection<A> => {
  const of = collectionOf(schema, options)
  return {
    get: (key, reads) =>
      optional(Calls.request<Reading>()((cache, options) => of(cache).get(key, options), reads)),
    getMany: (keys, reads) =>
      Effect.map(
        Calls.request<Reading>()((cache, options) => of(cache).getMany(keys, options), reads),
        (values) => values.map(toOption<A>)
      ),
    set: (key, value, given) =>
      Calls.request()((cache, options) =>
        of(cache).set(key, value, Calls.withMillis(given, options))
      ),
    setIfAbsent: (key, value, given) =>
      Calls.request()((cache, options) =>
        of(cache).setIfAbsent(key, value, Calls.withMillis(given, options))
      ),
    setMany: (given, misplaced?: unknown) => {
      const entries = Calls.repeatable(given)
      return Calls.request()((cache, options) =>
        of(cache).setMany(Calls.entries(entries), Calls.afterEntries(misplaced, options))
      )
    },
    delete: (key) => Calls.request()((cache, options) => of(cache).delete(key, options)),
    getAndTouch: (key, ttl) =>
      optional(
        Calls.request<Changing>()((cache, options) =>
          of(cache).getAndTouch(key, Calls.millis(ttl), options)
        )
      ),
    modify: (key, change) =>
      optional(
        Calls.request<Changing>()((cache, options) => of(cache).modify(key, change, options))
      ),
    getOrSet: (key, make, given) =>
      GetOrSet.through(
        make,
        given,
        (cache, compute, options) => of(cache).getOrSet(key, compute, options)
      ),
    entries: (prefix) =>
      Calls.stream<Reading>()((cache, options) => of(cache).entries(prefix, options)),
    changes: (given) => Calls.stream<Reading>()((cache) => of(cache).changes(given)),
    in: (tx) => {
      const { cache, promised } = Transactions.promised(tx)
      const own = of(cache).in(promised)
      return {
        get: (key) => attempt<"Undecodable">()(() => toOption(own.get(key))),
        set: (key, value, given) =>
          attempt<"Invalid">()(() => own.set(key, value, Calls.withMillis(given))),
        delete: own.delete
      }
    }
  }
}
