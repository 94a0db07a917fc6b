/**
 * Spreads the records of blocked stream consumers (ConnectionWrites.ts) over the time in
 * which they wait. If thousands entered the log at once, every read would wait for all of them.
 */

export const RECORDS_IN_FLIGHT = 16

/** Returns whether it has begun a record. Only then does it call `ended`, and not at once. */
type Begin = (ended: () => void) => boolean

export class RecordQueue {
  readonly #waiting = new Set<() => void>()
  #inFlight = 0

  /** Returns a function that begins the record now, unless it has had its turn. */
  add(begin: Begin): () => void {
    const run = (): void => {
      if (this.#waiting.delete(run) && begin(this.#ended)) this.#inFlight++
    }
    this.#waiting.add(run)
    this.#runNext()
    return run
  }

  readonly #ended = (): void => {
    this.#inFlight--
    this.#runNext()
  }

  #runNext(): void {
    for (const run of this.#waiting) {
      if (this.#inFlight >= RECORDS_IN_FLIGHT) return
      run()
    }
  }
}
