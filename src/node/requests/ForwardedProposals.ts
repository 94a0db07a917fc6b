/**
 * Proposals that other nodes have forwarded to this one because they consider it the leader. They
 * wait here for the next batch. When proposals are refused, the sender is notified and decides when
 * to send them again.
 */
import * as MemoryShares from "../../base/MemoryShares.ts"
import type { NodeId } from "../../raft/Event.ts"

export interface ForwardedProposal {
  readonly from: NodeId
  readonly proposal: Uint8Array
  /** When it arrived, in ticks. */
  readonly at: number
}

export class ForwardedProposals {
  readonly bytesByNode = new Map<NodeId, number>()
  #waiting: Array<ForwardedProposal> = []
  #bytes = 0
  readonly #limitBytes: number

  /** Proposals beyond a total size of `limitBytes` are refused, but one message always fits. */
  constructor(limitBytes = MemoryShares.ample.queueBytes) {
    this.#limitBytes = limitBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  /** Adds proposals to those that wait. Returns false if they are refused. */
  add(from: NodeId, proposals: ReadonlyArray<Uint8Array>, at = 0): boolean {
    const bytes = proposals.reduce((sum, proposal) => sum + proposal.length, 0)
    if (!this.isEmpty && this.#bytes + bytes > this.#limitBytes) return false
    this.#count(from, bytes)
    for (const proposal of proposals) this.#waiting.push({ from, proposal, at })
    return true
  }

  /** Removes the oldest proposals, until their size reaches `limitBytes`. */
  take(limitBytes = Infinity): ReadonlyArray<ForwardedProposal> {
    let [count, bytes] = [0, 0]
    while (count < this.#waiting.length && bytes < limitBytes) {
      const { from, proposal } = this.#waiting[count++]!
      this.#count(from, -proposal.length)
      bytes += proposal.length
    }
    if (this.#bytes === 0) this.bytesByNode.clear()
    return this.#waiting.splice(0, count)
  }

  /**
   * Removes the urgent proposals that arrived by `untilAt`. A session cannot skip a number, so the
   * earlier proposals of their nodes are removed with them.
   */
  takeUrgent(
    untilAt: number,
    isUrgent: (waiting: ForwardedProposal) => boolean
  ): ReadonlyArray<ForwardedProposal> {
    const lastByNode = new Map<NodeId, number>()
    for (const [place, waiting] of this.#waiting.entries()) {
      if (waiting.at > untilAt) break
      if (isUrgent(waiting)) lastByNode.set(waiting.from, place)
    }
    if (lastByNode.size === 0) return []
    const { kept = [], taken = [] } = Object.groupBy(
      this.#waiting,
      ({ from }, place) => place <= (lastByNode.get(from) ?? -1) ? "taken" : "kept"
    )
    this.#waiting = kept
    for (const { from, proposal } of taken) this.#count(from, -proposal.length)
    return taken
  }

  #count(from: NodeId, bytes: number): void {
    this.#bytes += bytes
    this.bytesByNode.set(from, (this.bytesByNode.get(from) ?? 0) + bytes)
  }
}
