/** The cache as the `KeyValueStore` of Effect. */
import { Effect, Layer, Option, Result, Stream } from "effect"
import type * as Upstream from "effect/persistence/KeyValueStore"
import * as OptionNames from "../../api/OptionNames.ts"
import * as AdapterService from "../../cache/AdapterService.ts"
import { Invalid } from "../../cache/CacheError.ts"
import type { RaftCache, Service, Value, WriteError } from "../../cache/CacheService.ts"
import * as Keys from "../../cache/keys/Keys.ts"
import type { Transaction } from "../../cache/transactions/Transaction.ts"
import { transaction } from "../../cache/transactions/Transaction.ts"
import { loadKeyValueStore } from "./Persistence.ts"

/** Options of a store that keeps its entries in the cache. */
export interface StoreOptions {
  /** The prefix of the keys in the cache. Clearing the store deletes all such keys. */
  readonly prefix: string
}

const NO_OPTIONS = `these are not the options of layerKeyValueStore. Pass { prefix: "name:" }`

const NO_KEY = "the key is not a string. Convert it with String(key)"

type Request<A> = Effect.Effect<A, WriteError, RaftCache>

const bytesOf = Option.map(({ value }: { readonly value: Uint8Array }) => value)

const makeStore = (
  { KeyValueStoreError, make }: typeof Upstream,
  cache: Service,
  prefix: string
): Upstream.KeyValueStore => {
  const run = <A>(method: string, request: Request<A>, where?: { readonly key: string }) =>
    Effect.mapError(
      AdapterService.provideAtNode(cache)(request),
      (cause) => new KeyValueStoreError({ method, ...where, message: cause.message, cause })
    )
  const runAt = <A>(method: string, key: string, request: (name: string) => Request<A>) =>
    typeof key === "string"
      ? run(method, request(prefix + key), { key })
      : run(method, Effect.fail(new Invalid({ message: NO_KEY })))
  const modifyAs =
    <A extends Value>(method: string, read: (tx: Transaction, name: string) => Option.Option<A>) =>
    (key: string, change: (value: A) => A) =>
      runAt(method, key, (name) =>
        transaction((tx) => {
          const changed = Option.map(read(tx, name), change)
          if (Option.isSome(changed)) tx.set(name, changed.value, { keepTtl: true })
          return Result.succeed(Option.getOrUndefined(changed))
        }))
  const keys = Stream.map(Keys.withPrefix(prefix), (name) => name.slice(prefix.length))
  return make({
    get: (key) => Effect.map(runAt("get", key, cache.get), Option.getOrUndefined),
    getUint8Array: (key) =>
      Effect.map(
        runAt("getUint8Array", key, cache.getEntry),
        (entry) => Option.getOrUndefined(bytesOf(entry))
      ),
    set: (key, value) => Effect.asVoid(runAt("set", key, (name) => cache.set(name, value))),
    remove: (key) => Effect.asVoid(runAt("remove", key, cache.delete)),
    clear: Effect.asVoid(run("clear", Keys.deletePrefix(prefix))),
    clearPrefix: (start) => Effect.asVoid(runAt("clearPrefix", start, Keys.deletePrefix)),
    size: run("size", Keys.size(prefix)),
    keys: run("keys", Stream.runCollect(keys)),
    modify: modifyAs("modify", (tx, name) => tx.get(name)),
    modifyUint8Array: modifyAs("modifyUint8Array", (tx, name) => bytesOf(tx.getEntry(name)))
  })
}

/**
 * A `KeyValueStore` whose entries are keys of the cache with the prefix `prefix`. `modify` keeps
 * the TTL of a key, and loses no concurrent change. For that it may call its function more than
 * once.
 *
 * ```ts
 * const StoreLive = layerKeyValueStore({ prefix: "settings:" }).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerKeyValueStore = (
  options: StoreOptions
): Layer.Layer<Upstream.KeyValueStore, Invalid, RaftCache> =>
  Layer.unwrap(Effect.gen(function*() {
    const message = typeof options?.prefix === "string"
      ? OptionNames.mistakeIn("layerKeyValueStore", options, ["prefix"])
      : NO_OPTIONS
    if (message !== undefined) return yield* new Invalid({ message })
    const upstream = yield* Effect.promise(loadKeyValueStore)
    const store = makeStore(upstream, yield* AdapterService.withoutFailFast, options.prefix)
    return Layer.succeed(upstream.KeyValueStore, store)
  }))
