/**
 * The id of an entry of a stream: a time in milliseconds and a sequence number, of 64 bits each. It
 * is one integer with the time in its upper half, so ids are compared and counted like numbers.
 */
import * as Integer from "../../../base/bytes/Integer.ts"
import * as Latin1 from "../../../base/bytes/Latin1.ts"

export type Id = bigint

/** The greatest time, and the greatest sequence number. */
export const PART_MAX = 2n ** 64n - 1n

export const MIN: Id = 0n
export const MAX: Id = 2n ** 128n - 1n

export const make = (millis: bigint, sequence: bigint): Id => millis << 64n | sequence

export const millisOf = (id: Id): bigint => id >> 64n

export const format = (id: Id): string => `${millisOf(id)}-${id & PART_MAX}`

/** The longest text of an id, as in Redis. */
const LIMIT_CHARACTERS = 127

const HYPHEN = 0x2d

/** As Redis's `string2ull`, which leaves what is not a plain integer to C's `strtoull`. */
const parsePart = (word: Uint8Array, from: number, to: number): bigint | undefined => {
  const plain = Integer.parse(word, from, to)
  if (plain !== undefined) return plain < 0 ? undefined : BigInt(plain)
  const [, sign, digits] = /^[\t-\r ]*([+-]?)(\d+)$/.exec(Latin1.decode(word, from, to)) ?? []
  if (digits === undefined || BigInt(digits) > PART_MAX) return undefined
  return BigInt(sign + digits) & PART_MAX
}

/** Parses "5-1", or "5", which gets the sequence number `absent`. */
export const parse = (word: Uint8Array, absent = 0n): Id | undefined => {
  if (word.length > LIMIT_CHARACTERS) return undefined
  const hyphen = word.indexOf(HYPHEN)
  const millis = parsePart(word, 0, hyphen < 0 ? word.length : hyphen)
  const sequence = hyphen < 0 ? absent : parsePart(word, hyphen + 1, word.length)
  return millis === undefined || sequence === undefined ? undefined : make(millis, sequence)
}
