/**
 * Limits the time for requests that may take long, such as KEYS. In each iteration of the event
 * loop, all connections of a server share one time slice. A connection that needs more time waits
 * in a queue. The queue is processed as background work (service/Background.ts): messages of other
 * nodes and all other requests come first, and snapshots get their share of the time, too.
 */
import type { EventLoop } from "../../service/EventLoop.ts"

/** Length of a slice. The work between two calls of `isOver` should take much less time. */
const SLICE_MILLIS = 2

export class TimeSlices {
  /**
   * When the time slice ends, by `EventLoop.monotonicMillis`; 0 until `isOver` is first called
   * in this iteration of the event loop.
   */
  #endsAtMillis = 0
  readonly #waiting: Array<() => void> = []
  #isScheduled = false
  readonly #loop: EventLoop["Service"]

  constructor(loop: EventLoop["Service"]) {
    this.#loop = loop
  }

  /** Whether the time slice of this event loop iteration is used up. */
  isOver(nowMillis: number): boolean {
    if (this.#endsAtMillis === 0) this.#begin(nowMillis)
    return nowMillis >= this.#endsAtMillis
  }

  /** Calls `resume` in a later slice, in the order of the calls to `wait`. */
  wait(resume: () => void): void {
    this.#waiting.push(resume)
    this.#schedule()
  }

  #begin(nowMillis: number): void {
    this.#endsAtMillis = nowMillis + SLICE_MILLIS
    this.#loop.afterIo(() => {
      this.#endsAtMillis = 0
    })
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return
    this.#isScheduled = true
    this.#loop.background(() => {
      this.#isScheduled = false
      this.#begin(this.#loop.monotonicMillis())
      do this.#waiting.shift()!()
      while (this.#waiting.length > 0 && !this.isOver(this.#loop.monotonicMillis()))
      this.#schedule()
    })
  }
}
