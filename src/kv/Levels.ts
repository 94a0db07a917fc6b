/**
 * The feature levels at which the behaviour of the store changes. All nodes of a cluster share one
 * feature level (raft/FeatureLevel.ts). Below a level given here, the store behaves as older
 * versions do, so that replicas agree.
 */

/** The first feature level. It is in force until an entry of the log sets a higher one. */
export const FIRST = 1

/**
 * From this level on, the writes of one entry may copy only a limited number of bytes
 * (commands/EntryBudget.ts).
 */
export const LIMITED_WRITES = 2

/** From this level on, snapshots divide a large hash into several parts. */
export const SPLIT_HASHES = 2

/**
 * From this level on, the memory usage of a key is estimated from the size of its record in memory
 * (store/Size.ts), and snapshots contain the feature level.
 */
export const RECORD_SIZES = 3

/** From this level on, fields of hashes can have TTLs of their own. */
export const FIELD_TTLS = 4

/** From this level on, the log and snapshots can contain leases (leases/Leases.ts). */
export const LEASES = 4

/**
 * In a transaction, the first edit of a string (SETBIT, SETRANGE, BITFIELD) is charged for a copy
 * of the string. Further edits are not. From this level on, the copy is charged again after any
 * other command on the key, even one that does not read the string (`Store.endEdits`). In SETBIT,
 * TTL, SETBIT, both edits are charged.
 */
export const EDITS_END_BY_NAME = 5
