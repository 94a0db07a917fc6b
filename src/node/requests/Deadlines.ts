/**
 * The clock by which reads and writes time out. It stands still while they wait only for a long
 * entry, so that they get their real replies. But an entry on trial ends only by its verdict, which
 * a node never finds if it is cut off or its disk hangs, even if it hears the leader's heartbeats.
 * So the node must prove again and again that it has searched all that the leader has committed: by
 * a read index (thesis 6.4).
 */
import * as Durability from "../../raft/Durability.js"
import type { Ref } from "../../raft/Event.js"
import type { State } from "../../raft/State.js"
import type { ApplySteps } from "../ApplySteps.js"
import type { CorePort } from "../CorePort.js"

/** A proof lasts for one request timeout, in which the node asks for so many new ones. */
const PROBES_PER_TIMEOUT = 4

/** While requests wait, their deadlines and retries are checked so often in a request timeout. */
const CHECKS_PER_TIMEOUT = 20

type Applying = Pick<ApplySteps, "isBusy" | "needsVerdict" | "searched">

export class Deadlines {
  readonly #applying: Applying
  readonly #timeoutTicks: number
  #suspendedTicks = 0
  /** The latest read whose index this node has searched, and when that was found. */
  #proof: Ref | undefined
  #provenAt = 0
  #probedAt = 0

  constructor(applying: Applying, timeoutTicks: number) {
    this.#applying = applying
    this.#timeoutTicks = timeoutTicks
  }

  /** The longest time for which a node with waiting requests may sleep. */
  get checkTicks(): number {
    return Math.ceil(this.#timeoutTicks / CHECKS_PER_TIMEOUT)
  }

  now({ now }: State): number {
    return now - this.#suspendedTicks
  }

  /** The deadline of a read or a write that arrives now. */
  next(state: State): number {
    return this.now(state) + this.#timeoutTicks
  }

  isSuspended(state: State): boolean {
    const { isBusy, needsVerdict } = this.#applying
    return isBusy && state.leader !== undefined && state.now < Durability.leaderStalledAt(state) &&
      (!needsVerdict || state.now < this.#provenAt + this.#timeoutTicks)
  }

  /** Called before the core's clock advances by `ticks`. */
  advance(state: State, ticks: number, core: CorePort): void {
    if (this.#applying.needsVerdict) this.#probe(state, core)
    else this.#provenAt = this.#probedAt = state.now + ticks
    if (this.isSuspended(state)) this.#suspendedTicks += ticks
  }

  #probe({ confirmedReads, now }: State, core: CorePort): void {
    const proof = confirmedReads.findLast(({ index }) => index <= this.#applying.searched)?.ref
    if (proof !== undefined && proof !== this.#proof) this.#provenAt = now
    this.#proof = proof
    if (now < this.#probedAt + this.#timeoutTicks / PROBES_PER_TIMEOUT) return
    this.#probedAt = now
    core.step({ _tag: "Read", ref: core.newRef(), mode: "linearizable" })
  }
}
