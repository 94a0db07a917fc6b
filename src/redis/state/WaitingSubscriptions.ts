/**
 * The subscriptions that wait like reads. Each starts at the latest just before this node applies a
 * write that reached it later, so that a PUBLISH cannot overtake it. That is late enough: the write
 * follows all entries that were committed when the subscription arrived.
 */
import type { Before } from "../../node/Node.ts"

/** Maximum number of arguments that are handled before one write. They take some milliseconds. */
const WORDS_LIMIT = 10_000

export class WaitingSubscriptions {
  readonly #waiting = new Map<object, { number: number; words: number; start: () => void }>()
  #added = 0

  add(request: object, words: number, start: () => void): void {
    if (words <= WORDS_LIMIT) this.#waiting.set(request, { number: ++this.#added, words, start })
  }

  delete(request: object): void {
    this.#waiting.delete(request)
  }

  /** Extends the callback of a write that has just arrived. */
  before(other: Before | undefined): Before | undefined {
    if (this.#waiting.size === 0) return other
    const last = this.#added
    return (isNow) => {
      other?.(isNow)
      let left = isNow ? WORDS_LIMIT : 0
      for (const [request, { number, start, words }] of this.#waiting) {
        if (number > last || (left -= words) < 0) return
        this.#waiting.delete(request)
        start()
      }
    }
  }
}
