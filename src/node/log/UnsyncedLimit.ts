/**
 * How many bytes of a file may be unsynced: what the disk syncs in about half a second. Writes to
 * the log can wait behind such a sync, and a leader whose disk takes much longer than the others
 * steps down.
 */

const TARGET_MILLIS = 500

/** Smaller syncs would mostly measure the latency of the disk, and not its throughput. */
const LEAST_BYTES = 512 << 10

/** A quick sync says little about a much larger one, so it allows only so many times its size. */
const GROWTH = 2

/**
 * If even the smallest sync is slow, the disk may have a high latency, and a sync may take longer.
 */
const TARGET_PER_SMALLEST = 1.5

export class UnsyncedLimit {
  bytes = LEAST_BYTES
  /** Whether a sync was slow, and no large sync has been quick since. */
  isDiskSlow = false
  #smallestMillis = 0

  synced(bytes: number, millis: number): void {
    const isSlow = GROWTH * millis > TARGET_MILLIS
    if (isSlow || bytes >= LEAST_BYTES) this.isDiskSlow = isSlow
    if (bytes <= LEAST_BYTES || millis < this.#smallestMillis) this.#smallestMillis = millis
    const targetMillis = Math.max(TARGET_MILLIS, TARGET_PER_SMALLEST * this.#smallestMillis)
    // One small sync between large ones must not undo all growth.
    const allowedBytes = isSlow
      ? Math.floor(bytes * targetMillis / millis)
      : Math.max(GROWTH * bytes, Math.floor(this.bytes / GROWTH))
    this.bytes = Math.max(LEAST_BYTES, allowedBytes)
  }
}
