/**
 * Checks that a node never counts more time than has passed, by the true time of the simulation and
 * the drift of the node's clock. Leases rest on this, and a node that breaks it is rarely caught by
 * a wrong read.
 */
import { TICK_MILLIS } from "../../../node/Ticker.ts"
import * as SimClock from "../../engine/SimClock.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

export class TickOracle implements StepOracle {
  readonly #world: Pick<World, "nowMicros" | "violate">
  readonly #driftPartsPerMillion: number
  /** The most by which the ticks have lagged behind the node's clock. They lag after a pause. */
  #lagMillis = -Infinity

  constructor(world: Pick<World, "nowMicros" | "violate">, driftPartsPerMillion: number) {
    this.#world = world
    this.#driftPartsPerMillion = driftPartsPerMillion
  }

  check({ before, event }: Stepped): void {
    if (event._tag === "Tick") this.#check(before.config.id, before.now + event.count)
  }

  /** A node may gain less than a tick, because it carries the remainder of a tick over. */
  #check(id: string, ticks: number): void {
    const micros = SimClock.drifted(this.#world.nowMicros, this.#driftPartsPerMillion)
    const lagMillis = Math.floor(micros / 1_000) - ticks * TICK_MILLIS
    const gainedMillis = this.#lagMillis - lagMillis
    this.#lagMillis = Math.max(this.#lagMillis, lagMillis)
    if (gainedMillis < TICK_MILLIS) return
    this.#world.violate(
      "ticks-within-time",
      `${id} has counted ${gainedMillis} ms more than have passed on its clock`
    )
  }
}
