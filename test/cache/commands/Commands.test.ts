/** What test/entrypoints/Calls.ts cannot show of `RaftCache.command`: long replies. */
import { assert, layer } from "@effect/vitest"
import { Array as Arrays, Effect, Fiber } from "effect"
import { RaftCache } from "../../../src/index.ts"

const ITEMS = Arrays.makeBy(50_000, (n) => `item ${n}`)

layer(RaftCache.layerMemory)("a command with a long reply", (it) => {
  it.effect("lets other requests pass, and shows none of their writes", () =>
    Effect.gen(function*() {
      yield* RaftCache.command(["RPUSH", "long", ...ITEMS])
      const reading = yield* Effect.forkChild(RaftCache.command(["LRANGE", "long", 0, -1]), {
        startImmediately: true
      })
      yield* RaftCache.ready
      yield* RaftCache.ready
      yield* RaftCache.command(["LSET", "long", -1, "changed"])
      assert.isUndefined(reading.pollUnsafe())
      assert.deepStrictEqual(yield* Fiber.join(reading), ITEMS)
    }))

  it.effect("returns all of it after a write, too", () =>
    Effect.gen(function*() {
      yield* RaftCache.command(["RPUSH", "popped", ...ITEMS])
      const reply = yield* RaftCache.command(["LMPOP", 1, "popped", "LEFT", "COUNT", ITEMS.length])
      assert.deepStrictEqual(reply, ["popped", ITEMS])
    }))
})
