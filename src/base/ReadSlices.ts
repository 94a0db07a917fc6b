/**
 * Reads from memory never wait, so a loop of them would keep the event loop from turning: a node
 * would send no heartbeats, and a client would hear of no change. They are therefore granted in
 * slices. When a slice is spent, none is granted until the event loop has turned.
 */

/** How long a slice lasts, including whatever the callers do between their reads. */
export const SLICE_MILLIS = 2

/** Maximum number of reads in a slice. It ends a slice under a test's clock, which stands still. */
export const SLICE_READS = 16_384

/** Runs `work` after the callbacks of the sockets that are readable. */
export type AfterIo = (work: () => void) => void

export class ReadSlices {
  isSpent = false
  readonly #afterIo: AfterIo
  readonly #renewed: () => void
  /** Number of reads in the current slice; 0 if none has begun. */
  #granted = 0
  #beganAtMillis = 0

  /** `renewed` is called when a slice was spent, and the event loop has turned. */
  constructor(afterIo: AfterIo, renewed: () => void) {
    this.#afterIo = afterIo
    this.#renewed = renewed
  }

  /** Counts a read against the slice. Returns false if the slice is spent. */
  spend(wallMillis: number): boolean {
    if (this.#granted++ === 0) {
      this.#beganAtMillis = wallMillis
      this.#afterIo(() => this.#afterSlice())
    }
    // The wall clock has been read anyway. If it is set, either way, the slice only ends early.
    this.isSpent = this.#granted > SLICE_READS ||
      Math.abs(wallMillis - this.#beganAtMillis) >= SLICE_MILLIS
    return !this.isSpent
  }

  /**
   * The slice may have begun in the callback of a socket, and then no timer has run since. A whole
   * turn of the event loop lies only between two calls of `afterIo`.
   */
  #afterSlice(): void {
    if (!this.isSpent) return void (this.#granted = 0)
    this.#afterIo(() => {
      this.#granted = 0
      this.isSpent = false
      this.#renewed()
    })
  }
}
