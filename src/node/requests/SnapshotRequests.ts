/**
 * Tracks the requests for a snapshot that were made on this node, from the call to the reply. The
 * Raft core takes one snapshot for all waiting requests.
 */
import type { Outcome } from "../../raft/Action.ts"
import type { Ref } from "../../raft/Event.ts"
import type { SnapshotOutcome } from "../Node.ts"

export type Answer = (outcome: SnapshotOutcome) => void

export class SnapshotRequests {
  readonly #waiting = new Map<Ref, Answer>()

  add(ref: Ref, answer: Answer): void {
    this.#waiting.set(ref, answer)
  }

  /**
   * Handles the Raft core's answer to the request `ref`. Returns false if that request is not for a
   * snapshot.
   */
  decided(ref: Ref, outcome: Outcome): boolean {
    if (outcome._tag !== "SnapshotDurable" && outcome._tag !== "SnapshotFailed") return false
    this.#waiting.get(ref)?.(
      outcome._tag === "SnapshotDurable"
        ? { _tag: "SnapshotTaken", index: outcome.index }
        : { _tag: "SnapshotNotTaken" }
    )
    this.#waiting.delete(ref)
    return true
  }

  /** Refuses all waiting requests, because the node stops. */
  close(): void {
    for (const answer of this.#waiting.values()) answer({ _tag: "Refused", reason: "Stopping" })
    this.#waiting.clear()
  }
}
