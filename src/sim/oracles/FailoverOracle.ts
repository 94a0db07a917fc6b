/**
 * Checks that the successor of a dead leader is elected at once, in runs whose messages and disks
 * are quick (faults/SwarmFailovers.ts). The time counts from when a majority is free to vote.
 */
import * as Quorum from "../../raft/election/Quorum.ts"
import type { NodeId } from "../../raft/Event.ts"
import type { State } from "../../raft/State.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"

/** An election without a collision takes less than this part of a heartbeat interval. */
const QUICK_HEARTBEATS = 0.8

/**
 * Number of heartbeat intervals in which the survivors must elect a leader after a split vote,
 * which more than two survivors may have.
 */
const SPLIT_HEARTBEATS = 4

/** A running process, and the leader whose refusal has freed it to vote. */
export interface Survivor {
  readonly state: State
  readonly freedOf: NodeId | undefined
}

export class FailoverOracle {
  readonly #world: World
  readonly #survivors: () => ReadonlyArray<Survivor>
  /** The last term whose leader has died with a free majority behind it. */
  #term = 0

  constructor(world: World, survivors: () => ReadonlyArray<Survivor>) {
    this.#world = world
    this.#survivors = survivors
  }

  /** Called after an event that may have changed the state of a node. */
  observe(): void {
    const { known: { term }, nowMicros, scenario } = this.#world
    if (scenario.isFailoverTest !== true || term === this.#term) return
    if (nowMicros >= scenario.safetyMicros || !this.#isVacant()) return
    this.#term = term
    this.#expectLeader(term, QUICK_HEARTBEATS)
  }

  #isVacant(): boolean {
    const all = this.#survivors()
    const ids = all.map(({ state }) => state.config.id)
    const free = all.filter(({ freedOf }) => freedOf !== undefined && !ids.includes(freedOf))
    return free.length > 0 && all.every(({ state }) => state.role !== "Leader") &&
      Quorum.isMajority(free[0]!.state.configuration, free.map(({ state }) => state.config.id))
  }

  #expectLeader(term: number, heartbeats: number): void {
    const { known, marks, scenario, timeline } = this.#world
    const millis = Math.round(heartbeats * scenario.heartbeatMillis)
    timeline.after(1_000 * millis, NO_NODE, "failover", () => {
      if (known.term > term) return marks.hit("dead leader replaced at once")
      // A late message of the dead leader binds its receiver again.
      if (!this.#isVacant()) return
      const all = this.#survivors()
      const maySplit = all.length > 2 && all.some(({ state }) => state.term > term)
      if (maySplit && heartbeats < SPLIT_HEARTBEATS) {
        return this.#expectLeader(term, SPLIT_HEARTBEATS)
      }
      this.#world.violate(
        "quick-failover",
        `a majority is free to replace the dead leader of term ${term}, and has waited ${millis} ms`
      )
    })
  }
}
