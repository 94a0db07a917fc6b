import { assert, layer } from "@effect/vitest"
import { Effect, Stream } from "effect"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"

layer(RaftCache.layerMemory, { excludeTestServices: true })("keys with a prefix", (it) => {
  const names = Array.from({ length: 600 }, (_, at) => `é:${at}`)

  it.effect("are listed once each, counted, and deleted", () =>
    Effect.gen(function*() {
      yield* RaftCache.setMany([...names, "other"].map((name) => [name, ""] as const))
      const listed = yield* Stream.runCollect(Keys.withPrefix("é:"))
      assert.deepStrictEqual([...listed].sort(), [...names].sort())
      assert.strictEqual(yield* Keys.size("é:"), 600)
      assert.strictEqual(yield* Keys.size(), 601)
      assert.strictEqual(yield* Keys.deletePrefix("é:"), 600)
      assert.deepStrictEqual([yield* Keys.size("é:"), yield* Keys.size()], [0, 1])
    }))

  it.effect("are not deleted if they are written after the call", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* RaftCache.setMany(names.map((name) => [name, "old"] as const))
      const write = Effect.forEach(names.slice(0, 50), (name) => cache.set(name, "new"), {
        concurrency: "unbounded"
      })
      yield* Effect.all([Keys.deletePrefix("é:"), write], { concurrency: "unbounded" })
      assert.strictEqual(yield* Keys.size("é:"), 50)
    }))

  it.effect("are not deleted for an empty prefix", () =>
    Effect.gen(function*() {
      assert.strictEqual((yield* Effect.flip(Keys.deletePrefix("")))._tag, "Invalid")
    }))
})
