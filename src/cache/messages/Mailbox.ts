/**
 * A queue that the node or a socket fills, and that fibers read. Effect's `Queue` would wake them
 * by a `setImmediate` of the node's turn, which belongs to no simulated process.
 */
import { Array, type Cause, Effect } from "effect"
import * as Wakeups from "../../access/Wakeups.ts"

export class Mailbox<A, E> {
  #items: Array<A> = []
  #end: Cause.Cause<E> | undefined
  readonly #readers = new Set<() => void>()

  /** Waits for items, and takes all. Fails after the last one if the mailbox has ended. */
  readonly takeAll: Effect.Effect<Array.NonEmptyArray<A>, E> = Effect.suspend(() => {
    const items = this.#items
    if (Array.isArrayNonEmpty(items)) {
      this.#items = []
      return Effect.succeed(items)
    }
    if (this.#end !== undefined) return Effect.failCause(this.#end)
    return Wakeups.callback<Array.NonEmptyArray<A>, E>((resume) => {
      const wake = (): void => resume(this.takeAll)
      this.#readers.add(wake)
      return Effect.sync(() => void this.#readers.delete(wake))
    })
  })

  offer(item: A): void {
    if (this.#end !== undefined) return
    this.#items.push(item)
    this.#wake()
  }

  /** Only the first call counts. */
  end(cause: Cause.Cause<E>): void {
    this.#end ??= cause
    this.#wake()
  }

  #wake(): void {
    for (const wake of this.#readers) wake()
    this.#readers.clear()
  }
}
