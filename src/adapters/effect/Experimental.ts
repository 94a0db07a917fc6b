/**
 * `raftcache/experimental`: the cache as the store of `Persistence`, `PersistedCache`,
 * `RateLimiter` and `PersistedQueue` of `@effect/experimental`.
 */
import * as Persistence from "@effect/experimental/Persistence"
import { RateLimiterStore, RateLimitStoreError } from "@effect/experimental/RateLimiter"
import { Duration, Effect, Layer, Option, Schema } from "effect"
import * as AdapterService from "../../cache/AdapterService.js"
import * as Arguments from "../../cache/Arguments.js"
import * as Keys from "../../cache/Keys.js"
import * as RaftCache from "../../cache/RaftCache.js"
import * as RateLimits from "../../cache/RateLimits.js"
import * as Names from "./Names.js"
import * as Options from "./Options.js"

export { layerPersistedQueueStore } from "./QueueStore.js"
export type { QueueStoreOptions } from "./QueueStore.js"

/** Options of a store that keeps its entries in the cache. */
export interface StoreOptions {
  /** The prefix of the keys in the cache. Clearing the store deletes all such keys. */
  readonly prefix: string
}

type Request<A, E> = Effect.Effect<A, E, RaftCache.RaftCache>

const makeStore = (
  cache: RaftCache.Service,
  prefix: string
): Persistence.BackingPersistenceStore => {
  const values = RaftCache.collection(Schema.Unknown, { prefix })
  const run = <A, E>(method: string, request: Request<A, E>) =>
    request.pipe(
      AdapterService.provideAtNode(cache),
      Effect.mapError((error) => Persistence.PersistenceBackingError.make(method, error))
    )
  const optionsOf = (ttl: Option.Option<Duration.Duration>) => ({ ttl: Option.getOrUndefined(ttl) })
  return {
    get: (key) => run("get", values.get(key)),
    getMany: (keys) => run("getMany", values.getMany(keys)),
    set: (key, value, ttl) => run("set", values.set(key, value, optionsOf(ttl))),
    setMany: (entries) =>
      run(
        "setMany",
        values.setMany(entries.map(([key, value, ttl]) => [key, value, optionsOf(ttl)]))
      ),
    remove: (key) => run("remove", values.delete(key)),
    clear: run("clear", Keys.deletePrefix(prefix))
  }
}

/**
 * Keeps the stores of `Persistence` in the cache. The keys of the store `users` begin with
 * `prefix`, followed by `users:`. They expire by the TTL of their entries.
 *
 * ```ts
 * const StoresLive = layerBackingPersistence({ prefix: "store:" }).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerBackingPersistence = (
  options: StoreOptions
): Layer.Layer<Persistence.BackingPersistence, never, RaftCache.RaftCache> =>
  Layer.effect(
    Persistence.BackingPersistence,
    Effect.gen(function*() {
      const cache = yield* AdapterService.patient
      const { prefix } = yield* Options.check("layerBackingPersistence", options)
      return Persistence.BackingPersistence.of({
        [Persistence.BackingPersistenceTypeId]: Persistence.BackingPersistenceTypeId,
        make: (storeId) =>
          Effect.sync(() => makeStore(cache, `${prefix}${encodeURIComponent(storeId)}:`))
      })
    })
  )

/**
 * Lets `PersistedCache` and persisted requests share their results among all processes.
 *
 * ```ts
 * const PersistenceLive = layerPersistence({ prefix: "results:" }).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerPersistence = (
  options: StoreOptions
): Layer.Layer<Persistence.ResultPersistence, never, RaftCache.RaftCache> =>
  Persistence.layerResult.pipe(Layer.provide(layerBackingPersistence(options)))

/**
 * The counters of `RateLimiter`, shared by all processes.
 *
 * ```ts
 * const LimiterLive = RateLimiter.layer.pipe(
 *   Layer.provide(layerRateLimiterStore({ prefix: "limits:" })),
 *   Layer.provide(CacheLive)
 * )
 * ```
 */
export const layerRateLimiterStore = (
  options: StoreOptions
): Layer.Layer<RateLimiterStore, never, RaftCache.RaftCache> =>
  Layer.effect(
    RateLimiterStore,
    Effect.gen(function*() {
      const cache = yield* AdapterService.patient
      const { prefix } = yield* Options.check("layerRateLimiterStore", options)
      const take = (key: string, wanted: RateLimits.Wanted) =>
        Effect.flatMap(
          Arguments.name("the key", key),
          (key) => RateLimits.take(Names.key(`${prefix}${wanted.algorithm}:${key}`), wanted)
        ).pipe(
          Effect.provideService(RaftCache.RaftCache, cache),
          Effect.mapError((cause) => new RateLimitStoreError({ message: cause.message, cause }))
        )
      return RateLimiterStore.of({
        fixedWindow: ({ key, limit, refillRate, tokens }) =>
          take(key, {
            algorithm: "window",
            limit: limit ?? 0,
            intervalMillis: Duration.toMillis(refillRate),
            tokens,
            overflows: limit === undefined
          }).pipe(
            Effect.map(({ remaining, resetMillis }) => [(limit ?? 0) - remaining, resetMillis])
          ),
        tokenBucket: ({ allowOverflow, key, limit, refillRate, tokens }) =>
          take(key, {
            algorithm: "bucket",
            limit,
            intervalMillis: Duration.toMillis(refillRate),
            tokens,
            overflows: allowOverflow
          }).pipe(Effect.map(({ remaining }) => remaining))
      })
    })
  )
