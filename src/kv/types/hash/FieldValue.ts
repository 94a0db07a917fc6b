/**
 * The value of a field as a hash stores it: its bytes or, if the field has a TTL of its own, the
 * bytes together with the time at which the field expires.
 */
import * as Slab from "../../../base/bytes/Slab.ts"

/** The expiration time of a field without a TTL. */
export const NEVER = Infinity

export class ExpiringValue {
  readonly bytes: Uint8Array
  /** In milliseconds since 1970 (compared with `Store.timeMillis`). */
  readonly expiresAtMillis: number

  constructor(bytes: Uint8Array, expiresAtMillis: number) {
    this.bytes = bytes
    this.expiresAtMillis = expiresAtMillis
  }
}

export type FieldValue = Uint8Array | ExpiringValue

export const make = (bytes: Uint8Array, expiresAtMillis: number): FieldValue =>
  expiresAtMillis === NEVER ? bytes : new ExpiringValue(bytes, expiresAtMillis)

export const bytesOf = (value: FieldValue): Uint8Array =>
  value instanceof ExpiringValue ? value.bytes : value

export const expiryOf = (value: FieldValue): number =>
  value instanceof ExpiringValue ? value.expiresAtMillis : NEVER

/** Copies the value if storing it would retain a much larger buffer (base/bytes/Slab.ts). */
export const own = (value: FieldValue): FieldValue =>
  make(Slab.own(bytesOf(value)), expiryOf(value))

export interface FieldExpiry {
  readonly name: string
  readonly millis: number
}
