/**
 * In some runs, a majority of the nodes lose their data folders. The other nodes refuse them, but
 * they accept each other. They must not elect a leader (raft/election/Election.ts).
 */
import type { Rng } from "../engine/Rng.ts"
import * as Damage from "./Damage.ts"
import type { Fault, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

/** Share of the runs in which the members do not change, and no disk is damaged. */
const RUNS_PER_MILLE = 200

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const { electionTimeoutMillis, faults, nodes, safetyMicros, spares } = scenario
  const isPossible = nodes >= 3 && spares === 0 && Damage.nodesOf(scenario).size === 0
  if (!rng.chance(RUNS_PER_MILLE) || !isPossible) return scenario
  // At least one node keeps its folder. Otherwise the cluster is a new one.
  const [first, count] = [rng.below(nodes), rng.between((nodes >> 1) + 1, nodes - 1)]
  const atMicros = rng.between(safetyMicros >> 2, safetyMicros >> 1)
  const wipes = range(count).map((at): Fault => ({
    atMicros,
    forMicros: 1 + rng.below(1_000 * electionTimeoutMillis),
    trouble: { _tag: "Wipe", node: (first + at) % nodes }
  }))
  const all = [...faults, ...wipes]
  return { ...scenario, faults: all.sort((one, other) => one.atMicros - other.atMicros) }
}
