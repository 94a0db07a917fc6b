/**
 * One call of a loading cache's source, for the flights of one key or of a batch. Loads.ts moves it
 * through its states.
 *
 * ```text
 *   Running --maxWait--> Overdue --no callers, but it may still be stored--> Kept
 *      |                    |                                                 |
 *      +--------------------+------------------------+------------------------+
 *                           | the source answers     | it is of no use, or beyond a limit
 *                           v                        v
 *                         Ended                  Abandoned
 * ```
 */
import type { Cancel } from "../../../access/Access.ts"
import type * as Loading from "../../../api/Loading.ts"
import type { Inheritance } from "./Inheritance.ts"

export class Load<Flight> implements Loading.Load {
  readonly prefix: string
  /** Undefined if its values inherit nothing. */
  inheritance: Inheritance | undefined
  /** Whether it has got the result of a load whose connection was in a database transaction. */
  hasReadTransaction = false
  flights: ReadonlyArray<Flight>
  state: "Running" | "Overdue" | "Kept" | "Abandoned" | "Ended" = "Running"
  /** The duration of the load, once the source has answered. */
  millis: number | undefined
  abort: (() => void) | undefined
  cancelAlarm: Cancel | undefined
  readonly #review: (load: Load<Flight>) => void

  constructor(
    prefix: string,
    flights: ReadonlyArray<Flight>,
    review: (load: Load<Flight>) => void
  ) {
    this.prefix = prefix
    this.flights = flights
    this.#review = review
  }

  get isOver(): boolean {
    return this.state === "Abandoned" || this.state === "Ended"
  }

  get isOverdue(): boolean {
    return this.state === "Overdue" || this.state === "Kept"
  }

  abortWith(abort: () => void): void {
    if (this.state === "Abandoned") return abort()
    if (this.state === "Ended") return
    this.abort = abort
    this.#review(this)
  }

  /**
   * It lets go of its callers. A timer that the source has set keeps this load in its asynchronous
   * context, and a caller keeps the load in which it ran, so they would form a chain without end.
   */
  end(state: "Abandoned" | "Ended"): void {
    this.state = state
    this.cancelAlarm?.()
    this.flights = []
    this.inheritance = undefined
    this.abort = this.cancelAlarm = undefined
  }
}

/** What a call in this load adds to. Undefined if there is no load, or it has ended. */
export const inheritanceOf = (load: Loading.Load | undefined): Inheritance | undefined =>
  (load as Load<unknown> | undefined)?.inheritance
