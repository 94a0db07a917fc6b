/** Reads sizes and times as people write them, for options and flags alike. */
import * as Durations from "../../api/Durations.ts"
import { parseBytes } from "../../base/ByteSize.ts"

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
  // As in Redis, `parseBytes` reads "" and "mb" as 0. Here they come from an unset variable.
  if (!/\d/.test(text)) return NaN
  const [, count, unit] = /^(\d*\.\d+)([kmg]b?)$/.exec(text) ?? []
  return count === undefined
    ? parseBytes(text) ?? NaN
    : Math.ceil(Number(count) * parseBytes(`1${unit}`)!)
}

/**
 * A setting often comes from a flag or a variable, so its text may be a plain number, which is
 * milliseconds, and may have capitals or spaces. NaN if `given` is no duration.
 */
export const toMillis = (given: unknown): number => {
  if (typeof given !== "string") return Durations.toMillis(given)
  const number = toNumber(given)
  return Number.isFinite(number) ? number : Durations.toMillis(given.trim().toLowerCase())
}
