/**
 * Keys that got a TTL before a reset of the log's time (TimeReset.ts) expire too late, and only an
 * operator can tell which. So a node reports a reset for a while.
 */

/** The log's time was set back by `byMillis`, to `toMillis`. */
export interface LastReset {
  readonly toMillis: number
  readonly byMillis: number
}

const REPORTED_MILLIS = 3_600_000

/** The size of the reset while it is reported, and otherwise 0. */
export const reportedMillis = (reset: LastReset | undefined, nowMillis: number): number =>
  reset !== undefined && nowMillis < reset.toMillis + REPORTED_MILLIS ? reset.byMillis : 0
