/**
 * A semaphore that passes a permit to the longest waiter. That of Effect wakes all waiters at each
 * release, which takes quadratic time.
 */
import { Effect } from "effect"

export class FairSemaphore {
  readonly #waiters = new Set<Effect.Latch>()
  #free: number

  constructor(permits: number) {
    this.#free = permits
  }

  withPermit<A, E>(self: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#join()),
      (granted) => granted.whenOpen(self),
      (granted) => Effect.sync(() => this.#leave(granted))
    )
  }

  #join(): Effect.Latch {
    const granted = Effect.unsafeMakeLatch(this.#free > 0)
    if (this.#free > 0) this.#free--
    else this.#waiters.add(granted)
    return granted
  }

  #leave(granted: Effect.Latch): void {
    if (this.#waiters.delete(granted)) return
    const [next] = this.#waiters
    if (next === undefined) return void this.#free++
    this.#waiters.delete(next)
    next.unsafeOpen()
  }
}
