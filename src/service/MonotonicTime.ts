/** The time for deadlines and leases, which setting the wall clock must not affect. */
import type { Clock } from "effect"

export const monotonicMillis = (clock: Clock.Clock): number =>
  Number(clock.unsafeCurrentTimeNanos() / 1_000_000n)
