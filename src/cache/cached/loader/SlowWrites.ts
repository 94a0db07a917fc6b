/**
 * Notices that the cluster answers the claims and fills of this process, but slowly. Writes count
 * from when they are sent, so a burst that queues in this process is not held against the cluster.
 */
import type { Cancel } from "../../../access/Access.ts"
import { Chain } from "../../../base/Chain.ts"

export class SlowWrites {
  readonly #limitTicks: number
  /** Both are ordered by the tick at which their items began. */
  readonly #writes = new Set<{ readonly at: number }>()
  readonly #waits = new Chain<{ readonly onSlow: () => void; at: number }>()
  #now = 0
  #lastTicks = 0

  constructor(limitTicks: number) {
    this.#limitTicks = limitTicks
  }

  /** Whether two writes like the one that was answered last would together be slow. */
  get areTwoSlow(): boolean {
    return 2 * this.#lastTicks > this.#limitTicks
  }

  /** Call the result when the write is answered. */
  sent(): () => void {
    const write = { at: this.#now }
    this.#writes.add(write)
    return () => {
      this.#writes.delete(write)
      this.#lastTicks = this.#now - write.at
    }
  }

  /** While writes are slow, calls `onSlow` each time that the wait has lasted the limit. */
  watch(onSlow: () => void): Cancel {
    const wait = this.#waits.add({ onSlow, at: this.#now })
    return () => wait.remove()
  }

  tick(): void {
    this.#now++
    const [oldest] = this.#writes
    if (this.#lastTicks <= this.#limitTicks && !(oldest && this.#isOld(oldest.at))) return
    for (let wait; (wait = this.#waits.oldest) && this.#isOld(wait.item.at);) {
      this.#waits.moveToEnd(wait).item.at = this.#now
      wait.item.onSlow()
    }
  }

  #isOld(at: number): boolean {
    return this.#now - at > this.#limitTicks
  }
}
