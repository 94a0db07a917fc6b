/** Notices when the store loses many keys at once. This is not part of the replicated state. */

/**
 * A drop is large if it frees at least `LARGE_BYTES`, and at least half of the store's peak size.
 */
export const LARGE_BYTES = 64 << 20

export class Drops {
  /** The number of large drops so far. */
  largeCount = 0
  /** Whether a database was flushed since the last call of `take`. */
  isFlushed = false
  /** The highest size since the last large drop. */
  #peakBytes = 0

  /** Called with the store's size before each entry. */
  note(usedBytes: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, usedBytes)
  }

  /** The drop since the last call, if any. A flush is a drop at any size. */
  take(usedBytes: number): { readonly fromBytes: number; readonly isLarge: boolean } | undefined {
    const fromBytes = this.#peakBytes
    const isLarge = fromBytes - usedBytes >= Math.max(usedBytes, LARGE_BYTES)
    if (!isLarge && !this.isFlushed) return undefined
    this.isFlushed = false
    if (isLarge) {
      this.largeCount++
      this.#peakBytes = usedBytes
    }
    return { fromBytes, isLarge }
  }
}
