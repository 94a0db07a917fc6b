/**
 * Bounds the revalidations of a cache, so that a miss waits behind few of them at the source. They
 * count by their loads: with `loadMany`, those that one caller begins are one. The others wait for
 * a place, or the first keys of a long list would take all places each time that it is read.
 */
import type { Key } from "../../../contract/Key.ts"
import type { Caller, Flight } from "./CallerQueues.ts"
import type { Definition } from "./Ports.ts"

export const REVALIDATION_LOADS = 100
export const REVALIDATION_KEYS = 10_000

/**
 * Number of loads that may run beside any number of overdue loads, which would otherwise block all
 * others.
 */
export const SPARE_LOADS = 10

/**
 * Limit on the keys that wait for revalidation. When it is reached, the half with the newer values
 * is dropped.
 */
export const WAITING_KEYS = 10_000

/** A stale value, and a caller that has read it. */
export interface Stale {
  readonly caller: Caller
  readonly key: Key
  readonly id: unknown
  readonly revision: number
}

export class Revalidations {
  readonly #loadsMany: boolean
  readonly #loadsLimit: number
  /** The number of flights of each load. */
  readonly #loads = new Map<Caller | Flight, number>()
  readonly #overdue = new Set<Caller | Flight>()
  #keys = 0
  #waiting = new Map<Key, Stale>()

  constructor(
    { loadsMany, refreshWaitMillis }: Pick<Definition, "loadsMany" | "refreshWaitMillis">
  ) {
    this.#loadsMany = loadsMany
    // Callers wait for such reloads as for misses, whose loads have no limit either.
    this.#loadsLimit = refreshWaitMillis ? Infinity : REVALIDATION_LOADS
  }

  admits(caller: Caller): boolean {
    const { size } = this.#loads
    return this.#keys < REVALIDATION_KEYS &&
      (this.#loads.has(caller) || size < this.#loadsLimit ||
        size - this.#overdue.size < SPARE_LOADS)
  }

  defer(stale: Stale): void {
    if (this.#waiting.set(stale.key, stale).size < WAITING_KEYS) return
    const oldest = [...this.#waiting].sort(([, one], [, other]) => one.revision - other.revision)
    this.#waiting = new Map(oldest.slice(0, WAITING_KEYS / 2))
  }

  isWaiting(key: Key): boolean {
    return this.#waiting.has(key)
  }

  /** Takes those that wait, as long as there are places for them. */
  *admitted(): Iterable<Stale> {
    for (const stale of this.#waiting.values()) {
      if (!this.admits(stale.caller)) return
      this.#waiting.delete(stale.key)
      yield stale
    }
  }

  /** Drops all that wait, and returns the first. */
  clear(): Stale | undefined {
    const [first] = this.#waiting.values()
    this.#waiting.clear()
    return first
  }

  /** Call it with 1 when a flight begins, and with -1 when it ends. */
  count(flight: Flight, change: 1 | -1): void {
    if (flight.state.purpose !== "Revalidation") return
    const load = this.#loadOf(flight)
    const flights = (this.#loads.get(load) ?? 0) + change
    this.#keys += change
    if (flights > 0) return void this.#loads.set(load, flights)
    this.#loads.delete(load)
    this.#overdue.delete(load)
  }

  overdue(flight: Flight): void {
    if (flight.state.purpose === "Revalidation") this.#overdue.add(this.#loadOf(flight))
  }

  #loadOf(flight: Flight): Caller | Flight {
    return this.#loadsMany ? flight.owner : flight
  }
}
