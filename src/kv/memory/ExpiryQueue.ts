/**
 * A priority queue of keys by their expiration times, earliest first. `Store.advance` uses it to
 * remove the keys that have expired. It is a binary heap of times, each with a reference to the
 * record of its key (`Ref` in Pages.ts). Keys that expire at the same time are ordered by name. So
 * the order depends only on the contents of the queue, and every replica removes the same keys and
 * sends their notifications in the same order.
 *
 * Each record stores its position in the heap. So changing or removing a time costs as little as
 * adding one, and no outdated times remain in the heap. The heap is divided into pieces, so that it
 * is never copied as a whole when it grows.
 */
import type { Ref } from "./Pages.ts"

export interface Records {
  /** Whether the name of the first record sorts before that of the other. */
  readonly isBefore: (one: Ref, other: Ref) => boolean
  /** Called when a record gets a new position in the heap. Must store `place` in the record. */
  readonly placed: (ref: Ref, place: number) => void
}

export class ExpiryQueue {
  readonly #records: Records
  readonly #pieceMoments: number
  readonly #moments: Array<Float64Array> = []
  readonly #refs: Array<Uint32Array> = []
  #size = 0

  constructor(pieceMoments: number, records: Records) {
    this.#pieceMoments = pieceMoments
    this.#records = records
  }

  get size(): number {
    return this.#size
  }

  /** The earliest expiration time; `Infinity` if the queue is empty. */
  get firstMoment(): number {
    return this.#size === 0 ? Infinity : this.#moments[0]![0]!
  }

  /** The expiration time at this position, in milliseconds since 1970. */
  momentAt(place: number): number {
    return this.#moments[Math.floor(place / this.#pieceMoments)]![place % this.#pieceMoments]!
  }

  refAt(place: number): Ref {
    return this.#refs[Math.floor(place / this.#pieceMoments)]![place % this.#pieceMoments]!
  }

  add(moment: number, ref: Ref): void {
    const place = this.#size++
    if (place === this.#moments.length * this.#pieceMoments) {
      this.#moments.push(new Float64Array(this.#pieceMoments))
      this.#refs.push(new Uint32Array(this.#pieceMoments))
    }
    this.#rise(place, moment, ref)
  }

  /** Removes the time at this position. */
  remove(place: number): void {
    const last = --this.#size
    const [moment, ref] = [this.momentAt(last), this.refAt(last)]
    // Keep one spare piece, so that the next `add` need not allocate it again.
    if (last === (this.#moments.length - 2) * this.#pieceMoments) {
      this.#moments.pop()
      this.#refs.pop()
    }
    if (place === last) return
    if (place > 0 && this.#isBefore(moment, ref, (place - 1) >>> 1)) {
      this.#rise(place, moment, ref)
    } else this.#sink(place, moment, ref)
  }

  /** Called when the record at this position was moved in memory. `ref` is its new reference. */
  moved(place: number, ref: Ref): void {
    this.#refs[Math.floor(place / this.#pieceMoments)]![place % this.#pieceMoments] = ref
  }

  /**
   * References to all records, earliest expiration time first. The queue must not be modified
   * during the iteration.
   */
  *inOrder(): Generator<Ref> {
    // Positions in the heap that may be next, because their parents were already yielded. Sorted by
    // time, latest first, so that `pop` returns the earliest.
    const ahead: Array<number> = this.#size > 0 ? [0] : []
    for (let place = ahead.pop(); place !== undefined; place = ahead.pop()) {
      yield this.refAt(place)
      for (const below of [2 * place + 1, 2 * place + 2]) {
        if (below < this.#size) ahead.splice(this.#positionOf(below, ahead), 0, below)
      }
    }
  }

  /**
   * Returns the index in `ahead` at which to insert `place`. `ahead` contains positions in the
   * heap, sorted by time, latest first.
   */
  #positionOf(place: number, ahead: ReadonlyArray<number>): number {
    const [moment, ref] = [this.momentAt(place), this.refAt(place)]
    let [low, high] = [0, ahead.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#isBefore(moment, ref, ahead[middle]!)) low = middle + 1
      else high = middle
    }
    return low
  }

  #isBefore(moment: number, ref: Ref, place: number): boolean {
    const other = this.momentAt(place)
    return moment < other ||
      (moment === other && this.#records.isBefore(ref, this.refAt(place)))
  }

  #rise(from: number, moment: number, ref: Ref): void {
    let place = from
    while (place > 0) {
      const above = (place - 1) >>> 1
      if (!this.#isBefore(moment, ref, above)) break
      this.#put(place, this.momentAt(above), this.refAt(above))
      place = above
    }
    this.#put(place, moment, ref)
  }

  #sink(from: number, moment: number, ref: Ref): void {
    let place = from
    for (;;) {
      let below = 2 * place + 1
      if (below >= this.#size) break
      const other = below + 1
      if (
        other < this.#size && this.#isBefore(this.momentAt(other), this.refAt(other), below)
      ) below = other
      if (this.#isBefore(moment, ref, below)) break
      this.#put(place, this.momentAt(below), this.refAt(below))
      place = below
    }
    this.#put(place, moment, ref)
  }

  #put(place: number, moment: number, ref: Ref): void {
    const piece = Math.floor(place / this.#pieceMoments)
    this.#moments[piece]![place % this.#pieceMoments] = moment
    this.#refs[piece]![place % this.#pieceMoments] = ref
    this.#records.placed(ref, place)
  }
}
