import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { FairSemaphore } from "../../../src/access/loading/FairSemaphore.js"

it.effect("passes on the permit of a holder that is interrupted, in order, and none of a waiter", () =>
  Effect.gen(function*() {
    const semaphore = new FairSemaphore(2)
    const begun: Array<number> = []
    const hold = (number: number) =>
      Effect.fork(semaphore.withPermit(Effect.async(() => void begun.push(number))))
    const fibers = yield* Effect.forEach([0, 1, 2, 3, 4], hold)
    yield* Effect.yieldNow()
    for (const number of [2, 0]) yield* Fiber.interrupt(fibers[number]!)
    yield* Effect.yieldNow()
    expect(begun).toEqual([0, 1, 3])
    yield* Fiber.interruptAll(fibers)
    expect(yield* semaphore.withPermit(semaphore.withPermit(Effect.succeed("both")))).toBe("both")
  }))
