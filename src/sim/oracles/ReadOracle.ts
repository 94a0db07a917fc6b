/**
 * Checks that a read reflects everything that was committed when it was requested. Compares log
 * indexes, not values, so an outdated read is found even if its key was not written to.
 */
import * as LeaderLease from "../../raft/reads/LeaderLease.ts"
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import type { Operation } from "../faults/Scenario.ts"
import * as StateMarks from "./StateMarks.ts"

/** What had happened when a read was requested. */
export interface Known {
  /** The index of the last committed command. */
  index: number
  /** The highest term that has had a leader. */
  term: number
}

export class ReadOracle {
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  /**
   * Call this each time a read is sent to a node, also for a retry. Each attempt needs its own
   * `Known`, because a node may answer an earlier attempt after the retry.
   */
  invoked(): Known {
    return { ...this.#world.known }
  }

  /**
   * Checks a read that a node answers. `state` is the state of the node, and `index` is the index
   * of the last command that the node has applied.
   */
  returned(known: Known, reads: Operation["reads"], state: State, index: number): void {
    StateMarks.markRead(this.#world.marks, reads, state)
    if (reads === "stale") return
    if (index < known.index) {
      this.#world.violate(
        "recent-read",
        `${state.config.id} answers a read from its state at index ${index}, although the ` +
          `command at index ${known.index} was committed before the read was invoked`
      )
    } else if (reads === "lease" && state.term < known.term && LeaderLease.isHeld(state)) {
      this.#world.violate(
        "recent-read",
        `${state.config.id} answers a read under its leader lease of term ${state.term}, ` +
          `although another node already led term ${known.term} when the read was invoked`
      )
    }
  }
}
