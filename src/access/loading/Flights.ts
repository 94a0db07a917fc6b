/**
 * Lets the callers of one process share loads. A flight gets the value of one key, from the cluster
 * or from the source. A caller may have invalidated the key just before it asked, so it takes only
 * a result that was current after that. Callers are numbered by their arrival for this purpose.
 */
import { Effect } from "effect"
import type { Cause } from "effect"
import type { Key } from "../../kv/Key.js"

export class Caller<A, E> {
  readonly arrival: number
  readonly pending = new Set<Key>()
  /** Each is a function, so that every caller can have a copy of its own. */
  readonly results = new Map<Key, () => A>()
  /** Opens when a flight for a pending key has ended or lapsed. */
  readonly news: Effect.Latch = Effect.unsafeMakeLatch()
  failure: Cause.Cause<E> | undefined

  constructor(arrival: number) {
    this.arrival = arrival
  }
}

/** The flights that one fiber carries out. */
export interface Batch {
  readonly keys: ReadonlyArray<Key>
  /** Is called when no caller waits for any of the keys. */
  abandon: () => void
}

export interface Flight {
  readonly key: Key
  readonly batch: Batch
  /** The last arrival before its load began. Infinite until then. */
  began: number
  /** Whether later callers should not wait for it: it is slow, or will not be stored. */
  hasLapsed: boolean
}

interface Line<A, E> {
  readonly callers: Set<Caller<A, E>>
  readonly flights: Set<Flight>
}

export class Flights<A, E> {
  /** The number of the latest caller. */
  arrivals = 0
  readonly #lines = new Map<Key, Line<A, E>>()

  join(caller: Caller<A, E>, key: Key): void {
    caller.pending.add(key)
    this.#lineOf(key).callers.add(caller)
  }

  /** `keys` are all that the caller has joined. */
  leave(caller: Caller<A, E>, keys: ReadonlyArray<Key>): void {
    const batches = new Set<Batch>()
    for (const key of keys) {
      const line = this.#lines.get(key)
      line?.callers.delete(caller)
      for (const { batch } of line?.flights ?? []) batches.add(batch)
      this.#tidy(key)
    }
    const isWanted = (key: Key): boolean => (this.#lines.get(key)?.callers.size ?? 0) > 0
    for (const batch of batches) if (!batch.keys.some(isWanted)) batch.abandon()
  }

  has(key: Key): boolean {
    return (this.#lines.get(key)?.flights.size ?? 0) > 0
  }

  /** Whether there is no flight for which a caller with this arrival should wait. */
  isNeeded(key: Key, arrival: number): boolean {
    for (const { began, hasLapsed } of this.#lines.get(key)?.flights ?? []) {
      if (!hasLapsed || arrival <= began) return false
    }
    return true
  }

  add(flight: Flight): void {
    this.#lineOf(flight.key).flights.add(flight)
  }

  lapse(flight: Flight): void {
    flight.hasLapsed = true
    for (const { news } of this.#lines.get(flight.key)?.callers ?? []) news.unsafeOpen()
  }

  /** Ends a flight with a result that was current when the caller `arrival` had asked. */
  succeed(flight: Flight, arrival: number, result: () => A): void {
    for (const caller of this.end(flight, arrival)) caller.results.set(flight.key, result)
  }

  /** Ends a flight with a failure for all that wait for it. Returns whether there were any. */
  fail(flight: Flight, cause: Cause.Cause<E>): boolean {
    const callers = this.end(flight, flight.hasLapsed ? flight.began : Infinity)
    for (const caller of callers) caller.failure ??= cause
    return callers.length > 0
  }

  /**
   * Ends a flight, if it has not ended. Returns the callers up to `arrival`, which stop waiting.
   */
  end(flight: Flight, arrival = 0): ReadonlyArray<Caller<A, E>> {
    const { key } = flight
    const line = this.#lines.get(key)
    if (line?.flights.delete(flight) !== true) return []
    this.lapse(flight)
    const served = [...line.callers].filter((caller) => caller.arrival <= arrival)
    for (const caller of served) {
      line.callers.delete(caller)
      caller.pending.delete(key)
    }
    this.#tidy(key)
    return served
  }

  #lineOf(key: Key): Line<A, E> {
    if (!this.#lines.has(key)) this.#lines.set(key, { callers: new Set(), flights: new Set() })
    return this.#lines.get(key)!
  }

  #tidy(key: Key): void {
    if (this.#lines.get(key)?.callers.size === 0 && !this.has(key)) this.#lines.delete(key)
  }
}
