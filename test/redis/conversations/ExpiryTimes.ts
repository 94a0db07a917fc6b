/**
 * Expiration times for random requests. All are long past, or a day or more in the future, so that
 * no reply depends on the time of its request.
 */
import * as fc from "fast-check"
import { texts } from "./Grammar.ts"

const DAY_SECONDS = 86_400

/** In the year 2100. No absolute time in the future is earlier, and every duration ends earlier. */
export const FIRST_MOMENT_SECONDS = 4_102_444_800

/**
 * Rarely draws the same duration twice, and never by shrinking: the clock would decide which of two
 * equal durations ends later.
 */
const duration = fc.noShrink(
  fc.noBias(fc.integer({ min: DAY_SECONDS, max: 20_000 * DAY_SECONDS }))
)

/** Always in the future. */
export const secondsAhead = duration.map(String)

const moment = fc.constantFrom(
  FIRST_MOMENT_SECONDS,
  FIRST_MOMENT_SECONDS + 1,
  2 * FIRST_MOMENT_SECONDS
)

/** Invalid as a duration and as a time, in seconds and in milliseconds. */
const wrong = texts("x", "", "1.5", " 1", "9223372036854775807", "-9223372036854775808")

const mostly = (right: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof({ arbitrary: right, weight: 5 }, wrong, texts("0", "-1"))

/** Positive, or rejected by every command that needs a time in the future. */
export const seconds = mostly(secondsAhead)
export const millis = mostly(duration.map((each) => String(1000 * each + 1)))
export const momentSeconds = mostly(moment.map(String))
export const momentMillis = mostly(moment.map((each) => String(1000 * each + 1)))

/**
 * Not for SET and GETEX: Redis still counts a key that SET has let expire at once, until it is
 * accessed.
 */
const past = texts("1", "1000000000", "-5")

export const orPast = (moment: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof({ arbitrary: moment, weight: 4 }, past)
