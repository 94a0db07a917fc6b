/**
 * Draws the audit of a run (cluster/Audit.ts), and lets files rot under running nodes. This module
 * has its own random generator, so that it does not change the other random choices for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, Scenario } from "./Scenario.ts"
import { DRILLS } from "./Scenario.ts"

const DRILLS_PER_MILLE = 300

/** Among the faults `Rot`: the share that hits a node while it runs. */
const IN_USE_PER_MILLE = 400

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const compareAtMicros = Array.from(
    { length: rng.between(0, 3) },
    () => rng.between(0, scenario.safetyMicros)
  )
  const drill = rng.chance(DRILLS_PER_MILLE) ? rng.oneOf(DRILLS) : undefined
  const faults = scenario.faults.map((fault): Fault =>
    fault.trouble._tag === "Rot" && rng.chance(IN_USE_PER_MILLE)
      ? { ...fault, trouble: { _tag: "Rot", node: fault.trouble.node, isInUse: true } }
      : fault
  )
  const rots = drill === "rot" || faults.some(({ trouble }) => "isInUse" in trouble)
  const audit = {
    compareAtMicros,
    ...drill && { drill },
    ...rots && { scrubMillis: rng.between(1, 8) * scenario.electionTimeoutMillis }
  }
  return { ...scenario, faults, audit }
}
