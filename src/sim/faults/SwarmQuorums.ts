/**
 * Runs that test who counts for a majority. The members change several times. Each time, the leader
 * is cut off together with exactly those nodes that must not be enough: the learners, or one half
 * of the joint configuration. So that configuration lasts, while the others may elect a leader.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

export const MEMBERS = 3

/** With the leader, two new nodes are a majority of three or four voters. */
const SPARES = 2

const REPETITIONS = 2

/** In election timeouts: when the first change begins, and the time between two. */
const FIRST_TIMEOUTS = 5
const APART_TIMEOUTS = 12

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const nodes = MEMBERS + SPARES
  const electionTimeoutMillis = rng.oneOf([150, 300])
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const microsOf = (repetition: number): number =>
    (FIRST_TIMEOUTS + repetition * APART_TIMEOUTS) * timeoutMicros
  const safetyMicros = microsOf(REPETITIONS)
  const change = (atMicros: number): ReadonlyArray<Fault> => [{
    atMicros,
    forMicros: rng.between(2, 6) * timeoutMicros,
    trouble: {
      _tag: "Strand",
      node: "leader",
      beside: rng.oneOf(["learners", "incoming", "outgoing"] as const)
    }
  }, {
    atMicros,
    forMicros: 1,
    trouble: {
      _tag: "ChangeMembers",
      node: "leader",
      add: SPARES,
      remove: rng.between(1, SPARES),
      order: rng.shuffle(range(nodes)),
      isLeaderFirst: false
    }
  }]
  return {
    ...scenario,
    nodes,
    spares: SPARES,
    clocks: range(nodes).map((node) => scenario.clocks[node % MEMBERS]!),
    electionTimeoutMillis,
    heartbeatMillis: Math.floor(electionTimeoutMillis / 6),
    safetyMicros,
    network: { ...scenario.network, delay: { leastMicros: 100, meanMicros: 500 } },
    disk: { ...scenario.disk, sync: { leastMicros: 50, meanMicros: 500 }, stallPerMille: 0 },
    faults: range(REPETITIONS).map(microsOf).flatMap(change),
    operations: scenario.operations.filter(({ atMicros }) => atMicros < safetyMicros)
  }
}
