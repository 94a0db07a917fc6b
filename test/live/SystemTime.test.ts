import { describe, expect, it } from "@effect/vitest"
import { AsyncLocalStorage } from "node:async_hooks"
import * as AsyncContext from "../../src/live/AsyncContext.ts"
import * as SystemTime from "../../src/live/SystemTime.ts"
import { aliveAfterCollection } from "../Garbage.ts"

const storage = new AsyncLocalStorage<object>()

/** Calls `start` in the context of a caller, and returns a weak reference to that context. */
const inContext = (start: () => SystemTime.Cancel) => {
  const store = {}
  return { cancel: storage.run(store, start), context: new WeakRef(store) }
}

describe("a timer", () => {
  it("does not keep the context of its caller once it is cancelled", async () => {
    const { cancel, context } = inContext(() => SystemTime.after(60_000, () => {}))
    cancel()
    expect(await aliveAfterCollection(context)).toBeUndefined()
    cancel()
  })

  it("does not keep the context of its caller once it has run", async () => {
    const { promise: rung, resolve: ring } = Promise.withResolvers<void>()
    const { cancel, context } = inContext(() => SystemTime.after(1, ring))
    await rung
    expect(await aliveAfterCollection(context)).toBeUndefined()
    cancel()
  })

  it("of the node never has the context of a caller", async () => {
    const { cancel, context } = inContext(() =>
      AsyncContext.detached(() => SystemTime.after(60_000, () => {}))
    )
    expect(await aliveAfterCollection(context)).toBeUndefined()
    cancel()
  })
})
