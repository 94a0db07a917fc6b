/**
 * `raftcache/platform`: the cache as the `KeyValueStore` of `@effect/platform`.
 */
import { SystemError } from "@effect/platform/Error"
import { KeyValueStore, make } from "@effect/platform/KeyValueStore"
import { Effect, Either, Layer, Option } from "effect"
import * as Keys from "../cache/Keys.js"
import * as RaftCache from "../cache/RaftCache.js"

/**
 * Options of a store that keeps its entries in the cache.
 *
 * ```ts
 * import type { StoreOptions } from "raftcache/platform"
 *
 * const options: StoreOptions = { prefix: "kv:" }
 * const StoreLive = layerKeyValueStore(options)
 * ```
 */
export interface StoreOptions {
  /** The prefix of the keys in the cache. Clearing the store deletes all such keys. */
  readonly prefix: string
}

const reasons = { Unavailable: "Busy", UnknownOutcome: "Unknown", Invalid: "InvalidData" } as const

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/**
 * A `KeyValueStore` whose entries are keys of the cache with the prefix `prefix`. `modify` keeps
 * the TTL of a key, and loses no concurrent change.
 *
 * ```ts
 * const StoreLive = layerKeyValueStore({ prefix: "settings:" }).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerKeyValueStore = (
  { prefix }: StoreOptions
): Layer.Layer<KeyValueStore, never, RaftCache.RaftCache> =>
  Layer.effect(
    KeyValueStore,
    Effect.map(RaftCache.RaftCache, (cache) => {
      const run = <A>(
        method: string,
        request: Effect.Effect<A, RaftCache.WriteError, RaftCache.RaftCache>
      ) =>
        request.pipe(
          Effect.provideService(RaftCache.RaftCache, cache),
          Effect.mapError((cause) =>
            new SystemError({
              module: "KeyValueStore",
              method,
              reason: reasons[cause._tag],
              description: cause.message,
              cause
            })
          )
        )
      const modifyUint8Array = (key: string, change: (value: Uint8Array) => Uint8Array) =>
        run(
          "modify",
          RaftCache.transaction((tx) => {
            const changed = Option.map(tx.getEntry(prefix + key), ({ value }) => change(value))
            if (Option.isSome(changed)) tx.set(prefix + key, changed.value, { keepTtl: true })
            return Either.right(changed)
          })
        )
      return make({
        get: (key) => run("get", cache.get(prefix + key)),
        getUint8Array: (key) =>
          run("get", Effect.map(cache.getEntry(prefix + key), Option.map(({ value }) => value))),
        set: (key, value) => run("set", cache.set(prefix + key, value)),
        remove: (key) => run("remove", cache.delete(prefix + key)),
        clear: run("clear", Keys.deletePrefix(prefix)),
        size: run("size", Keys.size(prefix)),
        modifyUint8Array,
        modify: (key, change) =>
          Effect.map(
            modifyUint8Array(key, (value) => encoder.encode(change(decoder.decode(value)))),
            Option.map((value) => decoder.decode(value))
          )
      })
    })
  )
