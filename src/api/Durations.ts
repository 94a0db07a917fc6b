/**
 * The one parser of durations, for calls, options, flags and adapters. It reads the durations of
 * Effect without importing Effect, because the adapters with promises do not contain it.
 */

const NANOS_PER_MILLI = 1e6
const DAY_MILLIS = 86_400_000

/** The fields of an object such as `{ minutes: 5 }`, and of a `Temporal.Duration`. */
const FIELDS: Readonly<Record<string, number>> = {
  nanoseconds: 1 / NANOS_PER_MILLI,
  microseconds: 0.001,
  milliseconds: 1,
  seconds: 1000,
  minutes: 60_000,
  hours: 3_600_000,
  days: DAY_MILLIS,
  weeks: 7 * DAY_MILLIS
}

/** The units of a text, by the field that they stand for. */
const SPELLINGS: Readonly<Record<string, string>> = {
  nanoseconds: "nano nanos",
  microseconds: "micro micros",
  milliseconds: "ms milli millis",
  seconds: "s sec second seconds",
  minutes: "m min minute minutes",
  hours: "h hour hours",
  days: "d day days",
  weeks: "w week weeks"
}

const UNITS: ReadonlyMap<string, number> = new Map(
  Object.entries(SPELLINGS).flatMap(([field, units]) =>
    units.split(" ").map((unit) => [unit, FIELDS[field]!])
  )
)

/** Only the texts of Effect, which have a space, can be negative. */
const ofText = (text: string): number => {
  const [, count, unit = ""] = /^(-[\d.]+(?=\s)|[\d.]+)\s*([a-z]+)$/.exec(text) ?? []
  return /^-?Infinity$/.test(text) ? Number(text) : Number(count) * (UNITS.get(unit) ?? NaN)
}

/** Effect takes an unknown field for zero, but a TTL of zero would delete the key. */
const ofFields = (fields: ReadonlyArray<readonly [name: string, amount: unknown]>): number => {
  const parts = fields.filter(([, amount]) => amount !== undefined)
    .map(([name, amount]) => typeof amount === "number" ? amount * FIELDS[name]! : NaN)
  return parts.length === 0 ? NaN : parts.reduce((sum, part) => sum + part)
}

const ofObject = (given: Readonly<Record<PropertyKey, unknown>>): number => {
  if (Array.isArray(given)) {
    return given.length === 2 ? ofFields([["seconds", given[0]], ["nanoseconds", given[1]]]) : NaN
  }
  if ("~effect/Duration" in given) {
    const { _tag, millis, nanos } = Object(given["value"])
    return toMillis(millis ?? nanos ?? (_tag === "NegativeInfinity" ? -Infinity : _tag))
  }
  if (given[Symbol.toStringTag] !== "Temporal.Duration") return ofFields(Object.entries(given))
  // Months and years have no fixed length.
  if (given["months"] || given["years"]) return NaN
  return ofFields(Object.keys(FIELDS).map((name) => [name, given[name]]))
}

/**
 * The milliseconds of a number, of a text such as `"5m"` or `"5 minutes"`, of any duration of
 * Effect, or of a `Temporal.Duration`. NaN for anything else.
 */
export const toMillis = (given: unknown): number => {
  if (typeof given === "number") return given
  if (typeof given === "bigint") return Number(given) / NANOS_PER_MILLI
  const millis = typeof given === "string" ? ofText(given) : ofObject(Object(given))
  // In floating point, 1.1 seconds are slightly more than 1,100 milliseconds.
  return Number.isInteger(millis) ? millis : Number(millis.toFixed(6))
}
