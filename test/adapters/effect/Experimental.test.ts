/**
 * Contracts for `Persistence` of `@effect/experimental`. Its own store in memory meets them, and ours.
 */
import { PersistedCache, Persistence } from "@effect/experimental"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Layer, Option, PrimaryKey, Schema, TestClock } from "effect"
import * as Experimental from "../../../src/adapters/effect/Experimental.js"
import type * as RaftCache from "../../../src/cache/RaftCache.js"
import { layerCache } from "../../entrances/Connected.js"

const inCache = <A>(layer: Layer.Layer<A, never, RaftCache.RaftCache>) =>
  Layer.provide(layer, layerCache)

/** Makes results comparable: the package has its own copy of Effect in tests. */
const valueOf = Option.getOrUndefined

describe.each([
  ["in memory", Persistence.layerMemory],
  ["in the cache", inCache(Experimental.layerBackingPersistence({ prefix: "p:" }))]
])("a persistence %s", (_, layer) => {
  it.scoped("has separate stores, whose values expire", () =>
    Effect.gen(function*() {
      const { make } = yield* Persistence.BackingPersistence
      const [users, more] = [yield* make("users"), yield* make("users:more")]
      yield* users.set("a", { n: 1 }, Option.none())
      yield* users.setMany([["b", [2], Option.some(Duration.seconds(5))], ["c", 3, Option.none()]])
      yield* more.set("a", 4, Option.none())
      assert.deepStrictEqual(valueOf(yield* users.get("a")), { n: 1 })
      const found = yield* users.getMany(["c", "x", "b"])
      assert.deepStrictEqual(found.map(valueOf), [3, undefined, [2]])
      yield* TestClock.adjust("5 seconds")
      assert.isUndefined(valueOf(yield* users.get("b")))
      yield* users.remove("a")
      assert.deepStrictEqual((yield* users.getMany(["a", "c"])).map(valueOf), [undefined, 3])
      yield* users.clear
      assert.isUndefined(valueOf(yield* users.get("c")))
      assert.strictEqual(valueOf(yield* more.get("a")), 4)
    }).pipe(Effect.provide(layer)))
})

class UserOf extends Schema.TaggedRequest<UserOf>()("UserOf", {
  failure: Schema.String,
  success: Schema.Struct({ name: Schema.String }),
  payload: { id: Schema.Number }
}) {
  [PrimaryKey.symbol]() {
    return `user:${this.id}`
  }
}

describe("a persisted cache", () => {
  it.scoped("shares results, also failures, among all who use the store", () =>
    Effect.gen(function*() {
      let lookups = 0
      const cache = PersistedCache.make({
        storeId: "users",
        lookup: ({ id }: UserOf) => {
          lookups++
          return id === 0 ? Effect.fail("nobody") : Effect.succeed({ name: `user ${id}` })
        },
        timeToLive: () => "1 minute"
      })
      for (const { get } of [yield* cache, yield* cache]) {
        assert.deepStrictEqual(yield* get(new UserOf({ id: 1 })), { name: "user 1" })
        assert.strictEqual(yield* Effect.flip(get(new UserOf({ id: 0 }))), "nobody")
      }
      assert.strictEqual(lookups, 2)
    }).pipe(Effect.provide(inCache(Experimental.layerPersistence({ prefix: "p:" })))))
})
