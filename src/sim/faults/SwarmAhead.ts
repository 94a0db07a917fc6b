/** Lets nodes apply committed entries before their own fsync (docs/adr/0056-apply-ahead.md). */
import type { Dice } from "../engine/Dice.js"
import type { Scenario } from "./Scenario.js"

/** In the other runs nodes wait for their disks, like programs on the core alone. */
const RUNS_PER_MILLE = 800

/** Room for a few entries, for some dozens, and for all entries of a run. */
const AHEAD_BYTES = [300, 4_000, 1_000_000] as const

export const allow = (dice: Dice, scenario: Scenario): Scenario =>
  dice.chance(RUNS_PER_MILLE)
    ? { ...scenario, limits: { ...scenario.limits, aheadBytes: dice.oneOf(AHEAD_BYTES) } }
    : scenario
