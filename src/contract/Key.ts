/**
 * A key is any byte string. It is held as a JavaScript string with one character for each byte,
 * because a Map compares strings by value but byte arrays by identity, and V8 computes the hash of
 * a string only once. The type is branded, so that the compiler rejects strings that were not made
 * from bytes, such as "ключ".
 */
import * as Latin1 from "../base/bytes/Latin1.ts"

export type Key = string & { readonly Key: unique symbol }

/**
 * Maximum length of a key that may be written. It is checked before a command is proposed to the
 * log, never when the command is applied.
 */
export const LIMIT_BYTES = 64 * 1024

export const fromBytes = (bytes: Uint8Array): Key => slice(bytes, 0, bytes.length)

/** The key in `bytes` from `from` up to but not including `to`. */
export const slice = (bytes: Uint8Array, from: number, to: number): Key =>
  Latin1.decode(bytes, from, to) as Key

export const toBytes = (key: Key): Uint8Array => Latin1.encode(key)
