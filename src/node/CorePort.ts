/**
 * The interface through which the parts of a node's loop (Loop.ts) reach the Raft core and the
 * peers.
 */
import type { Event, NodeId, Ref } from "../raft/Event.ts"
import type { OperatorMessage } from "../wire/PeerMessage.ts"

export interface CorePort {
  /** Passes an event to the Raft core and carries out the resulting actions. */
  readonly step: (event: Event) => void
  readonly send: (to: NodeId, message: OperatorMessage) => void
  /** Returns a new id for a request to the Raft core. */
  readonly newRef: () => Ref
}
