/**
 * The kinds of parts in a snapshot (store/StoreSnapshot.ts). These numbers are written to files,
 * so the meaning of a number must never change.
 */

export const STRING = 0
export const HASH = 1
/** Continues the hash that the previous part holds. A large hash has several parts. */
export const MORE_FIELDS = 2
/** A process that holds leases or waits for them, and the id of its node (leases/Leases.ts). */
export const PROCESS = 3
/** A lease that a process holds or waits for. */
export const LEASE = 4
export const LIST = 5
export const SET = 6
export const SORTED_SET = 7
export const STREAM = 8
/** The text of a script, which EVALSHA runs. */
export const SCRIPT = 9
/** A client, and the outcomes of its latest writes (clients/ClientTable.ts). */
export const CLIENT = 10
/** The number of the database that the following keys are in. Before the first, that is 0. */
export const DATABASE = 11
/** The text of a library of functions. */
export const LIBRARY = 12
/** In place of `HASH`, if all replicas have the fields in this order (`Hash.isOrderShared`). */
export const ORDERED_HASH = 13
/** The tags that were deleted while claims were held (leases/Tags.ts). */
export const DELETED_TAGS = 14
/** In place of `LEASE`, for a claim whose holder has yielded it. */
export const YIELDED_CLAIM = 15

/** The bits that a type may add to the kind of its part, with a meaning of its own. */
export const FLAGS = 64 | 128
