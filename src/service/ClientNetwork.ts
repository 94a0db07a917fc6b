/**
 * The interface through which a process that is not a member (`connect`) reaches the nodes. A link
 * is like a TCP connection: in each direction it delivers messages unaltered, in their order and
 * without gaps, until it closes. It may fall silent at any time. connect/Protocol.ts says what
 * the messages mean.
 */
import { Context } from "effect"

/** Why a link has closed. `message` says what happened, why and what to do. */
export interface LinkFailure {
  /**
   * `NoAnswer`: the node is down, stops or cannot be reached. `Refused`: trying again will not help
   * until somebody acts, because the password or a certificate is wrong, or the server is not
   * raftcache of a version that serves such clients.
   */
  readonly reason: "NoAnswer" | "Refused"
  readonly message: string
}

/** Never called from within `open`, `send` or `close`, nor after `close`. They must not throw. */
export interface LinkHandlers {
  /** The receiver may keep the message, which may share its memory with others. */
  readonly received: (message: Uint8Array) => void
  /** A part of a long message has arrived, at this end or at the other. */
  readonly progressed: () => void
  /** The last call. Any message that was sent may or may not have arrived. */
  readonly closed: (failure: LinkFailure) => void
}

export interface Link {
  /**
   * Queues the message and returns at once, also while the link is still being opened. Messages of
   * one tick travel together. With `isDue`, they leave now. The message must not be modified
   * afterwards.
   */
  readonly send: (message: Uint8Array, isDue?: boolean) => void
  /** Drops what is queued, and closes the link. */
  readonly close: () => void
}

export class ClientNetwork extends Context.Service<ClientNetwork, {
  /** The addresses that the application has given; at least one. */
  readonly addresses: ReadonlyArray<string>
  /**
   * Opens a link to one of `addresses`, or to an address that a node has named. It has no time
   * limit: the caller closes a link that stays silent.
   */
  readonly open: (address: string, handlers: LinkHandlers) => Link
}>()("raftcache/ClientNetwork") {}
