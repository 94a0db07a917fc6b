/** The time for deadlines and leases, which setting the wall clock must not affect. */
import { Cause, Clock, Duration, Effect, Schedule } from "effect"

export const monotonicMillis = (clock: Clock.Clock): number =>
  Number(clock.monotonicTimeNanosUnsafe() / 1_000_000n)

/** Takes the place of `Clock.currentTimeMillis` where a duration is measured. */
export const monotonicNow: Effect.Effect<number> = Effect.map(Clock.Clock, monotonicMillis)

/** Like `Schedule.spaced` with `Schedule.upTo`, which measures its limit by the date. */
export const spacedUpTo = (pauseMillis: number, limitMillis: number): Schedule.Schedule<void> =>
  Schedule.fromStep(Effect.sync(() => {
    let firstMillis: number | undefined
    return () =>
      Effect.flatMap(
        monotonicNow,
        (nowMillis) =>
          nowMillis - (firstMillis ??= nowMillis) < limitMillis
            ? Effect.succeed<[void, Duration.Duration]>([undefined, Duration.millis(pauseMillis)])
            : Cause.done()
      )
  }))

/** For the hot path: computes with `bigint` only when the date has changed, once a millisecond. */
export const cachedMonotonic = (clock: Clock.Clock): () => number => {
  let [lastDate, millis] = [NaN, 0]
  return () => {
    const date = clock.currentTimeMillisUnsafe()
    if (date !== lastDate) [lastDate, millis] = [date, monotonicMillis(clock)]
    return millis
  }
}
