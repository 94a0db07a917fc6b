/**
 * The queues in which waiters stand, by key, and the keys that have changed since their queues were
 * examined. Noting a change takes constant time, however many waiters it concerns.
 */
import type { Key } from "../../contract/Key.ts"
import type { Wait } from "../../kv/commands/Wait.ts"

export type Place = Pick<Wait, "keys" | "queue">

/** The waiters for the same thing in one key, the oldest first. */
export interface Queue<A> {
  readonly key: Key
  readonly waiters: Set<A>
}

export class WaitQueues<A> {
  readonly #byKey = new Map<Key, Map<string, Queue<A>>>()
  readonly #changed = new Set<Key>()
  #haveAllChanged = false

  get hasChanges(): boolean {
    return this.#haveAllChanged || this.#changed.size > 0
  }

  /** Returns the queues that the waiter has joined. */
  join(waiter: A, { keys, queue: name }: Place): ReadonlyArray<Queue<A>> {
    return keys.map((key) => {
      const queues = this.#byKey.getOrInsertComputed(key, () => new Map())
      const queue = queues.getOrInsertComputed(name, () => ({ key, waiters: new Set() }))
      queue.waiters.add(waiter)
      return queue
    })
  }

  leave(waiter: A, { keys, queue: name }: Place): void {
    for (const key of keys) {
      const queues = this.#byKey.get(key)
      const waiters = queues?.get(name)?.waiters
      waiters?.delete(waiter)
      if (waiters?.size === 0) queues?.delete(name)
      if (queues?.size === 0) this.#byKey.delete(key)
    }
  }

  changed(key: Key): void {
    if (this.#byKey.has(key)) this.#changed.add(key)
  }

  allChanged(): void {
    this.#haveAllChanged = true
  }

  /** The queues of the changed keys, including keys that change during the iteration. */
  *takeChanged(): Generator<Queue<A>> {
    if (this.#haveAllChanged) { for (const key of this.#byKey.keys()) this.#changed.add(key) }
    this.#haveAllChanged = false
    for (const key of this.#changed) {
      this.#changed.delete(key)
      yield* this.#byKey.get(key)?.values() ?? []
    }
  }
}
