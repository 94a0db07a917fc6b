/**
 * Keeps the value of a flight from other callers, if it may not be that of its key: the id has
 * changed, or the load may have read the rows of an open database transaction.
 */
import { Cause, identity, Result } from "effect"
import type { Key } from "../../../contract/Key.ts"
import type { Caller, Flight, Waiter } from "./CallerQueues.ts"
import * as Queues from "./CallerQueues.ts"
import { attempt } from "./Copies.ts"
import { BYPASSED } from "./Flight.ts"
import type { Definition } from "./Ports.ts"

export class Isolation {
  readonly #definition: Definition

  constructor(definition: Definition) {
    this.#definition = definition
  }

  /** In a batch, the value of a changed id could also be taken for that of its new key. */
  withChangedIds(flights: ReadonlyArray<Flight>): ReadonlyArray<Flight> {
    let doubtful: Set<Key | undefined> | undefined
    for (const { id, queue: { key }, owner } of flights) {
      const now = this.#keyNow(owner, id, key)
      if (now !== key) (doubtful ??= new Set()).add(key).add(now)
    }
    return doubtful === undefined ? [] : flights.filter(({ queue }) => doubtful.has(queue.key))
  }

  /** Asks the application's option now. If that fails, the caller counts as inside. */
  inTransaction({ call }: Caller, key: Key): boolean {
    const { inTransaction } = this.#definition
    return inTransaction !== undefined &&
      call.enter(() =>
        Result.getOrElse(Result.flatMap(attempt(inTransaction), identity), (error) => {
          call.report("NotStored", key, Cause.fail(error))
          return true
        })
      )
  }

  /**
   * Moves the flight and its owner to a queue that no other caller enters. Returns the waiters that
   * have got such a queue, too, and need a flight.
   *
   * If the other callers took turns, each one that is isolated would delay all later ones by a
   * load. So a caller whose id has already changed, or that is in a transaction by now, starts a
   * load of its own at once. If the flight's loader has run, it may be what changes ids. Then all
   * other callers do so, except for refreshes and for the next caller, who starts a new flight.
   */
  move(flight: Flight): ReadonlyArray<Waiter> {
    const { queue, queue: { key }, owner } = flight
    queue.flights.delete(flight)
    flight.queue = Queues.empty(key)
    flight.queue.flights.add(flight)
    for (const waiter of Queues.take(queue, (caller) => caller === owner)) {
      Queues.enter({ ...waiter, queue: flight.queue })
    }
    const [next] = queue.waiters
    const isAlike = (caller: Caller, id: unknown): boolean =>
      this.#keyNow(caller, id, key) !== key || this.inTransaction(caller, key) ||
      (flight.load !== undefined && caller !== next!.caller && !caller.call.isRefresh)
    return Queues.take(queue, isAlike).map((waiter) =>
      Queues.enter({ ...waiter, queue: Queues.empty(key), looked: BYPASSED })
    )
  }

  #keyNow({ call }: Caller, id: unknown, key: Key): Key | undefined {
    return Result.getOrUndefined(call.enter(() => attempt(() => this.#definition.keyNow(id, key))))
  }
}
