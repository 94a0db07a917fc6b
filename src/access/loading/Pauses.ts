/** The keys whose revalidation has failed a moment ago. */
import type { Key } from "../../contract/Key.js"

export class Pauses {
  readonly #dateMillis: () => number
  readonly #pauseMillis: number
  /** When the pause of each key has begun, the oldest first. */
  readonly #began = new Map<Key, number>()

  constructor(dateMillis: () => number, pauseMillis: number) {
    this.#dateMillis = dateMillis
    this.#pauseMillis = pauseMillis
  }

  add(key: Key): void {
    for (const earlier of this.#began.keys()) {
      if (this.has(earlier)) break
      this.#began.delete(earlier)
    }
    this.#began.delete(key)
    this.#began.set(key, this.#dateMillis())
  }

  has(key: Key): boolean {
    const beganMillis = this.#began.get(key)
    // The clock may have been set back.
    return beganMillis !== undefined &&
      Math.abs(this.#dateMillis() - beganMillis) < this.#pauseMillis
  }
}
