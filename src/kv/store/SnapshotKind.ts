/**
 * The kinds of parts in a snapshot (StoreSnapshot.ts). These numbers are written to files, so the
 * meaning of a number must never change.
 */

export const STRING = 0
export const HASH = 1
/** Continues the hash that the previous part holds. A large hash has several parts. */
export const MORE_FIELDS = 2
/** A process that holds leases or waits for them, and the id of its node (leases/Leases.ts). */
export const PROCESS = 3
/** A lease that a process holds or waits for. */
export const LEASE = 4

/**
 * Added to `HASH` or `MORE_FIELDS` if any field of the hash has a TTL. The part then also contains
 * an expiration time for each field. Only snapshots from feature level `Levels.FIELD_TTLS` on have
 * such parts.
 */
export const WITH_TTLS = 64

/** Added to `HASH` if the hash orders its fields by their hash codes, however few they are. */
export const BY_PLACE = 128
