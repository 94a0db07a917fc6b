/** A set that forgets each key after a time, and its oldest keys when it is full. */
import type { Key } from "../../../contract/Key.ts"

export class RecentKeys {
  readonly #nowMillis: () => number
  readonly #keptMillis: number
  readonly #limit: number
  /** When each key was added, the oldest first. */
  readonly #added = new Map<Key, number>()

  constructor(nowMillis: () => number, keptMillis: number, limit = Infinity) {
    this.#nowMillis = nowMillis
    this.#keptMillis = keptMillis
    this.#limit = limit
  }

  add(key: Key): void {
    this.#added.delete(key)
    for (const earlier of this.#added.keys()) {
      if (this.#added.size < this.#limit && this.has(earlier)) break
      this.#added.delete(earlier)
    }
    this.#added.set(key, this.#nowMillis())
  }

  has(key: Key): boolean {
    const addedMillis = this.#added.get(key)
    // The clock may have been set back.
    return addedMillis !== undefined &&
      Math.abs(this.#nowMillis() - addedMillis) < this.#keptMillis
  }
}
