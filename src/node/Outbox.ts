/**
 * Collects the messages that a node produces for one batch of inputs (Loop.ts), and then sends each
 * peer a single payload, unless they are long.
 */
import type { Pieces } from "../base/bytes/Pieces.ts"
import type { NodeId } from "../raft/Event.ts"
import type { Network } from "../service/Network.ts"
import * as PeerMessage from "../wire/PeerMessage.ts"

export class Outbox {
  readonly #network: Network["Service"]
  #messages = new Map<NodeId, Array<PeerMessage.PeerMessage>>()

  constructor(network: Network["Service"]) {
    this.#network = network
  }

  add(to: NodeId, message: PeerMessage.PeerMessage): void {
    const messages = this.#messages.get(to)
    if (messages === undefined) this.#messages.set(to, [message])
    else messages.push(message)
  }

  flush(): void {
    if (this.#messages.size === 0) return
    let last: ReadonlyArray<PeerMessage.PeerMessage> = []
    let payloads: ReadonlyArray<Pieces> = []
    for (const [to, messages] of this.#messages) {
      // Encode again only if the messages differ from those for the previous peer. Most are the
      // same for all followers.
      if (!areSame(messages, last)) payloads = PeerMessage.payloadsOf(messages)
      last = messages
      for (const payload of payloads) this.#network.send(to, payload)
    }
    this.#messages = new Map()
  }
}

const areSame = (
  some: ReadonlyArray<PeerMessage.PeerMessage>,
  others: ReadonlyArray<PeerMessage.PeerMessage>
): boolean => some.length === others.length && some.every((message, at) => message === others[at])
