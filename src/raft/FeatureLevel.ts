/**
 * The feature level decides how log entries are applied. It is the same on all members of a
 * cluster, because replicas must apply an entry in the same way even if they run different versions
 * of the program. So a new version may change the effect of an entry only from a new level on. The
 * level is stored in the log: each entry is applied at the level of the last configuration before
 * it, also when the log is replayed. The leader raises it (node/FeatureLevels.ts). It is never
 * lowered. contract/Levels.ts says what each level has changed.
 */

/** The level of a log up to its first configuration that has one, also in a new cluster. */
export const FIRST = 1

/**
 * Every node that can connect supports this level. A leader raises a lower one at once, and logs no
 * command before that. So lower levels concern only the entries that old logs contain.
 */
export const BASELINE = 11

/** The highest level that this version supports. */
export const NEWEST = 12
