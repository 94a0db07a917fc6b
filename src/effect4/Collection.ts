/**
 * Keys with a common prefix, whose values have a schema of Effect 4.
 */
import { Effect, Option, Result } from "effect-4"
import type * as Interfaces from "../api/Interfaces.js"
import type * as Options from "../api/Options.js"
import type * as Promised from "../promise/index.js"
import { RaftCacheError } from "../promise/index.js"
import * as CacheError from "./CacheError.js"
import type { DurationInput, Types } from "./CacheService.js"
import * as Calls from "./Calls.js"
import { optional } from "./Calls.js"
import * as GetOrSet from "./GetOrSet.js"
import type { SchemaOf } from "./StandardSchema.js"
import * as StandardSchema from "./StandardSchema.js"
import type { Transaction } from "./Transaction.js"
import * as Transactions from "./Transaction.js"

/** Options of `collection`. */
export interface CollectionOptions<A> extends Options.Collection<DurationInput, SchemaOf<A>> {}

/** The methods of a collection. They take keys without the collection's prefix. */
export interface Collection<A>
  extends Interfaces.Collection<Types, A, Transaction, GetOrSet.GetOrSetOptions<A>>
{}

/**
 * Runs `body`. If `body` throws a `RaftCacheError`, returns the error as a failure. `C` is the
 * union of the possible error codes.
 */
const attempt =
  <C extends Promised.Code>() =>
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

type Reading = Calls.Reading | "Undecodable"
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
    if (!made.has(cache)) made.set(cache, cache.collection(json, converted))
    return made.get(cache)!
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
      optional(
        Effect.flatMap(Calls.cache, (cache) => Calls.read<Reading>()(of(cache).get, key, reads))
      ),
    getMany: (keys, reads) =>
      Effect.map(
        Effect.flatMap(
          Calls.cache,
          (cache) => Calls.read<Reading>()(of(cache).getMany, keys, reads)
        ),
        (values) => values.map(Option.fromUndefinedOr)
      ),
    set: (key, value, given) =>
      Calls.write()((cache, options) =>
        of(cache).set(key, value, Calls.withMillis(given, options))
      ),
    setIfAbsent: (key, value, given) =>
      Calls.write()((cache, options) =>
        of(cache).setIfAbsent(key, value, Calls.withMillis(given, options))
      ),
    setMany: (given, misplaced?: unknown) => {
      const entries = Calls.repeatable(given)
      return Calls.write()((cache, options) =>
        of(cache).setMany(Calls.entries(entries), Calls.afterEntries(misplaced, options))
      )
    },
    delete: (key) => Calls.write()((cache, options) => of(cache).delete(key, options)),
    getAndTouch: (key, ttl) =>
      optional(
        Calls.write<Changing>()((cache, options) =>
          of(cache).getAndTouch(key, Calls.millis(ttl), options)
        )
      ),
    modify: (key, change) =>
      optional(
        Calls.request<Changing>()((cache, options) => of(cache).modify(key, change, options))
      ),
    getOrSet: (key, make, given) =>
      GetOrSet.through((cache) => of(cache).getOrSet, key, make, given),
    entries: (prefix) =>
      Calls.stream<Reading>()((cache, options) => of(cache).entries(prefix, options)),
    changes: (given) => Calls.stream<Reading>()((cache) => of(cache).changes(given)),
    in: (tx) => {
      const { cache, promised } = Transactions.promised(tx)
      const own = of(cache).in(promised)
      return {
        get: (key) => attempt<"Undecodable">()(() => Option.fromUndefinedOr(own.get(key))),
        set: (key, value, given) =>
          attempt<"Invalid">()(() => own.set(key, value, Calls.withMillis(given))),
        delete: own.delete
      }
    }
  }
}
