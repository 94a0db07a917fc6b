/**
 * The queues in which waiters stand, by key, and the keys that have changed since their queues were
 * examined. Noting a change takes constant time, however many waiters it concerns.
 */
import type { Key } from "../../contract/Key.ts"
import type { Wait } from "../../kv/commands/Wait.ts"

export type Place = Pick<Wait, "keys" | "line">

/** The waiters for the same thing in one key, the oldest first. */
export interface Line<A> {
  readonly key: Key
  readonly waiters: Set<A>
}

export class WaitQueues<A> {
  readonly #byKey = new Map<Key, Map<string, Line<A>>>()
  readonly #changed = new Set<Key>()
  #haveAllChanged = false

  get hasChanges(): boolean {
    return this.#haveAllChanged || this.#changed.size > 0
  }

  /** Returns the lines that the waiter has joined. */
  join(waiter: A, { keys, line: name }: Place): ReadonlyArray<Line<A>> {
    return keys.map((key) => {
      const lines = this.#byKey.getOrInsertComputed(key, () => new Map())
      const line = lines.getOrInsertComputed(name, () => ({ key, waiters: new Set() }))
      line.waiters.add(waiter)
      return line
    })
  }

  leave(waiter: A, { keys, line: name }: Place): void {
    for (const key of keys) {
      const lines = this.#byKey.get(key)
      const waiters = lines?.get(name)?.waiters
      waiters?.delete(waiter)
      if (waiters?.size === 0) lines?.delete(name)
      if (lines?.size === 0) this.#byKey.delete(key)
    }
  }

  changed(key: Key): void {
    if (this.#byKey.has(key)) this.#changed.add(key)
  }

  allChanged(): void {
    this.#haveAllChanged = true
  }

  /** The lines of the changed keys, including keys that change during the iteration. */
  *takeChanged(): Generator<Line<A>> {
    if (this.#haveAllChanged) { for (const key of this.#byKey.keys()) this.#changed.add(key) }
    this.#haveAllChanged = false
    for (const key of this.#changed) {
      this.#changed.delete(key)
      yield* this.#byKey.get(key)?.values() ?? []
    }
  }
}
