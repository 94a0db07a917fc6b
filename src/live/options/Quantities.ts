/** Reads sizes and times as people write them, for options and flags alike. */
import { Duration, Option, Predicate } from "effect"
import { parseBytes } from "../../base/ByteSize.js"

/** NaN if `given` is no number, and no text of one. */
export const toNumber = (given: unknown): number =>
  typeof given === "number"
    ? given
    : typeof given === "string" && given.trim() !== ""
    ? Number(given)
    : NaN

/** The units are those of Redis, and `Ki`, `Mi` and `Gi` of Kubernetes. NaN if it is no size. */
export const toBytes = (given: unknown): number => {
  if (typeof given !== "string") return toNumber(given)
  const text = given.replace(/\s/g, "").toLowerCase().replace(/(?<=[kmg])ib?$/, "b")
  const [, count, unit] = /^(\d*\.\d+)([kmg]b?)$/.exec(text) ?? []
  return count === undefined
    ? parseBytes(text) ?? NaN
    : Math.ceil(Number(count) * parseBytes(`1${unit}`)!)
}

const DAY_MILLIS = 86_400_000

const UNIT_MILLIS = new Map(
  Object.entries({
    ms: 1,
    s: 1000,
    sec: 1000,
    m: 60_000,
    min: 60_000,
    h: 3_600_000,
    d: DAY_MILLIS,
    w: 7 * DAY_MILLIS
  })
)

/** The milliseconds of a text such as `5m`. NaN for anything else. */
export const shortMillis = (given: unknown): number => {
  const [, count, unit = ""] = typeof given === "string" && /^([\d.]+)\s*([a-z]+)$/.exec(given) ||
    []
  return Number(count) * (UNIT_MILLIS.get(unit) ?? NaN)
}

const UNIT = /^(week|day|hour|minute|(milli|micro|nano)?second)s$/

/**
 * Whether an object names a duration, like `{ minutes: 5 }`. Effect takes any other object for
 * zero, also a `Date` and `{ minute: 5 }`, and a TTL of zero deletes the key.
 */
const hasUnits = (input: object): boolean => {
  const parts = Object.entries(input).filter(([, amount]) => amount !== undefined)
  return parts.length > 0 &&
    parts.every(([unit, amount]) => UNIT.test(unit) && typeof amount === "number" && !isNaN(amount))
}

/** The milliseconds of a duration of Effect. NaN for anything else. */
export const effectMillis = (given: unknown): number => {
  if (typeof given === "number") return given
  if (Predicate.isObject(given) && !Duration.isDuration(given) && !hasUnits(given)) return NaN
  return Option.match(Duration.fromInput(given as Duration.Input), {
    onNone: () => NaN,
    onSome: Duration.toMillis
  })
}

/** A plain number is milliseconds. NaN if `given` is no duration. */
export const toMillis = (given: unknown): number => {
  if (typeof given === "number" || Number.isFinite(toNumber(given))) return toNumber(given)
  const input = typeof given === "string" ? given.trim().toLowerCase() : given
  const short = shortMillis(input)
  return Number.isNaN(short) ? effectMillis(input) : short
}
