import { Effect, Option } from "effect"
import { RaftCache } from "../../src/index.ts"

export const allOrders = Effect.gen(function*() {
  const cache = yield* RaftCache.RaftCache
  return Option.getOrElse(yield* cache.get("orders"), () => "")
})

/** It has a mistake: another order can come between its read and its write. */
export const placeOrder = (id: string) =>
  Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    yield* cache.set("orders", `${yield* allOrders}${id} `)
  })
