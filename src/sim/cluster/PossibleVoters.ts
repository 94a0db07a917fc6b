/**
 * Finds the voters of every configuration that may take effect. Such a configuration is in a Raft
 * log or in a message, or an operator has requested it. In the last phase of a run (Liveness.ts),
 * the nodes without faults must be a majority in each of these configurations.
 */
import type { Configuration } from "../../raft/Configuration.ts"
import * as Configurations from "../../raft/Configuration.ts"
import { isMajority } from "../oracles/MemberOracle.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import type * as HealthyMajority from "./HealthyMajority.ts"
import type { Host } from "./Host.ts"
import type { Operator } from "./Operator.ts"

export interface Dependencies {
  readonly hosts: ReadonlyArray<Host>
  readonly oracles: Oracles
  readonly operator: Operator
}

export const of = ({ hosts, operator, oracles }: Dependencies): HealthyMajority.PossibleVoters => {
  const { possible } = oracles.members
  const sets = [
    ...possible.flatMap(({ outgoing, voters }) => [voters, outgoing]),
    ...operator.possible
  ]
  const names = new Set([...sets.flat(), ...possible.flatMap(({ learners }) => learners)])
  return {
    members: hosts.flatMap(({ id, number }) => names.has(id) ? [number] : []),
    isMajority: (nodes) => {
      const ids = nodes.map((node) => hosts[node]!.id)
      return sets.every((voters) => isMajority({ voters, outgoing: [] }, ids))
    }
  }
}

/**
 * Whether a membership change is in progress and can complete. `ids` are the nodes without faults.
 * They are a majority of both the old and the new voters, so joint consensus can always complete. A
 * change that waits for learners can complete only if all learners are in `ids`.
 */
export const isChanging = (
  configuration: Configuration,
  ids: ReadonlyArray<string>
): boolean => {
  const { learners } = configuration
  return Configurations.isJoint(configuration) ||
    (learners.length > 0 && learners.every((id) => ids.includes(id)))
}

/**
 * Whether the cluster can tolerate that this node loses unsynced log entries, in a run in which
 * logs are synced only once a second. It can if the other nodes with complete logs are a majority.
 */
export const mayLoseUnsynced = (deps: Dependencies, node: number): boolean => {
  const { hosts, oracles } = deps
  const whole = hosts.map(({ number }) => number)
    .filter((other) => other !== node && !oracles.mayLackEntries(other))
  return of(deps).isMajority(whole)
}
