/**
 * In some runs, lets nodes keep only a few entries in memory, so that they read their logs back all
 * the time (raft/LogTail.ts). This module has its own random generator, so that it does not change
 * the other random choices for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Scenario } from "./Scenario.ts"

const RUNS_PER_MILLE = 350

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  if (!rng.chance(RUNS_PER_MILLE)) return scenario
  const tailBytes = rng.weighted([[0, 1], [rng.between(100, 600), 4], [5_000, 1]])
  const logReads = {
    bytes: rng.oneOf([1, 500, 5_000]),
    stallPerMille: rng.oneOf([0, 10, 100]),
    failPerMille: rng.oneOf([0, 0, 20, 200])
  }
  return {
    ...scenario,
    limits: { ...scenario.limits, tailBytes },
    disk: { ...scenario.disk, logReads }
  }
}
