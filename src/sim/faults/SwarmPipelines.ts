/**
 * Makes clients pipeline several requests on one connection, as client libraries do for
 * applications. These choices come from a random generator of their own, so that they do not change
 * the other random choices for a seed.
 */
import type { Dice } from "../engine/Dice.ts"
import type { Operation } from "./Scenario.ts"

/** Share of runs in which clients pipeline requests. */
const PRESENT_PER_MILLE = 300

const LENGTH_LIMIT = 12

/** Replaces consecutive requests of several clients by a pipeline of one client. */
export const join = (
  dice: Dice,
  operations: ReadonlyArray<Operation>
): ReadonlyArray<Operation> => {
  if (!dice.chance(PRESENT_PER_MILLE)) return operations
  const beginsPerMille = dice.oneOf([50, 200, 500])
  const joined: Array<Operation> = []
  for (let at = 0; at < operations.length;) {
    const first = operations[at++]!
    joined.push(first)
    if (!dice.chance(beginsPerMille)) continue
    const { atMicros, client, node } = first
    const patienceMicros = undefined
    joined[joined.length - 1] = { ...first, patienceMicros }
    for (let left = dice.between(1, LENGTH_LIMIT); left > 0 && at < operations.length; left--) {
      const behind = operations[at++]!
      joined.push({ ...behind, client, node, atMicros, patienceMicros, isBehind: true })
    }
  }
  return joined
}
