/**
 * Chooses random memory limits for the nodes. Low limits cause evictions or refused writes. In half
 * of the runs with limits, each node has its own limit and eviction policy, so a change of leader
 * changes both. A separate random generator is used, so that a seed's other random choices are not
 * affected.
 */
import * as MemoryPolicy from "../../kv/store/MemoryPolicy.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Scenario } from "./Scenario.ts"

/** Share of runs in which nodes have memory settings. */
const PRESENT_PER_MILLE = 300

/** Share of those in which no key is evicted, and the store is nearly full most of the time. */
const TIGHT_PER_MILLE = 200

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  if (!rng.chance(PRESENT_PER_MILLE)) return scenario
  const isAlike = rng.chance(500)
  const first = draw(rng)
  const memory = Array.from({ length: scenario.nodes }, () => isAlike ? first : draw(rng))
  if (!rng.chance(TIGHT_PER_MILLE)) return { ...scenario, memory }
  const tight = { ...MemoryPolicy.defaults, limitBytes: rng.between(300, 900) }
  return { ...scenario, memory: memory.map(() => tight) }
}

/** Share of the memory settings that also have a small heap limit. */
const SMALL_HEAP_PER_MILLE = 300

/** Draws memory settings. A key takes about 350 bytes. */
const draw = (rng: Rng): MemoryPolicy.Settings => ({
  limitBytes: rng.weighted([
    [rng.between(300, 3_000), 4],
    [rng.between(3_000, 10_000), 4],
    [0, 1]
  ]),
  policy: rng.oneOf(MemoryPolicy.policies),
  samples: rng.oneOf([5, 1, 10]),
  ...(rng.chance(SMALL_HEAP_PER_MILLE) ? { heapLimitBytes: rng.between(1_000, 8_000) } : {})
})
