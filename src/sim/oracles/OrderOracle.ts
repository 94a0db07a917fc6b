/**
 * Checks that the term, the commit index and the applied index of a node never decrease, and that
 * its vote does not change within a term.
 */
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"

type Known = Pick<State, "term" | "vote" | "commit" | "applied">

/**
 * Compares the state of a node with `before`: its previous state in the same process or, after a
 * start, what was durable on its disk.
 */
export const check = (world: World, node: number, before: Known, state: State): void => {
  const isLater = state.term > before.term ||
    (state.term === before.term && (before.vote === undefined || before.vote === state.vote))
  if (!isLater || state.commit < before.commit || state.applied < before.applied) {
    world.violate(
      "never-back",
      `${nodeId(node)} went back from term ${before.term}, vote ${before.vote ?? "for nobody"}, ` +
        `commit ${before.commit}, applied ${before.applied} to term ${state.term}, vote ` +
        `${state.vote ?? "for nobody"}, commit ${state.commit}, applied ${state.applied}`
    )
  }
  if (state.commit > state.log.last || state.applied > state.commit) {
    world.violate(
      "never-back",
      `${nodeId(node)} violates applied <= commit <= last log index: applied ${state.applied}, ` +
        `commit ${state.commit}, last ${state.log.last}`
    )
  }
}
