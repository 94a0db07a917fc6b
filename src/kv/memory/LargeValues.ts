/**
 * Values that are too long for the records of their keys (store/KeyRecord.ts). Instead of the
 * value, the record contains the number that `add` has returned for it.
 */
import type { Value } from "../values/Value.ts"

export interface Kept {
  readonly value: Value
  // The value's sizes when it was added. The same amounts must be subtracted from the totals when
  // the value is removed, even if it is a hash that was modified in the meantime.
  readonly wordBytes: number
  readonly items: number
  readonly heapBytes: number
  /** Estimated memory in common with the value of `sharedRevision`, which a frozen view shows. */
  sharedBytes: number
  sharedRevision: number
}

export class LargeValues {
  readonly #all: Array<Kept | undefined> = []
  readonly #unused: Array<number> = []
  #heapBytes = 0

  /** Approximate size of the values on the V8 heap. */
  get heapBytes(): number {
    return this.#heapBytes
  }

  get size(): number {
    return this.#all.length - this.#unused.length
  }

  at(number: number): Kept {
    return this.#all[number]!
  }

  add(kept: Kept): number {
    const number = this.#unused.pop() ?? this.#all.length
    this.#all[number] = kept
    this.#heapBytes += kept.heapBytes
    return number
  }

  remove(number: number): void {
    this.#heapBytes -= this.at(number).heapBytes
    this.#all[number] = undefined
    this.#unused.push(number)
  }
}
