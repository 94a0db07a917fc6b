import { Effect, ManagedRuntime, Result } from "effect"
import { it } from "vitest"
import { Lease, RaftCache } from "../../src/index.ts"
import { check } from "../entrypoints/Contexts.ts"

it("the functions of a fiber run in its context", async () => {
  const runtime = ManagedRuntime.make(RaftCache.layerMemory)
  await runtime.runPromise(RaftCache.ready)
  await check(
    ["make", "transaction", "hold", "after"],
    (name, here) =>
      runtime.runPromise(Effect.gen(function*() {
        const make = Effect.failSync(() => here("make"))
        yield* Effect.ignore(RaftCache.getOrSet("one after the other", make, { ttl: 0 }))
        yield* RaftCache.transaction((tx) => {
          here("transaction")
          tx.get("a")
          return Result.succeed(tx.set("a", name))
        })
        yield* Lease.hold("desk", () => Effect.sync(() => here("hold")))
        here("after")
      }))
  )
  await runtime.dispose()
})
