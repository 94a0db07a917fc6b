/**
 * Runs that test whether a program is told in time that it has lost its lease
 * (cluster/LeaseUsers.ts). Programs on two followers request the same lease and hold it for long,
 * while one of these nodes is cut off, paused or killed, or its renewals are answered late. In half
 * of these runs the clocks differ as much as the cluster tolerates: the leader's clock is fast, and
 * the lease holders' clocks are slow. Some faults set the wall clock of the leader forward.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, LeaseUser, Scenario } from "./Scenario.ts"
import { between, range } from "./SwarmFamily.ts"

/** The nodes whose programs want the lease. */
const HOLDERS = [0, 1] as const

/** The node that is made the leader again before each fault. */
const LEADER = 2

export const NODES_LEAST = 1 + LEADER

/** When the first fault begins, in election timeouts. There is usually a leader by then. */
const FIRST_TIMEOUTS = 4

const LOSSES = 5

/**
 * Time from one fault to the next, in TTLs of the lease. By then the next program holds the lease.
 */
const APART_TTLS = 3

const DRIFT_PARTS_PER_MILLION = 100_000

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const { nodes } = scenario
  const electionTimeoutMillis = rng.oneOf([300, 1_000])
  const ttlMillis = rng.oneOf([400, 600, 900])
  const drift = rng.oneOf([0, DRIFT_PARTS_PER_MILLION])
  const faults: Array<Fault> = []
  let atMicros = 1_000 * FIRST_TIMEOUTS * electionTimeoutMillis
  for (let left = LOSSES; left > 0; left--) {
    faults.push(
      { atMicros, forMicros: 1, trouble: { _tag: "Transfer", node: "leader", to: LEADER } },
      ...drawLoss(rng, nodes, atMicros + rng.between(100, 1_000 * ttlMillis), ttlMillis)
    )
    atMicros += 1_000 * APART_TTLS * ttlMillis
  }
  return {
    ...scenario,
    electionTimeoutMillis,
    heartbeatMillis: Math.floor(electionTimeoutMillis / 6),
    safetyMicros: atMicros,
    clocks: scenario.clocks.map((clock, node) => ({
      ...clock,
      driftPartsPerMillion: node === LEADER ? drift : 0 - drift
    })),
    faults,
    operations: [],
    leaseUsers: HOLDERS.map((node): LeaseUser => ({
      node,
      work: "hold",
      name: "one",
      permits: 1,
      ttlMillis,
      forMillis: rng.between(APART_TTLS * ttlMillis, 10 * ttlMillis),
      pauseMillis: 1,
      maxWaitMillis: ttlMillis
    }))
  }
}

/**
 * Picks a fault that may make a program lose its lease. The program's node is cut off, paused or
 * killed, the lease's renewals are answered late, or the leader's wall clock jumps.
 */
const drawLoss = (
  rng: Rng,
  nodes: number,
  atMicros: number,
  ttlMillis: number
): ReadonlyArray<Fault> => {
  const node = rng.oneOf(HOLDERS)
  const others = range(nodes).filter((other) => other !== node)
  const ttlMicros = 1_000 * ttlMillis
  const lasting = (trouble: FaultKind): Fault => ({ atMicros, forMicros: 2 * ttlMicros, trouble })
  const lateMicros = Math.floor(ttlMicros * rng.between(30, 80) / 100)
  const late: Fault = {
    atMicros,
    forMicros: lateMicros,
    trouble: { _tag: "Clog", links: between(others, [node]) }
  }
  const cutOff: FaultKind = { _tag: "Isolate", node, direction: "both" }
  return rng.weighted<ReadonlyArray<Fault>>([
    [[lasting(cutOff)], 3],
    // The node receives the answers to its last renewals late, and is then cut off.
    [[late, { ...lasting(cutOff), atMicros: atMicros + lateMicros }], 3],
    [[lasting({ _tag: "Pause", node })], 1],
    [[lasting({ _tag: "Kill", node, while: "any" })], 1],
    [[lasting({ _tag: "Jump", node: "leader", millis: rng.between(1, 10) * ttlMillis })], 2]
  ])
}
