/**
 * `raftcache/experimental`: the cache as the store of `Persistence`, `PersistedCache`,
 * `RateLimiter` and `PersistedQueue` of `@effect/experimental`.
 */
import * as Persistence from "@effect/experimental/Persistence"
import { RateLimiterStore, RateLimitStoreError } from "@effect/experimental/RateLimiter"
import { Duration, Effect, Either, Layer, Option, Schema } from "effect"
import * as Keys from "../cache/Keys.js"
import * as RaftCache from "../cache/RaftCache.js"

export { layerPersistedQueueStore } from "./QueueStore.js"
export type { QueueStoreOptions } from "./QueueStore.js"

/**
 * Options of a store that keeps its entries in the cache.
 *
 * ```ts
 * import type { StoreOptions } from "raftcache/experimental"
 *
 * const options: StoreOptions = { prefix: "results:" }
 * const PersistenceLive = layerPersistence(options)
 * ```
 */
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
      Effect.provideService(RaftCache.RaftCache, cache),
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
  { prefix }: StoreOptions
): Layer.Layer<Persistence.BackingPersistence, never, RaftCache.RaftCache> =>
  Layer.effect(
    Persistence.BackingPersistence,
    Effect.map(RaftCache.RaftCache, (cache) =>
      Persistence.BackingPersistence.of({
        [Persistence.BackingPersistenceTypeId]: Persistence.BackingPersistenceTypeId,
        make: (storeId) =>
          Effect.sync(() => makeStore(cache, `${prefix}${encodeURIComponent(storeId)}:`))
      }))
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

const Bucket = Schema.Struct({ tokens: Schema.Number, refilledAt: Schema.Number })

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
  { prefix }: StoreOptions
): Layer.Layer<RateLimiterStore, never, RaftCache.RaftCache> =>
  Layer.effect(
    RateLimiterStore,
    Effect.map(RaftCache.RaftCache, (cache) => {
      const buckets = RaftCache.collection(Bucket, { prefix: `${prefix}bucket:` })
      const run = <A, E extends { readonly message: string }>(request: Request<A, E>) =>
        request.pipe(
          Effect.provideService(RaftCache.RaftCache, cache),
          Effect.mapError((cause) => new RateLimitStoreError({ message: cause.message, cause }))
        )
      return RateLimiterStore.of({
        fixedWindow: ({ key, limit, refillRate, tokens }) =>
          run(RaftCache.transaction((tx) => {
            const name = `${prefix}window:${key}`
            const count = Number(Option.getOrElse(tx.get(name), () => "0")) + tokens
            const left = Option.match(tx.ttl(name), { onNone: () => 0, onSome: Duration.toMillis })
            if (limit !== undefined && count > limit) return Either.right([count, left] as const)
            const ttl = left + tokens * Duration.toMillis(refillRate)
            tx.set(name, String(count), { ttl })
            return Either.right([count, ttl] as const)
          })),
        tokenBucket: ({ allowOverflow, key, limit, refillRate, tokens }) =>
          run(RaftCache.transaction((tx) =>
            Either.gen(function*() {
              const own = buckets.in(tx)
              const full = { tokens: limit, refilledAt: tx.now }
              const before = Option.getOrElse(yield* own.get(key), () => full)
              const rate = Duration.toMillis(refillRate)
              const refills = Math.max(0, Math.floor((tx.now - before.refilledAt) / rate))
              const available = Math.min(limit, before.tokens + refills)
              const left = available - tokens
              const kept = left < 0 && !allowOverflow ? available : left
              const refilledAt = before.refilledAt + refills * rate
              // Let the key expire when the bucket is full again, because an absent bucket counts
              // as full.
              const ttl = refilledAt + (limit - kept) * rate - tx.now
              yield* own.set(key, { tokens: kept, refilledAt }, { ttl })
              return left
            })
          ))
      })
    })
  )
