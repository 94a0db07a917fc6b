/**
 * The members as Redis clients see them, through commands of Redis Cluster, Sentinel and
 * replication: the leader is the master, all other members are replicas. Any node accepts reads and
 * writes of any key; a node other than the leader forwards writes to the leader.
 */
import { createHash } from "node:crypto"
import * as Endpoints from "../../live/Endpoints.ts"
import type { Status } from "../../node/Node.ts"
import type { NodeId } from "../../raft/Event.ts"
import type { Endpoint } from "../../service/Endpoints.ts"
import type { Client, Server } from "../commands/Command.ts"

export interface ClusterNode {
  readonly id: NodeId
  /** The member's address for Redis clients; undefined until the member has announced it. */
  readonly endpoint: Endpoint | undefined
  readonly peerPort: number
  readonly isSelf: boolean
  readonly isLeader: boolean
  /** Whether this node is connected to the member, or is the member itself. */
  readonly isUp: boolean
}

/** A member whose address for Redis clients is known. */
export interface ReachableNode extends ClusterNode {
  readonly endpoint: Endpoint
}

export const isReachable = (node: ClusterNode): node is ReachableNode =>
  node.isUp && node.endpoint !== undefined

/**
 * The id of a node in Redis's format, 40 hexadecimal digits. All members compute the same id for a
 * node.
 */
export const nameOf = ({ clusterId }: Pick<Status, "clusterId">, id: NodeId): string =>
  createHash("sha1").update(`${clusterId}/${id}`).digest("hex")

const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(":") + 1))

const hostOf = (address: string): string =>
  address.slice(0, address.lastIndexOf(":")).replace(/^\[(.*)\]$/, "$1").replace(/^::ffff:/, "")

/**
 * Returns the address at which clients reach a member. If the member listens on all interfaces, the
 * host is taken from `address`, at which the other members reach it.
 */
const locate = (endpoint: Endpoint, address: string): Endpoint =>
  Endpoints.isWildcard(endpoint.host) ? { ...endpoint, host: hostOf(address) } : endpoint

/**
 * The client that asks for the members, if any. If this node listens on all interfaces, the client
 * is given the address that it has connected to (see `self`).
 */
type Requester = Pick<Client, "localAddress"> | undefined

/** This node. If it listens on all interfaces, its host is the one that the client connected to. */
export const self = (server: Server, requester: Requester): ReachableNode => {
  const { id, leader, membership } = server.status()
  const address = membership.members.find((member) => member.id === id)?.address ?? ""
  return {
    id,
    endpoint: locate(server.endpoint(), requester?.localAddress() ?? address),
    peerPort: portOf(address),
    isSelf: true,
    isLeader: leader === id,
    isUp: true
  }
}

/** All members, in the order of the configuration. */
export const all = (server: Server, requester?: Requester): ReadonlyArray<ClusterNode> => {
  const { id: ownId, leader, membership } = server.status()
  return membership.members.map(({ address, id }) => {
    if (id === ownId) return self(server, requester)
    const endpoint = server.endpoints.of(id)
    return {
      id,
      endpoint: endpoint === undefined ? undefined : locate(endpoint, address),
      peerPort: portOf(address),
      isSelf: false,
      isLeader: leader === id,
      isUp: server.endpoints.isConnected(id)
    }
  })
}

/**
 * The leader, if clients of this node can use it. Undefined while there is no leader, while this
 * node does not know where the leader serves clients, or while it is not connected to the leader.
 */
export const leader = (server: Server, requester?: Requester): ReachableNode | undefined =>
  all(server, requester).filter(isReachable).find((node) => node.isLeader)

const votersOf = (server: Server): ReadonlyArray<NodeId> =>
  server.status().membership.members.flatMap(({ id, role }) => role === "Learner" ? [] : [id])

export const quorum = (server: Server): number => Math.floor(votersOf(server).length / 2) + 1

/** The number of voters that are up. */
export const usableVoters = (server: Server): number => {
  const voters = votersOf(server)
  return all(server).filter(({ id, isUp }) => isUp && voters.includes(id)).length
}
