/**
 * One contract for `KeyValueStore`, which the store in memory of `@effect/platform` and ours meet.
 */
import { KeyValueStore } from "@effect/platform"
import { assert, describe, it, layer } from "@effect/vitest"
import { Duration, Effect, Layer, Option, Schema } from "effect"
import * as Platform from "../../../src/adapters/effect/Platform.js"
import * as RaftCache from "../../../src/cache/RaftCache.js"
import { layerCache } from "../../entrances/Connected.js"

const User = Schema.Struct({ name: Schema.String, since: Schema.DateFromString })

/** Makes results comparable: the package has its own copy of Effect in tests. */
const valueOf = Option.getOrUndefined

const contract = (name: string, tested: Layer.Layer<KeyValueStore.KeyValueStore>) =>
  layer(tested, { excludeTestServices: true })(name, (it) => {
    it.effect("has the values that were set, as text and as bytes", () =>
      Effect.gen(function*() {
        const store = yield* KeyValueStore.KeyValueStore
        yield* store.clear
        assert.isTrue(yield* store.isEmpty)
        yield* store.set("/a", "é")
        yield* store.set("/a", "ü")
        assert.strictEqual(valueOf(yield* store.get("/a")), "ü")
        const bytes = valueOf(yield* store.getUint8Array("/a"))
        assert.deepStrictEqual([...bytes ?? []], [0xc3, 0xbc])
        assert.isUndefined(valueOf(yield* store.get("b")))
        assert.deepStrictEqual([yield* store.has("/a"), yield* store.has("b")], [true, false])
        assert.strictEqual(yield* store.size, 1)
        yield* store.remove("/a")
        yield* store.remove("/a")
        assert.isUndefined(valueOf(yield* store.get("/a")))
      }))

    it.effect("changes a value only if it exists", () =>
      Effect.gen(function*() {
        const store = yield* KeyValueStore.KeyValueStore
        yield* store.clear
        yield* store.set("a", "1")
        const more = (text: string) => `${text}+`
        assert.strictEqual(valueOf(yield* store.modify("a", more)), "1+")
        assert.strictEqual(valueOf(yield* store.get("a")), "1+")
        assert.isUndefined(valueOf(yield* store.modify("b", more)))
        assert.isFalse(yield* store.has("b"))
      }))

    it.effect("keeps a byte order mark", () =>
      Effect.gen(function*() {
        const store = yield* KeyValueStore.KeyValueStore
        yield* store.set("a", "\ufeff1")
        assert.strictEqual(valueOf(yield* store.modify("a", (text) => `${text}+`)), "\ufeff1+")
        assert.strictEqual(valueOf(yield* store.get("a")), "\ufeff1+")
      }))

    it.effect("loses no concurrent change of a value with a schema", () =>
      Effect.gen(function*() {
        const store = KeyValueStore.prefix(yield* KeyValueStore.KeyValueStore, "count/")
        const numbers = store.forSchema(Schema.Number)
        yield* numbers.set("a", 0)
        const sums = yield* Effect.replicateEffect(numbers.modify("a", (n) => n + 1), 20, {
          concurrency: "unbounded"
        })
        assert.sameMembers(sums.map(valueOf), Array.from({ length: 20 }, (_, at) => at + 1))
        assert.strictEqual(valueOf(yield* store.get("a")), "20")
        assert.isUndefined(valueOf(yield* numbers.modify("b", (n) => n + 1)))
      }))

    it.effect("can have a prefix, and values with a schema", () =>
      Effect.gen(function*() {
        const store = yield* KeyValueStore.KeyValueStore
        yield* store.clear
        const ann = { name: "ann", since: new Date(0) }
        const users = KeyValueStore.prefix(store, "user/").forSchema(User)
        yield* users.set("ann", ann)
        assert.deepStrictEqual(valueOf(yield* users.get("ann")), ann)
      }))
  })

const store = Platform.layerKeyValueStore({ prefix: "store:" })

contract("a store in memory", KeyValueStore.layerMemory)
contract("a store in the cache", Layer.provide(store, layerCache))

describe("a store in the cache", () => {
  it.live("leaves other keys alone, keeps TTLs, and loses no concurrent change", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const { clear, modify, size } = yield* KeyValueStore.KeyValueStore
      yield* cache.set("other", "")
      yield* cache.set("store:count", "0", { ttl: "1 hour" })
      const count = modify("count", (text) => String(Number(text) + 1))
      yield* Effect.all(Array.from({ length: 20 }, () => count), { concurrency: "unbounded" })
      assert.deepStrictEqual(yield* cache.get("store:count"), Option.some("20"))
      const ttl = yield* Effect.flatten(RaftCache.ttl("store:count"))
      assert.isTrue(Duration.isFinite(ttl))
      assert.strictEqual(yield* size, 1)
      yield* clear
      assert.deepStrictEqual(yield* cache.get("other"), Option.some(""))
    }).pipe(Effect.provide(Layer.provideMerge(store, layerCache))))

  it.live("loses no concurrent change with an asynchronous schema, in several processes", () =>
    Effect.gen(function*() {
      const slowly = (n: number) => Effect.as(Effect.yieldNow(), n)
      const Slow = Schema.transformOrFail(Schema.Number, Schema.Number, {
        decode: slowly,
        encode: slowly
      })
      const stores = yield* Effect.replicateEffect(
        Effect.provide(KeyValueStore.KeyValueStore, Layer.fresh(store)),
        3
      )
      yield* stores[0]!.set("a", "0")
      const changes = stores.flatMap((each) =>
        Effect.replicate(each.forSchema(Slow).modify("a", (n) => n + 1), 5)
      )
      yield* Effect.all(changes, { concurrency: "unbounded" })
      assert.strictEqual(valueOf(yield* stores[0]!.get("a")), "15")
    }).pipe(Effect.provide(layerCache)))

  it.live("refuses an object as a key", () =>
    Effect.gen(function*() {
      const { set, size } = yield* KeyValueStore.KeyValueStore
      assert.strictEqual(
        (yield* Effect.flip(set({ id: 1 } as never, ""))).description,
        "the key is an object, not a string. Build a string from its fields"
      )
      assert.strictEqual(yield* size, 0)
    }).pipe(Effect.provide(Layer.provide(store, layerCache))))

  it.live("fails with the errors of the platform", () =>
    Effect.gen(function*() {
      const { set } = yield* KeyValueStore.KeyValueStore
      const error = yield* Effect.flip(set("a", new Uint8Array(9 << 20)))
      assert.deepInclude(error, { _tag: "SystemError", reason: "InvalidData", method: "set" })
    }).pipe(Effect.provide(Layer.provide(store, layerCache))))
})
