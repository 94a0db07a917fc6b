/**
 * The clock by which reads and writes time out. It stands still while they wait only for a long
 * entry, so that they get their real replies. But an entry on trial ends only by its verdict, which
 * a node never finds if it is cut off or has no room for entries, even if it hears the leader's
 * heartbeats. So the node must prove again and again that it has searched all that the leader has
 * committed: by a read index (thesis 6.4).
 */
import * as DiskStall from "../../raft/election/DiskStall.ts"
import type { Ref } from "../../raft/Event.ts"
import type { State } from "../../raft/State.ts"
import type { ApplySteps } from "../ApplySteps.ts"
import type { CorePort } from "../CorePort.ts"
import type { Sender } from "./Sender.ts"

/**
 * Number of new proofs that the node asks for in one request timeout, which is how long a proof
 * lasts.
 */
const PROBES_PER_TIMEOUT = 4

/**
 * Number of times in a request timeout that the deadlines and retries of waiting requests are
 * checked.
 */
const CHECKS_PER_TIMEOUT = 20

type Applying = Pick<ApplySteps, "isBusy" | "needsVerdict" | "searched">

export class Deadlines {
  readonly #applying: Applying
  readonly #timeoutTicks: number
  readonly #shortTicks: number
  #suspendedTicks = 0
  /**
   * Time that the core has not counted. Without it, a busy node would be slow to notice overload.
   */
  #lagTicks = 0
  /** The latest probes. An answer that was long on its way proves nothing about the time since. */
  #probes: ReadonlyArray<{ readonly ref: Ref; readonly at: number }> = []
  #provenAt = 0
  #probedAt = 0

  constructor(applying: Applying, timeoutTicks: number, shortTicks = timeoutTicks) {
    this.#applying = applying
    this.#timeoutTicks = timeoutTicks
    this.#shortTicks = shortTicks
  }

  /** The longest time for which a node with waiting requests may sleep. */
  get checkTicks(): number {
    return Math.ceil(this.#shortTicks / CHECKS_PER_TIMEOUT)
  }

  now({ now }: State): number {
    return now + this.#lagTicks - this.#suspendedTicks
  }

  /** The deadline of a read or a write that arrives now. */
  next(state: State, sender?: Sender): number {
    return this.now(state) + (sender?.hasShortTimeout ? this.#shortTicks : this.#timeoutTicks)
  }

  isSuspended(state: State): boolean {
    const { isBusy, needsVerdict } = this.#applying
    // A follower that applies ahead of its disk gets its replies without that disk.
    const needsDisk = state.role === "Leader" || state.config.limits.aheadBytes === 0
    return isBusy && state.leader !== undefined &&
      (!needsDisk || state.now < DiskStall.leaderStalledAt(state)) &&
      (!needsVerdict || state.now < this.#provenAt + this.#timeoutTicks)
  }

  /** Called before the core's clock advances by `ticks`. */
  advance(state: State, ticks: number, core: CorePort, lagTicks = 0): void {
    if (this.#applying.needsVerdict) this.#probe(state, core)
    else this.#provenAt = this.#probedAt = state.now + ticks
    if (this.isSuspended(state)) this.#suspendedTicks += ticks
    else this.#lagTicks += lagTicks
  }

  #probe({ confirmedReads, now }: State, core: CorePort): void {
    const proof = confirmedReads.findLast(({ index }) => index <= this.#applying.searched)?.ref
    const answered = this.#probes.findLast(({ ref }) => proof !== undefined && ref <= proof)
    this.#provenAt = Math.max(this.#provenAt, answered?.at ?? 0)
    if (now < this.#probedAt + this.#timeoutTicks / PROBES_PER_TIMEOUT) return
    this.#probedAt = now
    const ref = core.newRef()
    this.#probes = [...this.#probes, { ref, at: now }].slice(-PROBES_PER_TIMEOUT)
    core.step({ _tag: "Read", ref, mode: "linearizable" })
  }
}
