/**
 * Converts the times in requests into expiration times. A request gives a time in seconds or in
 * milliseconds, relative to 1970 or to the current time (`Store.timeMillis`).
 */
import * as Integer from "../../base/bytes/Integer.ts"
import type { Words } from "../../contract/Command.ts"
import { matches } from "../../contract/Words.ts"
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "./DataCommand.ts"

export type Unit = "ex" | "px" | "exat" | "pxat"

const UNITS: ReadonlyArray<Unit> = ["ex", "px", "exat", "pxat"]

/** An option about the TTL: to set it, to keep it, or to remove it. */
export type Option =
  | { readonly _tag: "Due"; readonly unit: Unit; readonly word: Uint8Array }
  | { readonly _tag: "Keep" }
  | { readonly _tag: "Persist" }

/**
 * Parses the option at `words[at]`. Returns undefined if it is not a TTL option, and `SYNTAX_ERROR`
 * if it lacks its value or conflicts with `before`, the previous TTL option. If an option is
 * repeated, the last one counts.
 */
export const option = (
  words: Words,
  at: number,
  before: Option | undefined,
  flag: "keepttl" | "persist"
): Option | typeof SYNTAX_ERROR | undefined => {
  if (matches(words[at]!, flag)) {
    const tag = flag === "keepttl" ? "Keep" : "Persist"
    return before === undefined || before._tag === tag ? { _tag: tag } : SYNTAX_ERROR
  }
  const unit = UNITS.find((each) => matches(words[at]!, each))
  if (unit === undefined) return undefined
  const word = words[at + 1]
  const mayFollow = before === undefined || (before._tag === "Due" && before.unit === unit)
  return word === undefined || !mayFollow ? SYNTAX_ERROR : { _tag: "Due", unit, word }
}

/**
 * The expiration time in milliseconds since 1970, or the error to reply. The number in `word` must
 * be positive.
 */
export const momentOf = (
  { unit, word }: Extract<Option, { readonly _tag: "Due" }>,
  nowMillis: number,
  command: string
): number | string => {
  const value = Integer.parse(word)
  if (value === undefined) return NOT_AN_INTEGER
  const unitMillis = unit === "ex" || unit === "exat" ? SECOND_MILLIS : 1
  const isRelative = unit === "ex" || unit === "px"
  const moment = value > 0 ? after(value, unitMillis, isRelative ? nowMillis : 0) : undefined
  return moment ?? invalid(command)
}

export const SECOND_MILLIS = 1_000

/**
 * The time `value` units after `fromMillis`; undefined if it does not fit 64 bits, as in Redis.
 * Times more than about 285,000 years before or after 1970 are clamped.
 */
export const after = (
  value: Integer.Integer,
  unitMillis: number,
  fromMillis: number
): number | undefined => {
  const moment = BigInt(value) * BigInt(unitMillis) + BigInt(fromMillis)
  if (BigInt.asIntN(64, moment) !== moment) return undefined
  return Math.max(-MOMENT_LIMIT, Math.min(MOMENT_LIMIT, Number(moment)))
}

const MOMENT_LIMIT = Number.MAX_SAFE_INTEGER

export const invalid = (command: string): string =>
  `ERR invalid expire time in '${command}' command`
