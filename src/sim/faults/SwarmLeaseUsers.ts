/**
 * May add `leaseUsers` to a scenario without any. These programs run on the nodes and take
 * leases, which are locks with a TTL (cluster/LeaseUsers.ts). A separate random generator chooses
 * the programs, so that the other random choices for a seed do not change.
 */
import type { Dice } from "../engine/Dice.ts"
import type { LeaseUser, Scenario } from "./Scenario.ts"

/** Share of runs with programs that use leases. */
const PRESENT_PER_MILLE = 350

/** Lease names. Each name says how many holders the lease may have at once. */
const NAMES = ["one", "two"] as const

export const tune = (dice: Dice, scenario: Scenario): Scenario => {
  if (scenario.leaseUsers !== undefined || !dice.chance(PRESENT_PER_MILLE)) return scenario
  const ttlMillis = dice.oneOf([300, 600, 1_500])
  // In a third of the runs all programs do the same, so that they wait for each other.
  const works = dice.oneOf<ReadonlyArray<LeaseUser["work"]>>([
    ["hold"],
    ["compute", "invalidate"],
    ["hold", "compute", "invalidate"]
  ])
  const isHot = dice.chance(500)
  const leaseUsers = Array.from({ length: 2 * scenario.nodes }, (_, at): LeaseUser => {
    const name = isHot ? NAMES[0] : dice.oneOf(NAMES)
    return {
      node: at % scenario.nodes,
      work: works[Math.floor(at / 2) % works.length]!,
      name,
      permits: name === "two" ? 2 : 1,
      ttlMillis: dice.chance(800) ? ttlMillis : dice.between(200, 2_000),
      forMillis: dice.weighted([[dice.between(1, 50), 3], [dice.between(50, 1_000), 3]]),
      pauseMillis: dice.between(1, 300),
      maxWaitMillis: dice.between(1, 1_000)
    }
  })
  return { ...scenario, leaseUsers }
}
