/**
 * Chooses random memory limits for the nodes. Low limits cause evictions or refused writes. In half
 * of the runs with limits, each node has its own limit and eviction policy, so a change of leader
 * changes both. A separate random generator is used, so that a seed's other random choices are not
 * affected.
 */
import * as MemoryPolicy from "../../kv/store/MemoryPolicy.ts"
import type { Dice } from "../engine/Dice.ts"
import type { Scenario } from "./Scenario.ts"

/** Share of runs in which nodes have memory settings. */
const PRESENT_PER_MILLE = 300

/** Share of those in which no key is evicted, and the store is nearly full most of the time. */
const TIGHT_PER_MILLE = 200

export const tune = (dice: Dice, scenario: Scenario): Scenario => {
  if (!dice.chance(PRESENT_PER_MILLE)) return scenario
  const isAlike = dice.chance(500)
  const first = draw(dice)
  const memory = Array.from({ length: scenario.nodes }, () => isAlike ? first : draw(dice))
  if (!dice.chance(TIGHT_PER_MILLE)) return { ...scenario, memory }
  const tight = { ...MemoryPolicy.defaults, limitBytes: dice.between(300, 900) }
  return { ...scenario, memory: memory.map(() => tight) }
}

/** Share of the memory settings that also have a small heap limit. */
const SMALL_HEAP_PER_MILLE = 300

/** Draws memory settings. A key takes about 350 bytes. */
const draw = (dice: Dice): MemoryPolicy.Settings => ({
  limitBytes: dice.weighted([
    [dice.between(300, 3_000), 4],
    [dice.between(3_000, 10_000), 4],
    [0, 1]
  ]),
  policy: dice.oneOf(MemoryPolicy.policies),
  samples: dice.oneOf([5, 1, 10]),
  ...(dice.chance(SMALL_HEAP_PER_MILLE) ? { heapLimitBytes: dice.between(1_000, 8_000) } : {})
})
