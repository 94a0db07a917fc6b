/**
 * `raftcache/platform`: the cache as the `KeyValueStore` of `@effect/platform`.
 */
import type { PlatformError } from "@effect/platform/Error"
import { SystemError } from "@effect/platform/Error"
import type { SchemaStore } from "@effect/platform/KeyValueStore"
import { KeyValueStore, make } from "@effect/platform/KeyValueStore"
import { Effect, Layer, Option, Result, Schema, Semaphore } from "effect"
import * as AdapterService from "../../cache/AdapterService.js"
import * as Arguments from "../../cache/Arguments.js"
import * as Keys from "../../cache/Keys.js"
import * as RaftCache from "../../cache/RaftCache.js"
import * as AsyncContext from "../../live/AsyncContext.js"
import * as Options from "./Options.js"

/** Options of a store that keeps its entries in the cache. */
export interface StoreOptions {
  /** The prefix of the keys in the cache. Clearing the store deletes all such keys. */
  readonly prefix: string
}

const reasons = { Unavailable: "Busy", UnknownOutcome: "Unknown", Invalid: "InvalidData" } as const

type Request<A> = Effect.Effect<A, RaftCache.WriteError, RaftCache.RaftCache>

const textIn = (tx: RaftCache.Transaction, key: string) => tx.get(key)

const bytesIn = (tx: RaftCache.Transaction, key: string) =>
  Option.map(tx.getEntry(key), ({ value }) => value)

const makeStore = (cache: RaftCache.Service, prefix: string): KeyValueStore => {
  const run = <A>(method: string, request: Request<A>): Effect.Effect<A, PlatformError> =>
    request.pipe(
      AdapterService.provideAtNode(cache),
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
  const runAt = <A>(method: string, key: string, request: (name: string) => Request<A>) =>
    run(method, Effect.flatMap(Arguments.name("the key", key), (key) => request(prefix + key)))
  const modifyAs =
    <A extends RaftCache.Value>(
      read: (tx: RaftCache.Transaction, key: string) => Option.Option<A>
    ) =>
    (key: string, change: (value: A) => A) =>
      runAt("modify", key, (name) =>
        RaftCache.transaction((tx) => {
          const changed = Option.map(read(tx, name), change)
          if (Option.isSome(changed)) tx.set(name, changed.value, { keepTtl: true })
          return Result.succeed(changed)
        }))
  return make({
    get: (key) => runAt("get", key, cache.get),
    getUint8Array: (key) =>
      Effect.map(runAt("get", key, cache.getEntry), Option.map(({ value }) => value)),
    set: (key, value) => runAt("set", key, (name) => cache.set(name, value)),
    remove: (key) => runAt("remove", key, cache.delete),
    clear: run("clear", Keys.deletePrefix(prefix)),
    size: run("size", Keys.size(prefix)),
    modify: modifyAs(textIn),
    modifyUint8Array: modifyAs(bytesIn)
  })
}

/**
 * The `modify` of a store with a schema; that of the package loses concurrent changes. A schema may
 * be asynchronous and so cannot run in a transaction. The new value is therefore computed first,
 * and stored only if the old one is still there.
 */
const modifyWith = <A, I, R>(
  store: KeyValueStore,
  schema: Schema.Schema<A, I, R>,
  retrying: Semaphore.Semaphore
): SchemaStore<A, R>["modify"] => {
  const json = Schema.fromJsonString(schema)
  return (key, change) => {
    const attempt = Effect.gen(function*() {
      const before = Option.getOrUndefined(yield* store.get(key))
      if (before === undefined) return { isDone: true, value: Option.none<A>() }
      const value = change(yield* Schema.decodeEffect(json)(before))
      const after = yield* Schema.encodeEffect(json)(value)
      let isUnchanged = false
      const stored = yield* store.modify(key, (text) => {
        isUnchanged = text === before
        return isUnchanged ? after : text
      })
      return { isDone: isUnchanged, value: Option.as(stored, value) }
    })
    // Retry one call at a time, because concurrent retries would conflict again.
    const again = retrying.withPermits(1)(Effect.repeat(attempt, { until: ({ isDone }) => isDone }))
    return attempt.pipe(
      Effect.filterOrElse(({ isDone }) => isDone, () => AsyncContext.keep(again)),
      Effect.map(({ value }) => value)
    )
  }
}

/**
 * A `KeyValueStore` whose entries are keys of the cache with the prefix `prefix`. `modify` keeps
 * the TTL of a key, and loses no concurrent change, also with a schema. For that it may call its
 * function more than once.
 *
 * ```ts
 * const StoreLive = layerKeyValueStore({ prefix: "settings:" }).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerKeyValueStore = (
  options: StoreOptions
): Layer.Layer<KeyValueStore, never, RaftCache.RaftCache> =>
  Layer.effect(
    KeyValueStore,
    Effect.gen(function*() {
      const { prefix } = yield* Options.check("layerKeyValueStore", options)
      const store = makeStore(yield* AdapterService.patient, prefix)
      const retrying = yield* Semaphore.make(1)
      return KeyValueStore.of({
        ...store,
        // `this` is another store if `KeyValueStore.prefix` has copied this method.
        forSchema<A, I, R>(schema: Schema.Schema<A, I, R>) {
          const inherited = store.forSchema.call(this, schema as never) as SchemaStore<A, R>
          return { ...inherited, modify: modifyWith(this, schema, retrying) }
        }
      })
    })
  )
