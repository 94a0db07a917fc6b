/**
 * The messages between nodes. The RPCs of the thesis are separate one-way messages here, each with
 * only its own fields. `term` is the sender's current term. A `PreVoteRequest` has a separate field
 * for the term it asks about, because the sender has not entered that term.
 */
import type { Entry } from "./Entry.ts"
import type { EntryId, Index, Term } from "./EntryId.ts"
import type { Snapshot } from "./snapshots/Snapshot.ts"

/**
 * Asks whether the receiver would vote for the sender in `campaignTerm`. Changes neither the term
 * nor the vote of the receiver (thesis 9.6).
 */
export interface PreVoteRequest {
  readonly _tag: "PreVoteRequest"
  readonly term: Term
  readonly campaignTerm: Term
  /** The last entry of the sender's log. */
  readonly last: EntryId
}

/**
 * The reply to a `PreVoteRequest`. `term` is the voter's current term, so that a candidate with an
 * older term can update its own.
 */
export interface PreVoteResponse {
  readonly _tag: "PreVoteResponse"
  readonly term: Term
  readonly campaignTerm: Term
  readonly granted: boolean
  /** The vote counts only if all voters grant theirs, as in `VoteResponse`. */
  readonly isConditional?: true
}

/** RequestVote (thesis 3.4). Sent only when the sender's own vote and its whole log are durable. */
export interface VoteRequest {
  readonly _tag: "VoteRequest"
  readonly term: Term
  readonly last: EntryId
  /**
   * The leader requested this election, to transfer leadership. Voters answer even if they have
   * recently heard from a leader (thesis 4.2.3).
   */
  readonly transfer?: true
}

/** The reply to a `VoteRequest`. Sent when the vote is durable. */
export interface VoteResponse {
  readonly _tag: "VoteResponse"
  readonly term: Term
  readonly granted: boolean
  /**
   * The vote counts only if all voters grant theirs, because the sender may lack entries that it
   * has acknowledged (election/Rejoining.ts).
   */
  readonly isConditional?: true
}

/** A message of a leader that belongs to a heartbeat round (reads/HeartbeatRounds.ts). */
export interface OfRound {
  readonly round: number
  /**
   * No lease will rest on this round, so the receiver promises nothing (reads/LeaderLease.ts). All
   * messages of a round agree in this.
   */
  readonly isWaived?: true
}

/**
 * AppendEntries (thesis 3.5). `entries` follow `prev` without a gap. They may be empty, to probe
 * the follower's log or to send only the commit index.
 */
export interface Append extends OfRound {
  readonly _tag: "Append"
  readonly term: Term
  readonly prev: EntryId
  readonly entries: ReadonlyArray<Entry>
  /**
   * The leader's commit index. The receiver commits only entries that it has verified to match the
   * leader's log.
   */
  readonly commit: Index
}

/** The sender's log matches the leader's up to `match` inclusive, and is durable up to there. */
export interface AppendAccepted {
  readonly _tag: "AppendAccepted"
  readonly term: Term
  readonly round: number
  readonly match: Index
}

/**
 * Rejects an `Append`, because its term is outdated or the follower's log lacks its `prev` entry.
 * `rejected` is `prev.index`. `hint` is the last entry at which the logs may still match: the
 * follower's last entry with index <= `prev.index` and term <= `prev.term`.
 */
export interface AppendRejected {
  readonly _tag: "AppendRejected"
  readonly term: Term
  readonly round: number
  readonly rejected: Index
  readonly hint: EntryId
}

/** Asserts that the sender is still the leader, and begins a round. */
export interface Heartbeat extends OfRound {
  readonly _tag: "Heartbeat"
  readonly term: Term
  /** The commit index, but at most the last index that the receiver is known to hold. */
  readonly commit: Index
}

/**
 * The reply to a `Heartbeat`. It repeats `round`. With round 0 it answers no heartbeat of this
 * term, and only shows that data of the receiver is arriving.
 */
export interface HeartbeatResponse {
  readonly _tag: "HeartbeatResponse"
  readonly term: Term
  readonly round: number
  /**
   * Index up to which the sender's log is known to match this leader's. These entries need not be
   * durable yet.
   */
  readonly verifiedTo: Index
}

/**
 * Requests an index at which the sender, a follower, may serve the read identified by `id` (thesis
 * 6.4).
 */
export interface ReadIndexRequest {
  readonly _tag: "ReadIndexRequest"
  readonly term: Term
  readonly id: number
}

/**
 * The leader's reply to a `ReadIndexRequest`: the receiver may serve the read `id` as soon as it
 * has applied the entry at `index`.
 */
export interface ReadIndexGranted {
  readonly _tag: "ReadIndexGranted"
  readonly term: Term
  readonly id: number
  readonly index: Index
}

/**
 * The negative reply to a `ReadIndexRequest`: the sender is not the leader, or lost leadership
 * before a majority answered its heartbeat round.
 */
export interface ReadIndexRefused {
  readonly _tag: "ReadIndexRefused"
  readonly term: Term
  readonly id: number
}

/** A follower asks the leader for a read lease, or for its renewal (reads/ReadLease.ts). */
export interface ReadLeaseRequest {
  readonly _tag: "ReadLeaseRequest"
  readonly term: Term
  /** Identifies the sender's current process (`Config.process`). */
  readonly process: number
  /** When the request was made, in ticks of that process. */
  readonly askedAt: number
}

/** The leader's reply to a `ReadLeaseRequest`, whose fields it repeats. A refusal has no reply. */
export interface ReadLeaseGranted {
  readonly _tag: "ReadLeaseGranted"
  readonly term: Term
  readonly process: number
  readonly askedAt: number
  /** The leader's commit index. Later entries are not committed without the receiver. */
  readonly commit: Index
  /** Length of the lease, counted from `askedAt`. */
  readonly ticks: number
}

/** Asks the receiver to give its read lease back, because the leader or the voters are changing. */
export interface ReadLeaseRecalled {
  readonly _tag: "ReadLeaseRecalled"
  readonly term: Term
}

/** The sender uses no read lease that its process has asked for up to `askedAt`. */
export interface ReadLeaseReturned {
  readonly _tag: "ReadLeaseReturned"
  readonly term: Term
  readonly process: number
  readonly askedAt: number
}

/**
 * The sender may have lost the end of its log in a power cut, so its votes are conditional
 * (`VoteResponse`). It asks the leader which index its log must reach before it grants full votes
 * again (election/Rejoining.ts).
 */
export interface RejoinRequest {
  readonly _tag: "RejoinRequest"
  readonly term: Term
  /**
   * Identifies the sender's current process (`Config.process`). The reply repeats it, so that a
   * restarted node can ignore replies to its previous process.
   */
  readonly process: number
  /** The last entry of the sender's log. */
  readonly last: EntryId
}

/**
 * The leader's reply to a `RejoinRequest`: the leader's log ended at `last` when the request
 * arrived.
 */
export interface RejoinResponse {
  readonly _tag: "RejoinResponse"
  readonly term: Term
  readonly process: number
  readonly last: Index
}

/**
 * A part of InstallSnapshot (thesis 5.1). Like every message from a leader, it restarts the
 * receiver's election timer. The receiver stores the chunk and answers with `SnapshotProgress`.
 * A receiver that already holds everything that the snapshot covers answers with `AppendAccepted`.
 */
export interface SnapshotChunk extends OfRound {
  readonly _tag: "SnapshotChunk"
  readonly term: Term
  readonly snapshot: Snapshot
  /** Position of `bytes` in the snapshot. */
  readonly offset: number
  readonly bytes: Uint8Array
}

/**
 * A follower's reply to the snapshot chunk at `offset`: how much of the snapshot it has received.
 */
export interface SnapshotProgress {
  readonly _tag: "SnapshotProgress"
  readonly term: Term
  readonly round: number
  readonly id: EntryId
  readonly offset: number
  /**
   * Number of bytes received from the start, and so the offset of the next chunk to send. They need
   * not be durable yet.
   */
  readonly receivedBytes: number
}

/**
 * Tells the receiver to start an election at once, because the leader transfers leadership to it
 * (thesis 3.10). The receiver already holds the leader's whole log.
 */
export interface TimeoutNow {
  readonly _tag: "TimeoutNow"
  readonly term: Term
}

/**
 * Tells a node that it is no longer a member and will receive no more messages. The committed
 * configuration at `index`, which the node already holds, has removed it.
 */
export interface Dismissed {
  readonly _tag: "Dismissed"
  readonly term: Term
  readonly index: Index
}

/** Everything that nodes send each other. */
export type Message =
  | PreVoteRequest
  | PreVoteResponse
  | VoteRequest
  | VoteResponse
  | Append
  | AppendAccepted
  | AppendRejected
  | Heartbeat
  | HeartbeatResponse
  | ReadIndexRequest
  | ReadIndexGranted
  | ReadIndexRefused
  | ReadLeaseRequest
  | ReadLeaseGranted
  | ReadLeaseRecalled
  | ReadLeaseReturned
  | RejoinRequest
  | RejoinResponse
  | SnapshotChunk
  | SnapshotProgress
  | TimeoutNow
  | Dismissed
