/**
 * Decides under `everysec` when the log is synced, and when a write has to wait for a sync
 * (docs/adr/0023-sync-once-a-second.md). A sync takes the latency of the disk, and the time to
 * transfer its bytes. Only a long transfer shows a lack of capacity. Times are in milliseconds.
 */
import { isSlow, LEAST_BYTES, TARGET_MILLIS, UnsyncedLimit } from "./UnsyncedLimit.js"

/** Maximum time between the starts of two deferred syncs, unless the first takes longer. */
const INTERVAL_MILLIS = 1_000

/** Two syncs show the latency if their sizes differ by this factor. */
const DISTINCT_SIZES = 1.5

/**
 * A sudden or erratic latency looks like a transfer. But if the disk does not keep up, each sync is
 * larger than the last, and soon takes longer than this.
 */
const TOLERATED_MILLIS = 2_000

/**
 * During a deferred sync, the limit is granted again each time this has passed. So a steady load
 * goes on during a stall, but a burst cannot flood a disk of unknown speed.
 */
const REFILL_MILLIS = 125

interface Sync {
  readonly bytes: number
  readonly millis: number
}

export class SyncPace {
  readonly #limit = new UnsyncedLimit()
  readonly #now: () => number
  #latencyMillis = 0
  #last: Sync = { bytes: 0, millis: 0 }
  /** Syncs that overlap wait for each other, so they are measured as one. */
  readonly #running = { count: 0, bytes: 0, since: 0 }

  constructor(now: () => number) {
    this.#now = now
    this.#running.since = now()
  }

  /**
   * The time until the next deferred sync. The first write after a break is synced at once, which
   * measures the latency. If that is high, syncs follow each other, so that no write waits.
   */
  get delayMillis(): number {
    if (isSlow(this.#last.millis) && !this.#limit.isDiskSlow) return 0
    return Math.max(0, this.#running.since + INTERVAL_MILLIS - this.#now())
  }

  get isSyncing(): boolean {
    return this.#running.count > 0
  }

  /** Without a limit, an overloaded disk would seem fast until a new segment waits for it. */
  mayLeaveUnsynced(bytes: number): boolean {
    const [limit, running] = [this.#limit, this.#running]
    if (!this.isSyncing || limit.isDiskSlow) return bytes <= limit.bytes
    return bytes - running.bytes <=
      limit.bytes * (1 + (this.#now() - running.since) / REFILL_MILLIS)
  }

  began(unsyncedBytes: number): void {
    if (this.#running.count++ === 0) this.#running.since = this.#now()
    this.#running.bytes = unsyncedBytes
  }

  ended(): void {
    if (--this.#running.count > 0) return
    const [limit, { bytes, since }] = [this.#limit, this.#running]
    const sync = { bytes, millis: this.#now() - since }
    this.#latencyMillis = this.#latencyOf(sync)
    this.#last = sync
    const transferMillis = sync.millis - this.#latencyMillis
    const hasKeptUp = !limit.isDiskSlow && bytes <= limit.bytes && limit.bytes > LEAST_BYTES
    if (hasKeptUp && isSlow(transferMillis) && transferMillis <= TOLERATED_MILLIS) return
    limit.synced(bytes, transferMillis)
  }

  /** Extends the line through the last two syncs to a sync without bytes. */
  #latencyOf({ bytes, millis }: Sync): number {
    const last = this.#last
    const estimate = Math.max(bytes, last.bytes) > DISTINCT_SIZES * Math.min(bytes, last.bytes)
      ? millis - bytes * (millis - last.millis) / (bytes - last.bytes)
      : this.#latencyMillis
    // Any disk is assumed to transfer the least limit in the target time.
    const least = Math.max(0, millis - TARGET_MILLIS * bytes / LEAST_BYTES)
    return Math.max(least, Math.min(estimate, millis))
  }
}
