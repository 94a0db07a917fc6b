/**
 * Proposals that other nodes have forwarded to this one because they consider it the leader. They
 * wait here for the next batch. When proposals are refused, the sender is notified and decides when
 * to send them again.
 */
import * as MemoryShares from "../../base/MemoryShares.js"
import type { NodeId } from "../../raft/Event.js"

export interface ForwardedProposal {
  readonly from: NodeId
  readonly proposal: Uint8Array
}

export class ForwardedProposals {
  #waiting: Array<ForwardedProposal> = []
  #bytes = 0
  readonly #limitBytes: number

  /** Proposals beyond a total size of `limitBytes` are refused, but one message always fits. */
  constructor(limitBytes = MemoryShares.ample.queueBytes) {
    this.#limitBytes = limitBytes
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  /** Adds proposals to those that wait. Returns false if they are refused. */
  add(from: NodeId, proposals: ReadonlyArray<Uint8Array>): boolean {
    const bytes = proposals.reduce((sum, proposal) => sum + proposal.length, 0)
    if (!this.isEmpty && this.#bytes + bytes > this.#limitBytes) return false
    this.#bytes += bytes
    for (const proposal of proposals) this.#waiting.push({ from, proposal })
    return true
  }

  takeAll(): ReadonlyArray<ForwardedProposal> {
    const all = this.#waiting
    this.#waiting = []
    this.#bytes = 0
    return all
  }
}
