/**
 * Lets the calls of a client finish before it closes, because a call may need several requests.
 * Meanwhile, only the loaders and computations of those calls may begin new calls.
 */
import { Exit } from "effect"
import * as CacheError from "../cache/CacheError.js"
import type { Requests } from "../cache/Requests.js"
import { CLOSED } from "../connect/client/Session.js"
import * as AsyncContext from "../live/AsyncContext.js"
import * as Loads from "./Loads.js"
import { RaftCacheError } from "./RaftCacheError.js"

/** A `loading` call may wait for a function of the application, which may wait for `close`. */
export type Kind = "plain" | "loading"

export class PendingCalls {
  readonly #requests: Requests
  readonly #counts: Record<Kind, number> = { plain: 0, loading: 0 }
  readonly #computing = new AsyncContext.Variable<true>()
  #awaitsLoads = true
  #closed: Promise<void> | undefined
  /** Is set while `close` waits. */
  #stopWaiting: (() => void) | undefined

  constructor(requests: Requests) {
    this.#requests = requests
  }

  /** Throws if a new call is refused. */
  check(): void {
    if (this.#stopWaiting === undefined || this.#isInLoad()) return
    const error = CacheError.unavailable(CLOSED)
    throw new RaftCacheError(error._tag, error.message, error)
  }

  /** Unless it throws like `check`, `end` must follow. */
  begin(kind: Kind): void {
    this.check()
    this.#counts[kind]++
  }

  end(kind: Kind): void {
    this.#counts[kind]--
    if (this.#isDrained()) this.#stopWaiting?.()
  }

  async count<A>(kind: Kind, call: () => Promise<A>): Promise<A> {
    this.begin(kind)
    try {
      return await call()
    } finally {
      this.end(kind)
    }
  }

  /** Runs the computation of a `getOrSet`. */
  compute<A>(work: () => Promise<A>): Promise<A> {
    return this.#requests.local === undefined ? this.#computing.within(true, work) : work()
  }

  /**
   * Calls `closeNow` when the calls have ended, or after `requestTimeout`. A node does not wait.
   */
  close(closeNow: () => Promise<void>): Promise<void> {
    const { alarms, intake, local, timeoutMillis } = this.#requests
    if (this.#isInLoad()) this.#awaitsLoads = false
    if (local !== undefined || this.#isDrained()) {
      this.#stopWaiting?.()
      return this.#closed ??= closeNow()
    }
    return this.#closed ??= new Promise((resolve) => {
      this.#stopWaiting = () => {
        this.#stopWaiting = undefined
        cancelAlarm()
        resolve(closeNow())
      }
      const cancelAlarm = alarms.after(timeoutMillis, this.#stopWaiting)
      intake.finish(Exit.void)
    })
  }

  #isDrained(): boolean {
    return this.#counts.plain === 0 && (this.#counts.loading === 0 || !this.#awaitsLoads)
  }

  #isInLoad(): boolean {
    return (Loads.current() ?? this.#computing.get()) !== undefined
  }
}
