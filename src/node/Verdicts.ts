/**
 * Finds the verdict of a trial (service/StateMachine.ts) by looking ahead in the log. The entries
 * between the trial and its verdict wait, so each of them is read once, for all of their trials.
 */
import type { Entry } from "../raft/Entry.ts"
import type { Index } from "../raft/EntryId.ts"
import type { Log } from "../raft/Log.ts"
import type { Trial, Trials } from "../service/StateMachine.ts"
import * as Proposal from "../wire/Proposal.ts"

interface Found {
  readonly index: Index
  readonly verdict: Uint8Array
}

export class Verdicts {
  /** The index of the last verdict that has decided a trial. */
  lastUsed: Index = 0
  readonly #trials: Trials | undefined
  /** The verdicts after the latest trial, up to the index `#searched`. */
  #found: Array<Found> = []
  #searched: Index = 0

  constructor(trials: Trials | undefined) {
    this.#trials = trials
  }

  get searched(): Index {
    return this.#searched
  }

  /** The current trial, unless it is decided. */
  get open(): Trial | undefined {
    const trial = this.#trials?.current()
    return trial?.isDecided === false ? trial : undefined
  }

  /**
   * Decides the trial if its verdict is at most at `committed`. If `entryAt` lacks an entry,
   * returns its index, at which the next search continues.
   */
  search(
    trial: Trial,
    entryAt: (index: Index) => Entry | undefined,
    committed: Index
  ): Index | undefined {
    this.#found = this.#found.filter(({ index }) => index > trial.index)
    this.#searched = Math.max(this.#searched, trial.index)
    let found = this.#found.find(({ verdict }) => trial.isDecidedBy(verdict))
    while (found === undefined && this.#searched < committed) {
      const entry = entryAt(this.#searched + 1)
      if (entry === undefined) return this.#searched + 1
      const index = ++this.#searched
      const verdict = this.#verdictIn(entry)
      if (verdict === undefined) continue
      // A copy, because the entry may share its memory with many others.
      this.#found.push({ index, verdict: new Uint8Array(verdict) })
      if (trial.isDecidedBy(verdict)) found = { index, verdict }
    }
    if (found === undefined) return undefined
    trial.decide(found.verdict, found.index)
    this.lastUsed = Math.max(this.lastUsed, found.index)
    return undefined
  }

  /**
   * The verdict that the leader must propose after `search`, unless the rest of its log has one. So
   * a verdict is proposed again if it was refused, or if a former leader has not replicated it.
   */
  toPropose(trial: Trial, log: Log): Uint8Array | undefined {
    if (this.#searched < log.unloaded) return undefined
    const proposal = trial.propose()
    for (let index = log.last; proposal !== undefined && index > this.#searched; index--) {
      const verdict = this.#verdictIn(log.at(index)!)
      if (verdict !== undefined && trial.isDecidedBy(verdict)) return undefined
    }
    return proposal
  }

  #verdictIn(entry: Entry): Uint8Array | undefined {
    const command = Proposal.commandIn(entry)
    return command !== undefined && this.#trials!.isVerdict(command) ? command : undefined
  }
}
