/**
 * In some runs, lets nodes keep only a few entries in memory, so that they read their logs back all
 * the time (raft/LogTail.ts). This module has its own random generator, so that it does not change
 * the other random choices for a seed.
 */
import type { Dice } from "../engine/Dice.ts"
import type { Scenario } from "./Scenario.ts"

const RUNS_PER_MILLE = 350

export const tune = (dice: Dice, scenario: Scenario): Scenario => {
  if (!dice.chance(RUNS_PER_MILLE)) return scenario
  const tailBytes = dice.weighted([[0, 1], [dice.between(100, 600), 4], [5_000, 1]])
  const logReads = {
    bytes: dice.oneOf([1, 500, 5_000]),
    stallPerMille: dice.oneOf([0, 10, 100]),
    failPerMille: dice.oneOf([0, 0, 20, 200])
  }
  return {
    ...scenario,
    limits: { ...scenario.limits, tailBytes },
    disk: { ...scenario.disk, logReads }
  }
}
