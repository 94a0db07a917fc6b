/** A store of Effect on `layerRedis`, whose keys exceed one request, and one reply to a client. */
import { Effect, Layer } from "effect"
import { BackingPersistence, layerBackingRedis } from "effect/persistence/Persistence"
import { expect, it } from "vitest"
import { layerRedis, RaftCache } from "../../src/index.ts"
import { serve } from "../entrypoints/Connected.ts"

const [KEYS, KEY_BYTES] = [3_500, 10_000]

it("a large store is cleared, and other keys stay", async () => {
  const client = RaftCache.layerClient({ at: await serve(), requestTimeout: "1 minute" })
  const left = await Effect.gen(function*() {
    const store = yield* (yield* BackingPersistence).make("pages")
    const keys = Array.from({ length: KEYS }, (_, at) => `${at}`.padEnd(KEY_BYTES))
    yield* Effect.forEach(keys, (key) => store.set(key, {}, undefined), { concurrency: 100 })
    yield* RaftCache.command(["SET", "other", 1])
    yield* store.clear
    return yield* RaftCache.command(["KEYS", "*"])
  }).pipe(
    Effect.scoped,
    Effect.provide(layerBackingRedis.pipe(Layer.provide(layerRedis), Layer.provideMerge(client))),
    Effect.runPromise
  )
  expect(left).toEqual(["other"])
})
