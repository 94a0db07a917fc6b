/**
 * The members of the cluster and the state of a node, as `raftcache/promise` shows them.
 */

/** A member of the cluster, and the address at which the other members reach it. */
export interface Member {
  readonly id: string
  readonly host: string
  readonly port: number
}

/** The members of the cluster. */
export interface Membership {
  /** Log index of the configuration. */
  readonly index: number
  /** Whether a change is in progress that needs majorities of both the old and the new voters. */
  readonly isJoint: boolean
  readonly members: ReadonlyArray<{
    readonly id: string
    readonly address: string
    readonly role: "Voter" | "Learner" | "Leaving"
    /** Number of entries that the member has not confirmed; undefined except on the leader. */
    readonly behind: number | undefined
  }>
}

/** Which members to add, and which to remove. */
export interface MembersChange {
  readonly add?: ReadonlyArray<Member> | undefined
  /** Ids of members. */
  readonly remove?: ReadonlyArray<string> | undefined
  /** Makes the change only if the current `Membership.index` has this value. */
  readonly expected?: number | undefined
}

/** The state of a node. */
export interface Status {
  readonly id: string
  readonly clusterId: string
  readonly role: "Follower" | "PreCandidate" | "Candidate" | "Leader"
  readonly term: number
  readonly leader: string | undefined
  readonly lastIndex: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** Index of the last entry in the latest snapshot; 0 if there is no snapshot. */
  readonly snapshotIndex: number
  readonly membership: Membership
  /** Ids of the members to which this node is connected, including its own id. */
  readonly connected: ReadonlyArray<string>
  /** The followers that hold a read lease. The leader knows all of them, a follower only itself. */
  readonly readLeaseHolders: ReadonlyArray<string>
  /**
   * The reads in the mode `local` since the node started, and how many of them needed no other
   * node.
   */
  readonly localReads: { readonly total: number; readonly fromMemory: number }
}
