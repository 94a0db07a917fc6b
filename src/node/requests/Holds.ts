/**
 * The writes that wait for a dry run (docs/adr/0057-dry-runs.md). Such a write is admitted and gets
 * its deadline when it arrives, like any other (Writes.ts), and keeps both if it enters the log.
 * The holds of one turn share one linearizable read, so that they cannot fill the queue of reads.
 */
import type { ReadOutcome } from "../Node.ts"
import type { Sender } from "./Sender.ts"

export interface Hold {
  readonly command: Uint8Array
  readonly sender: Sender | undefined
  /** Set by the node if it admits the write. */
  batch: Batch | undefined
}

type Answer = (outcome: ReadOutcome) => void

/** The holds that have arrived in one turn, and have not ended. */
interface Batch {
  /** In ticks, before the cut for a short timeout. */
  readonly deadlineAt: number
  readonly answers: Map<Hold, Answer>
}

export class Holds {
  #size = 0
  #bytes = 0
  /** The batches that are not empty, the oldest first. */
  readonly #batches = new Set<Batch>()
  #unasked: Batch | undefined

  get size(): number {
    return this.#size
  }

  get bytes(): number {
    return this.#bytes
  }

  add(hold: Hold, answer: Answer, deadlineAt: number): void {
    if (hold.batch !== undefined) throw new Error("a write was held twice")
    const batch = hold.batch = this.#unasked ??= { deadlineAt, answers: new Map() }
    if (batch.answers.set(hold, answer).size === 1) this.#batches.add(batch)
    this.#size++
    this.#bytes += hold.command.length
  }

  /** Frees the room of the hold, whose `answer` is not called again. A second call does nothing. */
  end(hold: Hold): void {
    const { batch, command } = hold
    if (batch?.answers.delete(hold) !== true) return
    if (batch.answers.size === 0) this.#batches.delete(batch)
    this.#size--
    this.#bytes -= command.length
  }

  /** Ends the batch of this turn. Returns the callback for its read, if it needs one. */
  takeUnasked(): Answer | undefined {
    const answers = this.#unasked?.answers
    this.#unasked = undefined
    if (answers === undefined || answers.size === 0) return undefined
    return (outcome) => answers.forEach((answer) => answer(outcome))
  }

  /** Refuses the holds that are late. Only those with a deadline up to `latestAt` can be. */
  expire(
    latestAt: number,
    isLate: (write: { deadlineAt: number; sender: Sender | undefined }) => boolean,
    refusal: () => ReadOutcome
  ): void {
    for (const { answers, deadlineAt } of this.#batches) {
      if (deadlineAt > latestAt) return
      for (const [hold, answer] of answers) {
        if (!isLate({ deadlineAt, sender: hold.sender })) continue
        this.end(hold)
        answer(refusal())
      }
    }
  }
}
