/**
 * Finds the nodes that have a vote in a configuration that may take effect: one that is in a log,
 * in a message or requested by an operator. The nodes that remain without faults in the liveness
 * phase (Liveness.ts) must be a majority in each of these configurations.
 */
import type { Configuration } from "../../raft/Configuration.js"
import * as Configurations from "../../raft/Configuration.js"
import { isMajority } from "../oracles/MemberOracle.js"
import type { Oracles } from "../oracles/Oracles.js"
import type * as HealthyMajority from "./HealthyMajority.js"
import type { Host } from "./Host.js"
import type { Operator } from "./Operator.js"

export interface Parts {
  readonly hosts: ReadonlyArray<Host>
  readonly oracles: Oracles
  readonly operator: Operator
}

export const of = ({ hosts, operator, oracles }: Parts): HealthyMajority.PossibleVoters => {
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
 * Whether there is an unfinished change of members that the healthy nodes `ids` can complete. They
 * are a majority of the voters, so they can always leave a joint configuration. While the change
 * waits for learners to catch up, it can complete only if all learners are healthy.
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
export const mayLoseUnsynced = (parts: Parts, node: number): boolean => {
  const { hosts, oracles } = parts
  const whole = hosts.map(({ number }) => number)
    .filter((other) => other !== node && !oracles.mayLackEntries(other))
  return of(parts).isMajority(whole)
}
