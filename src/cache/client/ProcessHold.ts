/**
 * Keeps the process of a client alive, which its timers and sockets do not. It does so until the
 * client is closed, or after `unref` only while the client has work.
 */
import type { Cancel } from "../../access/Access.ts"
import type { Requests } from "../requests/Requests.ts"

/** How often a client that may let its process end looks whether it still has work. */
const CHECK_MILLIS = 50

export interface Work extends Pick<Requests, "leases" | "loading" | "scheduler" | "timeoutMillis"> {
  /** The number of the client's requests, subscriptions and streams. */
  readonly pending: () => number
}

export class ProcessHold {
  readonly #hold: () => Cancel
  #release: Cancel | undefined
  #work: Work | undefined
  /** For how long there have been unsent invalidations. */
  #unsentMillis = 0

  constructor(hold: () => Cancel) {
    this.#hold = hold
    this.#release = hold()
  }

  unref(work: Work): void {
    if (this.#work === undefined) work.scheduler.alarms.after(CHECK_MILLIS, this.#check)
    this.#work = work
  }

  /** The client has new work. */
  readonly renew = (): void => {
    if (this.#release !== undefined) return
    this.#release = this.#hold()
    this.#work!.scheduler.alarms.after(CHECK_MILLIS, this.#check)
  }

  /** The client is closed. */
  end(): void {
    this.#release?.()
    this.#release = () => {}
  }

  readonly #check = (): void => {
    const { leases, loading: { isIdle, unsent }, pending, scheduler, timeoutMillis } = this.#work!
    const isBusy = pending() > Number(unsent.isSending) || leases.isInUse || !isIdle()
    this.#unsentMillis = unsent.hasUnreported ? this.#unsentMillis + CHECK_MILLIS : 0
    if (!isBusy && this.#unsentMillis >= timeoutMillis) unsent.report()
    if (isBusy || unsent.hasUnreported) {
      return void scheduler.alarms.after(CHECK_MILLIS, this.#check)
    }
    this.#release!()
    this.#release = undefined
    this.#unsentMillis = 0
  }
}
