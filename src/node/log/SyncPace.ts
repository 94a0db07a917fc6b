/**
 * Decides under `everysec` when the log is synced, and when a write has to wait for a sync
 * (docs/adr/0023-sync-once-a-second.md). A sync takes the latency of the disk, and the time to
 * transfer its bytes. Only a long transfer shows a lack of capacity. Times are in milliseconds.
 */
import { isSlow, LEAST_BYTES, TARGET_MILLIS, UnsyncedLimit } from "./UnsyncedLimit.ts"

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
 * During the first sync after a break, the limit is granted again each time this has passed. So a
 * steady load goes on, but a burst cannot flood a disk of unknown speed.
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
  #isAfterBreak = false
  #wasTolerated = false
  #last: Sync = { bytes: 0, millis: 0 }
  /** Syncs that overlap wait for each other, so they are measured as one. */
  readonly #running = { count: 0, bytes: 0, since: 0 }

  constructor(now: () => number) {
    this.#now = now
    this.#running.since = now()
  }

  /**
   * Returns the time until the next deferred sync. The first write after a break is synced at once,
   * which measures the latency. If that is high, syncs follow each other, so that no write waits.
   */
  planSync(): number {
    const leftMillis = this.#running.since + INTERVAL_MILLIS - this.#now()
    const hasLatency = isSlow(this.#last.millis) && !this.#limit.isDiskSlow
    this.#isAfterBreak = leftMillis < 0 && !hasLatency
    return hasLatency ? 0 : Math.max(0, leftMillis)
  }

  get isSyncing(): boolean {
    return this.#running.count > 0
  }

  /**
   * Without a limit, an overloaded disk would seem fast until a new segment waits for it. But if a
   * fast disk stalls in a deferred sync, writes go on, because it will catch up.
   */
  mayLeaveUnsynced(bytes: number): boolean {
    const [limit, running] = [this.#limit, this.#running]
    if (!this.isSyncing || limit.isDiskSlow) return bytes <= limit.bytes
    const millis = this.#now() - running.since
    if (this.#isAfterBreak) {
      return bytes - running.bytes <= limit.bytes * (1 + millis / REFILL_MILLIS)
    }
    // If the disk has lost its throughput, the larger sync takes longer than the tolerated one.
    return !this.#wasTolerated || running.bytes <= limit.bytes ||
      !isSlow(millis - this.#last.millis)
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
    // Any disk is assumed to transfer the least limit in the target time.
    const mostMillis = TARGET_MILLIS * bytes / LEAST_BYTES
    const transferMillis = Math.min(sync.millis - this.#latencyMillis, mostMillis)
    const hasKeptUp = !limit.isDiskSlow && bytes <= limit.bytes && limit.bytes > LEAST_BYTES
    // Syncs that follow each other and are mostly latency use less than half of the throughput.
    const busyMillis = transferMillis < this.#latencyMillis ? 0 : transferMillis
    this.#wasTolerated = hasKeptUp && isSlow(busyMillis) && busyMillis <= TOLERATED_MILLIS
    if (!this.#wasTolerated) limit.synced(bytes, busyMillis)
  }

  /** Extends the line through the last two syncs to a sync without bytes. */
  #latencyOf({ bytes, millis }: Sync): number {
    const last = this.#last
    const estimate = Math.max(bytes, last.bytes) > DISTINCT_SIZES * Math.min(bytes, last.bytes)
      ? millis - bytes * (millis - last.millis) / (bytes - last.bytes)
      : this.#latencyMillis
    return Math.max(0, Math.min(estimate, millis))
  }
}
