/**
 * Expiration of keys, and of hash fields that have a TTL of their own. Both expire by the log's
 * clock, which is the time that the leader writes to the log. So they expire at the same log entry
 * on every node. Whenever this clock advances, a limited number of expired keys and fields is
 * removed. The others remain in memory until later, but commands do not see them.
 */
import type { Key } from "../../contract/Key.ts"
import type { Batches } from "../Limits.ts"
import type { Value } from "../values/Value.ts"
import type { Class } from "./Events.ts"
import type { KeyRecord } from "./KeyRecord.ts"
import type { Keys } from "./Keys.ts"

/**
 * Each time the log's clock advances, at most this many expired keys and this many expired hash
 * fields are removed from each database. The others are removed the next time.
 */
export const REMOVALS_LIMIT = 1_000

/**
 * Number of visited hash fields that count as one removal towards `REMOVALS_LIMIT`. Finding the
 * expired fields of a small hash visits all its fields.
 */
const VISITS_PER_REMOVAL = 16

/** Whether the key has expired by its own TTL. The TTLs of hash fields are ignored. */
export const isDue = ({ expiresAtMillis }: KeyRecord, timeMillis: number): boolean =>
  expiresAtMillis !== undefined && expiresAtMillis <= timeMillis

/** Whether the key's hash contains expired fields that are not removed yet. */
export const hasExpiredFields = (
  { firstItemExpiryMillis }: KeyRecord,
  timeMillis: number
): boolean => firstItemExpiryMillis <= timeMillis

/**
 * Whether the key has expired, either by its own TTL or because all fields of its hash have
 * expired.
 */
export const isExpired = (record: KeyRecord, timeMillis: number): boolean =>
  isDue(record, timeMillis) ||
  (hasExpiredFields(record, timeMillis) && record.type.itemExpiry!.isOver(record.value, timeMillis))

/** The database from which expired keys and fields are removed (Database.ts). */
interface Database {
  readonly limits: Batches
  readonly ownKeys: Keys
  readonly timeMillis: number
  notify(kind: Class, event: string, key: Key): void
  removeExpired(key: Key): void
  removeExpiredFields(record: KeyRecord, value: Value, revision: number, limit: number): number
}

/** Notifies the listeners that the key has expired, by its own TTL or with its last field. */
export const announce = (store: Database, key: Key, record: KeyRecord): void => {
  if (isDue(record, store.timeMillis)) return store.notify("expired", "expired", key)
  store.notify(record.type.name, record.type.itemExpiry!.event, key)
  store.notify("generic", "del", key)
}

export const removeKeys = (store: Database): void => {
  for (let left = store.limits.removals ?? REMOVALS_LIMIT; left > 0; left--) {
    const first = store.ownKeys.ttls.first
    if (first === undefined || !isDue(first, store.timeMillis)) return
    store.removeExpired(first.name)
  }
}

/**
 * Removes expired hash fields, up to the limit (`REMOVALS_LIMIT`). `revision` becomes the revision
 * of each hash that loses fields.
 */
export const removeFields = (store: Database, revision: number): void => {
  for (let left = store.limits.removals ?? REMOVALS_LIMIT; left > 0;) {
    const first = store.ownKeys.firstWithExpiringItem
    if (first === undefined || !hasExpiredFields(first, store.timeMillis)) return
    const { name, type, value } = first
    const expiry = type.itemExpiry!
    left -= Math.ceil(expiry.visitsOf(value) / VISITS_PER_REMOVAL)
    const isEmpty = isDue(first, store.timeMillis) || expiry.isOver(value, store.timeMillis)
    if (isEmpty) store.removeExpired(name)
    else left -= store.removeExpiredFields(first, value, revision, Math.max(1, left))
  }
}
