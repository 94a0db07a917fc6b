/**
 * Decides where the Redis clients of this node belong. The closing of connections
 * (server/Leaderless.ts), the master's address in SENTINEL and the nodes in CLUSTER all follow from
 * this decision (docs/adr/0054-leaderless-nodes.md).
 */
import * as Configurations from "../../raft/Configuration.ts"
import * as Quorum from "../../raft/election/Quorum.ts"
import type { NodeId } from "../../raft/Event.ts"
import type { State } from "../../raft/State.ts"
import type { Endpoints } from "../../service/Endpoints.ts"

export type Routing =
  /** This node serves, or will as soon as any node does. */
  | { readonly _tag: "Here" }
  /** It has no leader, and no connections to a majority. Its clients stay, for now. */
  | { readonly _tag: "CutOff" }
  /** It has not served for long, and `member` may serve. */
  | { readonly _tag: "Elsewhere"; readonly lack: Lack; readonly member: NodeId }

/** What keeps a node from serving. */
export type Lack = "Leader" | "Disk"

export interface Raft
  extends Pick<State, "config" | "configuration" | "leader" | "log" | "writes">
{
  /** Up to this index, committed entries do not wait for the disk of this node. */
  readonly unhindered: number
  /** The highest index that this node knows to be committed, even if it lacks that entry. */
  readonly commit: number
}

type Peers = Pick<Endpoints["Service"], "isConnected" | "isHeard" | "isRefusing">

const othersOf = ({ config, configuration }: Raft): ReadonlyArray<NodeId> =>
  Configurations.voters(configuration).filter((id) => id !== config.id)

/** Whether the others may be working without this node, or it cannot apply what they commit. */
export const mayBeLeftOut = (raft: Raft, peers: Peers): boolean => {
  const { commit, config, configuration, leader, log, unhindered, writes } = raft
  if (leader === undefined) {
    return Quorum.isMajority(configuration, othersOf(raft).filter((id) => !peers.isRefusing(id)))
  }
  const isInstallingSnapshot = unhindered < log.base.index
  return leader !== config.id && commit > unhindered && writes.length > 0 && !isInstallingSnapshot
}

/** One of these members serves, if any does. A peer that is heard would say that it leads. */
const candidates = (raft: Raft, peers: Peers): ReadonlyArray<NodeId> => {
  if (raft.leader !== undefined) return [raft.leader]
  const others = othersOf(raft)
  const silent = others.filter((id) => !peers.isHeard(id) && !peers.isRefusing(id))
  // No more than needed, because some clients repeat their writes when the master changes.
  return silent.slice(0, Math.max(1, silent.length - Quorum.majority(others.length + 1) + 1))
}

/**
 * `turn` is undefined until `mayBeLeftOut` has held for the delay. Then it selects one of the
 * candidates, which take turns because one may be dead.
 */
export const of = (raft: Raft, peers: Peers, turn: number | undefined): Routing => {
  const members = turn !== undefined && mayBeLeftOut(raft, peers) ? candidates(raft, peers) : []
  const lack = raft.leader === undefined ? "Leader" : "Disk"
  if (members.length > 0) {
    return { _tag: "Elsewhere", lack, member: members[turn! % members.length]! }
  }
  if (raft.leader !== undefined) return { _tag: "Here" }
  const connected = [raft.config.id, ...othersOf(raft).filter((id) => peers.isConnected(id))]
  return { _tag: Quorum.isMajority(raft.configuration, connected) ? "Here" : "CutOff" }
}

/** Undefined unless the clients belong elsewhere. */
export const lackOf = (routing: Routing): Lack | undefined =>
  routing._tag === "Elsewhere" ? routing.lack : undefined
