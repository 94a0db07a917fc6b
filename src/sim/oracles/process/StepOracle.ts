/**
 * The oracles of this folder each watch one process. They keep their own record of what was done to
 * it, and read none of the timers and counters that they judge. Times are the ticks of the process,
 * which TickOracle.ts checks.
 */
import type { Action } from "../../../raft/Action.ts"
import type { Event } from "../../../raft/Event.ts"
import type * as Raft from "../../../raft/Raft.ts"
import type { State } from "../../../raft/State.ts"

/** One step of the Raft core. */
export interface Stepped {
  readonly before: State
  readonly event: Event
  readonly after: State
  readonly actions: ReadonlyArray<Action>
}

export interface StepOracle {
  readonly check: (stepped: Stepped) => void
}

/** Returns a function that does what `step` does, and shows each step to the oracles. */
export const watch =
  (oracles: ReadonlyArray<StepOracle>, step: typeof Raft.step): typeof Raft.step =>
  (before, event) => {
    const result = step(before, event)
    const stepped: Stepped = { before, event, after: result[0], actions: result[1] }
    for (const oracle of oracles) oracle.check(stepped)
    return result
  }
