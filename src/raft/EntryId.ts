/**
 * The term and the index that identify an entry of the replicated log. They are always passed as
 * one object, so that a caller cannot swap the two numbers.
 */

/**
 * A term of the Raft algorithm (thesis 3.3). Integer, 0 before the first election, never decreases.
 */
export type Term = number

/** A position in the log. Integer; the first entry has index 1, and 0 is the position before it. */
export type Index = number

/**
 * The term and the index of an entry. If two logs contain an entry with the same id, they are
 * identical up to that entry (thesis 3.5).
 */
export interface EntryId {
  readonly term: Term
  readonly index: Index
}

/**
 * The id of the entry that the leader of `term` appended at `index`.
 *
 * ```ts
 * const id = EntryId.make(3, 120)
 * ```
 */
export const make = (term: Term, index: Index): EntryId => ({ term, index })

/** The position before the first entry. All logs match there. */
export const zero: EntryId = make(0, 0)

/**
 * Whether both identify the same entry.
 *
 * ```ts
 * const isSame = EntryId.equals(EntryId.make(3, 120), EntryId.make(4, 120)) // false
 * ```
 */
export const equals = (self: EntryId, that: EntryId): boolean =>
  self.term === that.term && self.index === that.index

/**
 * Whether a log ending in `self` is at least as up to date as one ending in `that` (thesis 3.6.1).
 *
 * ```ts
 * const mayWin = EntryId.atLeast(EntryId.make(4, 100), EntryId.make(3, 120)) // true: a later term
 * ```
 */
export const atLeast = (self: EntryId, that: EntryId): boolean =>
  self.term > that.term || (self.term === that.term && self.index >= that.index)
