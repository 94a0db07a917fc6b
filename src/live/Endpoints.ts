/**
 * Stores where each member serves Redis clients. The log only has the addresses at which nodes
 * reach each other, so each node sends its client address to its peers (wire/Note.ts). Any member
 * can then tell a client about all members.
 */
import { Context, Either, Layer } from "effect"
import * as Members from "../node/Members.js"
import type { NodeId } from "../raft/Event.js"
import { ClusterSubscriptions } from "./ClusterSubscriptions.js"

export interface Endpoint {
  readonly host: string
  readonly port: number
}

/**
 * The addresses at which the other nodes serve Redis clients. The Redis server of this node
 * (redis/server/Server.ts) reports them to its clients.
 *
 * ```ts
 * const endpoints = yield* RaftCache.Endpoints
 * const isReachable = endpoints.isConnected("n2")
 * ```
 */
export class Endpoints extends Context.Tag("raftcache/Endpoints")<Endpoints, {
  /** Sends this node's client address to every peer, now and on each new connection. */
  readonly announce: (endpoint: Endpoint) => void
  /** The client address that `peer` sent last. It is kept when the peer disconnects. */
  readonly of: (peer: NodeId) => Endpoint | undefined
  /** Whether this node has an open connection to `peer`. */
  readonly isConnected: (peer: NodeId) => boolean
  /** The subscription counts that peers exchange. */
  readonly subscriptions: ClusterSubscriptions
}>() {}

export const layerAlone: Layer.Layer<Endpoints> = Layer.sync(Endpoints, () => ({
  announce: () => {},
  of: () => undefined,
  isConnected: () => false,
  subscriptions: new ClusterSubscriptions()
}))

/**
 * A host name or an IP address. Spaces and line breaks must not occur, because clients receive the
 * host within a line of text. 253 is the maximum length of a host name.
 */
const HOST = /^[A-Za-z0-9._:-]{1,253}$/

/** Parses the address that a peer has sent. Undefined if it is not valid. */
export const parse = (text: string): Endpoint | undefined => {
  const address = Either.getOrUndefined(Members.parseAddress(text))
  return address !== undefined && HOST.test(address.host) ? address : undefined
}

/** Whether `host` is a wildcard address, to which clients cannot connect. */
export const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::"
