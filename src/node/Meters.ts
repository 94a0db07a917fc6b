/**
 * What a node has counted and timed since its start, for its operators (live/metrics). Nothing
 * that the node does depends on these numbers.
 */
import type { Clock } from "effect"
import { Histogram } from "../base/Histogram.ts"
import type { WorkerResult } from "./SnapshotWorker.ts"
import * as Ticker from "./Ticker.ts"

export class Meters {
  /** How often this node has learned of a leader of a new term, itself included. */
  leaderChanges = 0
  unknownWrites = 0
  /** The writes that this node, or a client of `connect` at this node, has refused for overload. */
  overloadRefusals = 0
  snapshotsTaken = 0
  snapshotsReceived = 0
  snapshotsFailed = 0
  damagedFiles = 0
  /** Set by live/Alarms.ts. */
  wasFullLately = false
  /** From the arrival of a write until this node has applied it. */
  readonly commits = new Histogram()
  /** By how much the node's timer rang late. */
  readonly timerDelays = new Histogram()
  /** How long the disk took to sync the log. */
  readonly syncs: Histogram
  #leaderTerm = 0
  #isTiming = false

  constructor(syncs = new Histogram()) {
    this.syncs = syncs
  }

  sawLeader(term: number): void {
    if (term > this.#leaderTerm) this.leaderChanges++
    this.#leaderTerm = term
  }

  countSnapshot({ _tag }: WorkerResult): void {
    if (_tag === "SnapshotTaken") this.snapshotsTaken++
    else if (_tag === "SnapshotReceived") this.snapshotsReceived++
    else if (_tag === "SnapshotNotTaken" || _tag === "SnapshotNotReceived") this.snapshotsFailed++
  }

  /**
   * Returns the callback to use for a write that arrives now. Only one write at a time is timed,
   * so the others of its batch cost nothing.
   */
  timed<Outcome extends { readonly _tag: string }>(
    answer: (outcome: Outcome) => void,
    clock: Clock.Clock
  ): (outcome: Outcome) => void {
    if (this.#isTiming) return answer
    this.#isTiming = true
    const elapsedMicros = Ticker.stopwatch(clock)
    return (outcome) => {
      this.#isTiming = false
      if (outcome._tag === "Done") this.commits.add(elapsedMicros())
      answer(outcome)
    }
  }
}
