/**
 * How many bytes of a file may be unsynced: what the disk syncs in about half a second. Writes to
 * the log can wait behind such a sync, and a leader whose disk takes much longer than the others
 * steps down.
 */

export const TARGET_MILLIS = 500

/** Smaller syncs would mostly measure the latency of the disk, and not its throughput. */
export const LEAST_BYTES = 512 << 10

/**
 * The limit that a quick sync allows, as a multiple of its size. A quick sync says little about a
 * much larger one.
 */
const GROWTH = 2

/**
 * If even the smallest sync is slow, the disk may have a high latency, and a sync may take longer.
 */
const TARGET_PER_SMALLEST = 1.5

/**
 * Share of the limit that a quick sync keeps at least, because one small sync between large ones
 * must not undo the growth.
 */
const KEPT_SHARE = 7 / 8

/** Whether a sync has taken too long for the limit to grow fully. */
export const isSlow = (millis: number): boolean => GROWTH * millis > TARGET_MILLIS

export class UnsyncedLimit {
  bytes = LEAST_BYTES
  /** Whether a sync was slow, and no large sync has been quick since. */
  isDiskSlow = false
  #smallestMillis = 0

  synced(bytes: number, millis: number): void {
    if (isSlow(millis) || bytes >= LEAST_BYTES) this.isDiskSlow = isSlow(millis)
    if (bytes <= LEAST_BYTES || millis < this.#smallestMillis) this.#smallestMillis = millis
    const targetMillis = Math.max(TARGET_MILLIS, TARGET_PER_SMALLEST * this.#smallestMillis)
    const allowedBytes = isSlow(millis)
      ? Math.floor(bytes * targetMillis / millis)
      : Math.max(GROWTH * bytes, Math.floor(KEPT_SHARE * this.bytes))
    this.bytes = Math.max(LEAST_BYTES, allowedBytes)
  }
}
