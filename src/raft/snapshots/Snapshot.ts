/**
 * A snapshot replaces the beginning of the log (thesis 5): it is the state of the state machine as
 * of one committed entry. The core knows only this description of it. The data is read and written
 * outside the core (node/SnapshotWorker.ts).
 */
import type { Configuration } from "../Configuration.ts"
import * as Configurations from "../Configuration.ts"
import type { EntryId } from "../EntryId.ts"
import * as EntryIds from "../EntryId.ts"

/** The description of a snapshot. */
export interface Snapshot {
  /** The last entry that the snapshot covers. */
  readonly id: EntryId
  /** The configuration in force at the last entry that the snapshot covers. */
  readonly configuration: Configuration
  readonly sizeBytes: number
  /**
   * CRC-32 of the data. It may differ between nodes, because two nodes may write the same state as
   * different bytes.
   */
  readonly checksum: number
}

/** Stands for "no snapshot": the value before a node has its first one. */
export const none: Snapshot = {
  id: EntryIds.zero,
  configuration: Configurations.none,
  sizeBytes: 0,
  checksum: 0
}

/**
 * Whether both snapshots consist of the same bytes. If so, a transfer of one can continue with the
 * other.
 *
 * ```ts
 * const isLatest = Snapshot.equals(state.snapshots.latest, Snapshot.none)
 * ```
 */
export const equals = (self: Snapshot, that: Snapshot): boolean =>
  EntryIds.equals(self.id, that.id) && self.sizeBytes === that.sizeBytes &&
  self.checksum === that.checksum
