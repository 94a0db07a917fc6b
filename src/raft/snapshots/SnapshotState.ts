/**
 * The state of a node's snapshots: the latest one (a restart begins with it), the one that is being
 * taken, and the one that is being received from a leader.
 */
import type { EntryId, Index, Term } from "../EntryId.ts"
import type { Ref, SnapshotHold } from "../Event.ts"
import type { Retained } from "./Retention.ts"
import type { Snapshot } from "./Snapshot.ts"

/**
 * Entries count as at least one byte of the log's growth for this much work of the state machine.
 * Otherwise short entries that take long, such as scripts, would make a restart replay for minutes.
 */
export const WORK_PER_BYTE = 16

/** A snapshot that is being received from a leader. */
export interface Incoming {
  readonly snapshot: Snapshot
  /** The term and the leader's heartbeat number (`round`) in the last received chunk. */
  readonly term: Term
  readonly round: number
  /**
   * Number of bytes, from the start of the snapshot, that were passed on to the disk. They may not
   * be written yet.
   */
  readonly received: number
}

/** A `SnapshotHold` that is in force. */
export interface Hold extends Omit<SnapshotHold, "ticks"> {
  /** The last entry that was applied when it began. */
  readonly index: Index
  /** In ticks. */
  readonly until: number
}

/** The state of a node's snapshots. */
export interface Snapshotting {
  /**
   * The snapshot that a restart begins with. It covers at least the compacted prefix of the log. A
   * snapshot from a leader is ahead of `State.applied` until the state machine has loaded it.
   */
  readonly latest: Snapshot
  /** Total size in bytes of the entries applied after `latest`, as in `Entry.sizeBytes`. */
  readonly logBytesSince?: number
  /** The same, but entries that took long count by their work (`WORK_PER_BYTE`). */
  readonly bytesSince: number
  /** The snapshot that is being taken, and those two counts at the time it was started. */
  readonly taking: {
    readonly id: EntryId
    readonly bytesSince: number
    readonly logBytesSince?: number
  } | undefined
  /** Whether a snapshot was requested on this node, or must be retried after a failure. */
  readonly isWanted: boolean
  /** Whether that snapshot replaces damaged files (`WantSnapshot.isRepair`). */
  readonly isRepair?: boolean
  readonly hold?: Hold | undefined
  readonly retained?: Retained | undefined
  /** The last applied entry that could not be read from the disk; 0 if there is none. */
  readonly unreadable: Index
  /** The tick from which entries up to `unreadable` are read again. */
  readonly rereadAt?: number
  readonly waiting: ReadonlyArray<Ref>
  /** Number of consecutive failures to take a snapshot, and when to retry, in ticks. */
  readonly failures: number
  readonly retryAt: number
  readonly incoming: Incoming | undefined
  /**
   * Number of consecutive failures to store a leader's snapshot. The node refuses snapshots until
   * the tick `refusesUntil`.
   */
  readonly refusals: number
  readonly refusesUntil: number
}

/** The state of a node that starts from `latest`. */
export const begin = (latest: Snapshot, retained: Retained | undefined): Snapshotting => ({
  latest,
  retained,
  logBytesSince: 0,
  bytesSince: 0,
  taking: undefined,
  isWanted: false,
  isRepair: false,
  unreadable: 0,
  waiting: [],
  failures: 0,
  retryAt: 0,
  incoming: undefined,
  refusals: 0,
  refusesUntil: 0
})
