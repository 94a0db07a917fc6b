/**
 * Makes clients pipeline several requests on one connection, as client libraries do for
 * applications. These choices come from a random generator of their own, so that they do not change
 * the other random choices for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Operation } from "./Scenario.ts"

/** Share of runs in which clients pipeline requests. */
const PRESENT_PER_MILLE = 300

const LENGTH_LIMIT = 12

/** Replaces consecutive requests of several clients by a pipeline of one client. */
export const join = (
  rng: Rng,
  operations: ReadonlyArray<Operation>
): ReadonlyArray<Operation> => {
  if (!rng.chance(PRESENT_PER_MILLE)) return operations
  const beginsPerMille = rng.oneOf([50, 200, 500])
  const joined: Array<Operation> = []
  for (let at = 0; at < operations.length;) {
    const first = operations[at++]!
    joined.push(first)
    if (!rng.chance(beginsPerMille)) continue
    const { atMicros, client, node } = first
    const patienceMicros = undefined
    joined[joined.length - 1] = { ...first, patienceMicros }
    for (let left = rng.between(1, LENGTH_LIMIT); left > 0 && at < operations.length; left--) {
      const behind = operations[at++]!
      joined.push({ ...behind, client, node, atMicros, patienceMicros, isBehind: true })
    }
  }
  return joined
}
