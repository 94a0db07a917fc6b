/**
 * Finds the verdict of a trial (service/StateMachine.ts) by looking ahead in the log. The entries
 * between the trial and its verdict wait, so each of them is read once, for all of their trials.
 */
import type { Index } from "../raft/EntryId.js"
import type { Log } from "../raft/Log.js"
import type { Trial, Trials } from "../service/StateMachine.js"
import * as Proposal from "../wire/Proposal.js"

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

  /** The current trial, unless it is decided. */
  get open(): Trial | undefined {
    const trial = this.#trials?.current()
    return trial?.isDecided === false ? trial : undefined
  }

  /** Decides the trial if its verdict is at most at `committed`. `log` must contain the trial. */
  search(trial: Trial, log: Log, committed: Index): void {
    this.#found = this.#found.filter(({ index }) => index > trial.index)
    this.#searched = Math.max(this.#searched, trial.index)
    let found = this.#found.find(({ verdict }) => trial.isDecidedBy(verdict))
    while (found === undefined && this.#searched < committed) {
      const index = ++this.#searched
      const verdict = this.#at(log, index)
      if (verdict === undefined) continue
      this.#found.push({ index, verdict })
      if (trial.isDecidedBy(verdict)) found = { index, verdict }
    }
    if (found === undefined) return
    trial.decide(found.verdict, found.index)
    this.lastUsed = Math.max(this.lastUsed, found.index)
  }

  /**
   * The verdict that the leader must propose after `search`, unless the rest of its log has one. So
   * a verdict is proposed again if it was refused, or if a former leader has not replicated it.
   */
  toPropose(trial: Trial, log: Log): Uint8Array | undefined {
    const proposal = trial.propose()
    for (let index = log.last; proposal !== undefined && index > this.#searched; index--) {
      const verdict = this.#at(log, index)
      if (verdict !== undefined && trial.isDecidedBy(verdict)) return undefined
    }
    return proposal
  }

  #at(log: Log, index: Index): Uint8Array | undefined {
    const entry = log.at(index)
    const command = entry?.kind === "Command" ? Proposal.decode(entry.bytes)?.command : undefined
    return command !== undefined && this.#trials!.isVerdict(command) ? command : undefined
  }
}
