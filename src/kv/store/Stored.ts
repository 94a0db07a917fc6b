/** A key's value and attributes at the time when the key was read (`Database.get`). */
import type { Value } from "../values/Value.ts"

export interface Stored {
  /** The value. Later writes do not change it, except for the items of a long collection. */
  readonly value: Value
  /** Index of the log entry that wrote the key. */
  readonly revision: number
  /** When the key expires, in milliseconds since 1970; undefined without a TTL. */
  readonly expiresAtMillis: number | undefined
}
