/** The time for deadlines and leases, which setting the wall clock must not affect. */
import type { Clock } from "effect"

export const monotonicMillis = (clock: Clock.Clock): number =>
  Number(clock.unsafeCurrentTimeNanos() / 1_000_000n)

/** For the hot path: computes with `bigint` only when the date has changed, once a millisecond. */
export const cachedMonotonic = (clock: Clock.Clock): () => number => {
  let [lastDate, millis] = [NaN, 0]
  return () => {
    const date = clock.unsafeCurrentTimeMillis()
    if (date !== lastDate) [lastDate, millis] = [date, monotonicMillis(clock)]
    return millis
  }
}
