/**
 * The feature level decides how log entries are applied. It is the same on all members of a
 * cluster, because replicas must apply an entry in the same way even if they run different versions
 * of the program. So a new version may change the effect of an entry only from a new level on. The
 * level is stored in the log: each entry is applied at the level of the last configuration before
 * it, also when the log is replayed. The leader raises the level when every member supports the
 * next one (node/FeatureLevels.ts). It is never lowered.
 *
 * - 1: the behaviour of the first released version, which had no feature levels. A log that
 *   contains no level is at level 1.
 * - 2: BITOP, limits on the cost of a single write (docs/limits.md), and snapshots that split a
 *   large hash into several parts.
 * - 3: `used_memory`, which decides when keys are evicted and writes refused, is estimated from the
 *   size of the records in which the store keeps its keys (kv/values/Size.ts).
 * - 4: BITPOS, BITFIELD and BITFIELD_RO. TTLs of hash fields: HEXPIRE and related commands. Leases
 *   for applications (kv/leases), which snapshots include.
 * - 5: logs that are synced once a second (`SyncMode` in Configuration.ts). A new cost rule for
 *   transactions that edit a string (SETBIT, SETRANGE or BITFIELD) several times: if another
 *   command names the key in between, the next edit counts as a copy of the whole string
 *   (kv/store/EditedStrings.ts).
 * - 6: RATELIMIT. An entry that ends the claims of all keys with a prefix (kv/leases/Leases.ts).
 *   Snapshots keep the order of a hash (kv/types/hash/Hash.ts). A leader reports a follower that
 *   lacks acknowledged entries (replication/LostEntries.ts). Members that have moved bring their
 *   new addresses into the log (node/OwnAddress.ts). Followers hold read leases
 *   (reads/ReadLease.ts).
 * - 7: a script that is stopped changes nothing, and a verdict in the log decides a long one
 *   (kv/scripts/Trial.ts). Writes that visit their collections once have no limit of size.
 *   Databases 1 to 15, functions, and the other commands of Redis 7.0 that contract/Levels.ts
 * names.
 * - 8: one entry cannot store far beyond the memory limit (kv/commands/Growth.ts). Loaded values
 *   have tags. Nodes compare their clocks and their replicas (node/checks). Scripts see
 *   numbers of subscribers, and can make the further calls that contract/Levels.ts names.
 * - 9: a transaction that exceeds a limit is undone whole (kv/Transaction.ts). A result is refused
 *   for its own size, not for that of its sources. A leader may waive the promise of its followers
 *   (reads/LeaderLease.ts).
 * - 10: the holder of a claim can yield it, and a fill leaves younger claims alone
 *   (kv/leases/Leases.ts).
 * - 11: a short search or edit of a large key makes no script long (kv/scripts/Surcharges.ts).
 */
export const FIRST = 1

/** From this level on, logs can be synced once a second instead of at every write. */
export const SYNC_MODES = 5

/** From this level on, a leader reports a follower that lacks entries which it has acknowledged. */
export const LOST_ENTRIES = 6

/** From this level on, a member that has moved brings its new address into the log. */
export const MOVES = 6

/** From this level on, followers ask for read leases. */
export const READ_LEASES = 6

/** From this level on, snapshots have format 5 (wire/SnapshotRecord.ts). */
export const SNAPSHOT_FORMAT_5 = 6

/** From this level on, snapshots have format 6, with databases and libraries of functions. */
export const SNAPSHOT_FORMAT_6 = 7

/** From this level on, snapshots have format 7, with the tags that were deleted during loads. */
export const SNAPSHOT_FORMAT_7 = 8

/** From this level on, nodes compare their clocks and their replicas. */
export const CHECKS = 8

/** From this level on, a leader's messages may carry a waiver. */
export const WAIVERS = 9

/** From this level on, snapshots have format 8, with yielded claims. */
export const SNAPSHOT_FORMAT_8 = 10

/** The highest level that this version supports. */
export const NEWEST = 11
