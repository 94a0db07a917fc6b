/**
 * Makes calls at given times, from a single fiber. Calls for the same time are made in the order in
 * which they were added. With several fibers that order would be lost, because `Clock` may wake
 * sleepers of the same time in any order.
 */
import { Clock, Effect, Latch, type Scope } from "effect"

export interface DeliveryQueue {
  readonly nowMillis: () => number
  /**
   * Calls `deliver` at the given time, but never before `add` returns, even if that time has
   * already passed.
   */
  readonly add: (instantMillis: number, deliver: () => void) => void
}

interface Delivery {
  readonly instantMillis: number
  readonly deliver: () => void
}

export const make: Effect.Effect<DeliveryQueue, never, Scope.Scope> = Effect.gen(function*() {
  const clock = yield* Clock.Clock
  const added = yield* Latch.make()
  const waiting: Array<Delivery> = []

  const add: DeliveryQueue["add"] = (instantMillis, deliver) => {
    let at = waiting.length
    while (at > 0 && isAfter(waiting[at - 1], instantMillis)) at--
    waiting.splice(at, 0, { instantMillis, deliver })
    added.openUnsafe()
  }

  const deliverDue = (nowMillis: number): void => {
    const notDue = waiting.findIndex((delivery) => isAfter(delivery, nowMillis))
    // Remove all due deliveries first. If `deliver` adds one, it waits for the next `deliverDue`.
    const due = waiting.splice(0, notDue === -1 ? waiting.length : notDue)
    for (const { deliver } of due) deliver()
  }

  const pump = Effect.gen(function*() {
    while (true) {
      yield* added.close
      const now = yield* Clock.currentTimeMillis
      deliverDue(now)
      const next = waiting[0]
      yield* next === undefined
        ? added.await
        : Effect.timeoutOption(added.await, Math.max(0, next.instantMillis - now))
      // Effect's own scheduler runs a woken fiber at once, and so within `add`.
      yield* Effect.yieldNow
    }
  })
  yield* Effect.forkScoped(pump)
  return { nowMillis: () => clock.currentTimeMillisUnsafe(), add }
})

const isAfter = (delivery: Delivery | undefined, instantMillis: number): boolean =>
  delivery !== undefined && delivery.instantMillis > instantMillis
