/**
 * The history of a simulated run: the calls as the clients saw them, and the commands that the
 * nodes applied. HistoryChecker.ts compares the two. Times such as `calledAt` are sequence numbers
 * of simulator events, not clock times, so that no two calls have the same time by accident.
 */
import type { Committed, Request } from "../Application.ts"

export interface Call {
  readonly id: number
  readonly client: number
  readonly request: Request
  readonly calledAt: number
  /** Whether this is a stale read, which may return an earlier state of its node. */
  readonly isStale?: boolean
  /**
   * - `open`: not answered yet.
   * - `done`: answered.
   * - `refused`: the cluster reported that the request had no effect.
   * - `unknown`: the request may have had an effect, and no answer will follow. The cluster
   *   reported an unknown outcome, the node died, or the client gave up.
   */
  outcome: "open" | "done" | "refused" | "unknown"
  /**
   * When the call returned. Undefined while the call is open, and always if its outcome is unknown.
   */
  returnedAt: number | undefined
  /** The answer. Defined only if the call is done. */
  answer: Uint8Array | undefined
  /**
   * For a write, its log index. For a read, the index up to which the node that served it had
   * applied the log; for a direct read under a lease, that of the last committed command. Defined
   * only if the call is done.
   */
  index: number | undefined
  /**
   * When the call was made, by the slowest wall clock of the nodes, in milliseconds since 1970.
   * Defined only if the call is done.
   */
  calledAtMillis?: number
  /** For a stale read: the time by which its node has hidden expired keys. */
  hiddenAtMillis?: number | undefined
}

/** A command, and its result on the first node that applied it. */
export interface Applied {
  readonly index: number
  /**
   * The feature level of the cluster at this index (raft/FeatureLevel.ts). Default
   * `FeatureLevel.FIRST`.
   */
  readonly featureLevel?: number
  readonly command: Uint8Array
  readonly answer: Uint8Array
  readonly events?: string | undefined
}

export interface History {
  /** Sorted by `calledAt`. */
  readonly calls: ReadonlyArray<Call>
  /** Sorted by `index`. Indexes without a command are omitted. */
  readonly applied: ReadonlyArray<Applied>
  /** The same, and the commands that no node has applied yet. Default `applied`. */
  readonly committed?: ReadonlyArray<Committed>
}
