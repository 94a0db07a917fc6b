/**
 * In some runs, nodes start at new addresses, which must then enter the log (node/OwnAddress.ts).
 * The simulated network delivers by id, so a move separates no nodes. This module has its own
 * random generator, so that it does not change the other random choices for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Scenario } from "./Scenario.ts"
import { nodeId } from "./Scenario.ts"

const RUNS_PER_MILLE = 100

/** Few, so that a node also returns to an earlier address. */
const PORTS = [7001, 7002, 7003] as const

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  if (!rng.chance(RUNS_PER_MILLE) || scenario.starts === undefined) return scenario
  const starts = scenario.starts.map((own, node) =>
    own.map((start) => ({ ...start, address: `${nodeId(node)}:${rng.oneOf(PORTS)}` }))
  )
  return { ...scenario, starts }
}
