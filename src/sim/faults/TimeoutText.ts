/** Describes the election timeouts of a scenario, which may change when a node restarts. */
import type { Scenario } from "./Scenario.ts"
import { longestElectionTimeoutMillis } from "./Scenario.ts"

export const describe = (scenario: Scenario): string => {
  const [usual, longest] = [scenario.electionTimeoutMillis, longestElectionTimeoutMillis(scenario)]
  return usual === longest ? `${usual} ms` : `${usual} to ${longest} ms`
}
