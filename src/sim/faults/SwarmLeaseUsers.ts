/**
 * May add `leaseUsers` to a scenario without any. These programs run on the nodes and take
 * leases, which are locks with a TTL (cluster/LeaseUsers.ts). A separate random generator chooses
 * the programs, so that the other random choices for a seed do not change.
 */
import type { Rng } from "../engine/Rng.ts"
import type { LeaseUser, Scenario } from "./Scenario.ts"

/** Share of runs with programs that use leases. */
const PRESENT_PER_MILLE = 350

/** Lease names. Each name says how many holders the lease may have at once. */
const NAMES = ["one", "two"] as const

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  if (scenario.leaseUsers !== undefined || !rng.chance(PRESENT_PER_MILLE)) return scenario
  const ttlMillis = rng.oneOf([300, 600, 1_500])
  // In a third of the runs all programs do the same, so that they wait for each other.
  const works = rng.oneOf<ReadonlyArray<LeaseUser["work"]>>([
    ["hold"],
    ["compute", "invalidate"],
    ["hold", "compute", "invalidate"]
  ])
  const isHot = rng.chance(500)
  const leaseUsers = Array.from({ length: 2 * scenario.nodes }, (_, at): LeaseUser => {
    const name = isHot ? NAMES[0] : rng.oneOf(NAMES)
    return {
      node: at % scenario.nodes,
      work: works[Math.floor(at / 2) % works.length]!,
      name,
      permits: name === "two" ? 2 : 1,
      ttlMillis: rng.chance(800) ? ttlMillis : rng.between(200, 2_000),
      forMillis: rng.weighted([[rng.between(1, 50), 3], [rng.between(50, 1_000), 3]]),
      pauseMillis: rng.between(1, 300),
      maxWaitMillis: rng.between(1, 1_000)
    }
  })
  return { ...scenario, leaseUsers }
}
