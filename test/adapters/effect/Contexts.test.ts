import { describe, it } from "@effect/vitest"
import { Effect, Layer, ManagedRuntime, Schema } from "effect"
import { KeyValueStore, PersistedQueue } from "effect/persistence"
import { afterAll, beforeAll } from "vitest"
import { layerKeyValueStore, layerRedis } from "../../../src/index.ts"
import { layerCache } from "../../entrypoints/Connected.ts"
import { check } from "../../entrypoints/Contexts.ts"

const runtime = ManagedRuntime.make(
  Layer.merge(
    layerKeyValueStore({ prefix: "kv:" }),
    Layer.provide(PersistedQueue.layer, Layer.provide(PersistedQueue.layerStoreRedis(), layerRedis))
  ).pipe(Layer.provide(layerCache))
)

beforeAll(() => runtime.context())
afterAll(() => runtime.dispose())

describe("a caller of an adapter keeps its AsyncLocalStorage context", () => {
  it("while it waits for others that modify the same value", () =>
    check(["change", "after"], (name, here) =>
      runtime.runPromise(Effect.gen(function*() {
        const texts = yield* KeyValueStore.KeyValueStore
        yield* texts.set("shared", "")
        yield* texts.modify("shared", (text) => (here("change"), text + name))
        here("after")
      }))))

  it("while it waits for others that take from the same queue", () =>
    check(["work", "after"], (name, here) =>
      runtime.runPromise(Effect.gen(function*() {
        const queue = yield* PersistedQueue.make({ name: "mails", schema: Schema.String })
        yield* queue.offer(name)
        yield* queue.take(() => Effect.sync(() => here("work")))
        here("after")
      }))))
})
