/**
 * Bounds the revalidations of a cache, so that a miss waits behind few of them at the source. They
 * count by their loads: with `loadMany`, those that one caller begins are one.
 */
import type { Caller, Flight } from "./Lines.js"

export const REVALIDATION_LOADS = 100
export const REVALIDATION_KEYS = 10_000

/** So many may run beside any number of overdue ones, which would otherwise stop all others. */
export const SPARE_LOADS = 10

export class Revalidations {
  readonly #loadsMany: boolean
  /** The number of flights of each load. */
  readonly #loads = new Map<Caller | Flight, number>()
  readonly #overdue = new Set<Caller | Flight>()
  #keys = 0

  constructor(loadsMany: boolean) {
    this.#loadsMany = loadsMany
  }

  admits(caller: Caller): boolean {
    const { size } = this.#loads
    return this.#keys < REVALIDATION_KEYS &&
      (this.#loads.has(caller) || size < REVALIDATION_LOADS ||
        size - this.#overdue.size < SPARE_LOADS)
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
