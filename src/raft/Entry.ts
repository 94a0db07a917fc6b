/**
 * One entry of the replicated log. A `Command` carries bytes that only the state machine
 * interprets. Every new leader first appends a `Noop`, which allows it to commit the entries of
 * earlier terms (thesis 3.6.2, 6.4). A `Configuration` sets the members of the cluster and takes
 * effect when it is appended (thesis 4.1).
 */
import type { Configuration } from "./Configuration.ts"
import * as Configurations from "./Configuration.ts"
import type { Index, Term } from "./EntryId.ts"

interface Position {
  readonly term: Term
  readonly index: Index
}

/** An entry that does not change the configuration. */
export interface Plain extends Position {
  readonly kind: "Noop" | "Command"
  /** Must not be modified after the entry is created. Empty for a `Noop`. */
  readonly bytes: Uint8Array
}

/** An entry that changes the configuration. */
export interface Membership extends Position {
  readonly kind: "Configuration"
  /** The configuration's `index` equals the index of the entry. */
  readonly configuration: Configuration
}

/** An entry of the log, at `index` and from the leader of `term`. */
export type Entry = Plain | Membership

/** The kinds of entries. */
export type Kind = Entry["kind"]

/**
 * Bytes counted for each entry in addition to its content, in memory, in messages and on disk. All
 * limits on the size of entries include this overhead (Limits.ts).
 */
export const OVERHEAD_BYTES = 32

/**
 * Size of the entry in bytes, including `OVERHEAD_BYTES`. All limits on the size of entries apply
 * to this size.
 *
 * ```ts
 * const bytes = Entry.sizeBytes(Entry.command(3, 120, new Uint8Array(100))) // 132
 * ```
 */
export const sizeBytes = (self: Entry): number =>
  OVERHEAD_BYTES + (self.kind === "Configuration"
    ? Configurations.sizeBytes(self.configuration)
    : self.bytes.length)

/**
 * Whether both entries have the same index, term and content.
 *
 * ```ts
 * const isSame = Entry.equals(Entry.noop(3, 120), Entry.noop(4, 120)) // false
 * ```
 */
export const equals = (self: Entry, that: Entry): boolean => {
  if (self === that) return true
  if (self.term !== that.term || self.index !== that.index) return false
  if (self.kind === "Configuration") {
    return that.kind === "Configuration" &&
      Configurations.equals(self.configuration, that.configuration)
  }
  return that.kind !== "Configuration" && self.kind === that.kind &&
    sameBytes(self.bytes, that.bytes)
}

const sameBytes = (self: Uint8Array, that: Uint8Array): boolean => {
  if (self === that) return true
  if (self.length !== that.length) return false
  for (let at = 0; at < self.length; at++) if (self[at] !== that[at]) return false
  return true
}

const empty = new Uint8Array(0)

/**
 * The entry that a new leader appends first.
 *
 * ```ts
 * const entry = Entry.noop(3, 120)
 * ```
 */
export const noop = (term: Term, index: Index): Plain => ({
  term,
  index,
  kind: "Noop",
  bytes: empty
})

/**
 * An entry with a command for the state machine. `bytes` must not be modified afterwards.
 *
 * ```ts
 * const entry = Entry.command(3, 120, new TextEncoder().encode("SET a 1"))
 * ```
 */
export const command = (term: Term, index: Index, bytes: Uint8Array): Plain => ({
  term,
  index,
  kind: "Command",
  bytes
})

/**
 * An entry that puts `configuration` in force. The `index` of the configuration is set to that of
 * the entry.
 *
 * ```ts
 * const entry = Entry.configuration(3, 121, Configuration.bootstrap(["n1", "n2"]))
 * ```
 */
export const configuration = (
  term: Term,
  index: Index,
  configuration: Configuration
): Membership => ({
  term,
  index,
  kind: "Configuration",
  configuration: { ...configuration, index }
})
