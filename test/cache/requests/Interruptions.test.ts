import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Scheduler } from "effect"
import * as Lease from "../../../src/cache/locks/Lease.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"

/**
 * Runs `self`, and interrupts it before the operation with this number, where a scheduler may
 * always suspend it. Returns false if `self` has fewer operations.
 */
const interruptAt = <A, E, R>(operation: number, self: Effect.Effect<A, E, R>) =>
  Effect.gen(function*() {
    const usual = yield* Scheduler.Scheduler
    let count = 0
    const scheduler: Scheduler.Scheduler = {
      executionMode: usual.executionMode,
      makeDispatcher: () => usual.makeDispatcher(),
      shouldYield: () => {
        if (++count !== operation) return false
        queueMicrotask(() => fiber.interruptUnsafe())
        return true
      }
    }
    const fiber: Fiber.Fiber<A, E> = yield* Effect.forkChild(
      Effect.provideService(self, Scheduler.Scheduler, scheduler)
    )
    yield* Fiber.await(fiber)
    return count >= operation
  })

describe("a fiber that takes a lease and releases it", () => {
  it.live("leaves no lease behind, at whichever operation it is interrupted", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const brief = Effect.scoped(Lease.acquireIfFree("report"))
      yield* brief
      let operation = 1
      while (yield* interruptAt(operation, brief)) {
        // The writes of a node are applied in order, so the release precedes this one.
        yield* cache.set("after", "")
        assert.isEmpty(yield* Lease.holders("report"), `operation ${operation++}`)
      }
      assert.isAbove(operation, 30)
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})
