/**
 * Generates scenarios that test read leases (raft/reads/ReadLease.ts). Node 0 leads, the followers
 * hold leases, and clients write. Then one thing happens against which a rule of these leases
 * guards. SwarmLocalReads.ts adds the reads.
 */
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import type { Application, Request } from "../Application.ts"
import { requestOf } from "../Application.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Link, Operation, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"
import * as SwarmLeases from "./SwarmLeases.ts"

export const NODES_LEAST = 3

const LEADER = 0
const TIMEOUT_MILLIS = 500
const TIMEOUT_MICROS = 1_000 * TIMEOUT_MILLIS
const PROBES = 4

/** The length of a probe in election timeouts, including the time to recover from it. */
const PROBE_TIMEOUTS = 6

/** Share of the runs in which the voters are replaced by some with a shorter election timeout. */
const REPLACEMENTS_PER_MILLE = 300

/** Sends requests to the leader, at even distances. */
type Send = (at: number, length: number, count: number) => void

/** One test. Its times are in election timeouts since its beginning. */
interface Probe {
  readonly rng: Rng
  /** A follower, and the other ones. */
  readonly holder: number
  readonly others: ReadonlyArray<number>
  readonly fault: (at: number, length: number, trouble: FaultKind) => void
  readonly writes: Send
  readonly reads: Send
}

export const tune = (rng: Rng, drawn: Scenario, application: Application): Scenario => {
  const faults: Array<Fault> = []
  const operations: Array<Operation> = []
  const probeAt = (start: number): Probe => {
    const [holder = 1, ...others] = rng.shuffle([...range(drawn.nodes)].slice(1))
    const offsetMicros = rng.below(TIMEOUT_MICROS >> 1)
    const micros = (at: number): number => offsetMicros + Math.floor((start + at) * TIMEOUT_MICROS)
    const fault: Probe["fault"] = (at, length, trouble) =>
      void faults.push({
        atMicros: micros(at),
        forMicros: 1 + micros(at + length) - micros(at),
        trouble
      })
    const send = (kind: Request["kind"]): Send => (at, length, count) => {
      for (const nth of range(count)) {
        const id = 1 + operations.length
        const request = requestOf(application, kind, id, () => rng.below)
        const node = kind === "read" ? "leader" : LEADER
        const atMicros = micros(at + nth * length / count)
        operations.push({ id, client: id, atMicros, node, request, patienceMicros: TIMEOUT_MICROS })
      }
    }
    fault(-1.5, 0, { _tag: "Transfer", node: "leader", to: LEADER })
    return { rng, holder, others, fault, writes: send("write"), reads: send("read") }
  }
  const quiet = SwarmLeases.quiet(rng, drawn)
  const isReplacement = rng.chance(REPLACEMENTS_PER_MILLE)
  if (isReplacement) replacedVoters(probeAt(4 * LONGER_TIMES), drawn.nodes)
  else {
    // In a smaller cluster, nobody can be elected without the leader and the holder.
    const kinds = [...drawn.nodes >= 5 ? [fadingMajority] : [], ...rng.shuffle([...KINDS])]
    for (const nth of range(PROBES)) kinds[nth]!(probeAt(4 + nth * PROBE_TIMEOUTS))
  }
  // On a slow network, requests and grants are under way for some ticks.
  const delay = { leastMicros: rng.oneOf([100, 100, 25_000]), meanMicros: 200 }
  const scenario: Scenario = {
    ...quiet,
    network: { ...quiet.network, delay },
    electionTimeoutMillis: TIMEOUT_MILLIS,
    // With few heartbeats, the leader's own lease limits the length of a read lease.
    heartbeatMillis: rng.oneOf([50, 150]),
    safetyMicros: (2 + PROBES * PROBE_TIMEOUTS) * TIMEOUT_MICROS,
    faults: faults.sort((one, other) => one.atMicros - other.atMicros),
    operations: operations.sort((one, other) => one.atMicros - other.atMicros)
  }
  return isReplacement ? withSpares(scenario) : scenario
}

const between = (node: number, others: ReadonlyArray<number>): ReadonlyArray<Link> =>
  others.flatMap((other): ReadonlyArray<Link> => [[node, other], [other, node]])

/** The leader must wait for a holder until its lease has ended, and no longer. */
const lostHolder = ({ rng, fault, holder: node, writes }: Probe): void => {
  const length = rng.between(3, 15) / 10
  const trouble = rng.oneOf<FaultKind>([
    { _tag: "Isolate", node, direction: "both" },
    { _tag: "Isolate", node, direction: "both" },
    { _tag: "Pause", node },
    { _tag: "Crash", node, while: "any" }
  ])
  fault(0, length, trouble)
  writes(-0.2, 1.5, 10)
}

/** The holder answers heartbeats and acknowledges nothing. */
const hangingDisk = ({ fault, holder, writes }: Probe): void => {
  fault(0, 4, { _tag: "Stall", node: holder })
  writes(0, 4, 8)
}

/** A follower that has lost its lease misses a write just before it asks for the next one. */
const returningHolder = ({ fault, holder, writes }: Probe): void => {
  fault(0, 1.3, { _tag: "Isolate", node: holder, direction: "in" })
  writes(1.2, 0.08, 2)
}

/** The leader steps down while it has grants, and all other voters are free but the holders. */
const deposedLeader = ({ fault, others, writes }: Probe): void => {
  fault(-0.5, 4.5, {
    _tag: "Cut",
    links: between(LEADER, others.slice(0, (others.length + 1) >> 1))
  })
  fault(0, 4, { _tag: "Stall", node: LEADER })
  writes(0, 0.1, 1)
}

/** The leader's lease rests on ever older rounds, while the holder still asks for renewals. */
const fadingMajority = ({ fault, others }: Probe): void =>
  fault(0, 2, { _tag: "Cut", links: between(LEADER, others) })

/** The holder does not hear that it should give its lease back. */
const deafHolder = ({ fault, holder, others: [to = LEADER], writes }: Probe): void => {
  fault(0, 1, { _tag: "Isolate", node: holder, direction: "both" })
  fault(0.02, 0, { _tag: "Transfer", node: LEADER, to })
  writes(0.1, 0.5, 4)
}

/** The holder gives its lease back, and then receives its last grants again. */
const repeatedGrants = ({ fault, holder, others, writes }: Probe): void => {
  fault(-0.4, 0.55, { _tag: "Echo", links: [[LEADER, holder]] })
  fault(-0.1, 1, { _tag: "Cut", links: between(holder, others) })
  fault(0, 0, { _tag: "Transfer", node: LEADER, to: others[0]! })
  writes(0.1, 0.5, 4)
}

/** A transfer fails, the holder gets a new lease, and the leader hears again of the old return. */
const repeatedReturn = ({ fault, holder, others: [to = LEADER], writes }: Probe): void => {
  fault(-0.3, 0.2, { _tag: "Isolate", node: to, direction: "in" })
  fault(-0.3, 2, { _tag: "Stall", node: to })
  writes(-0.25, 0.1, 1)
  fault(0, 2.5, { _tag: "Echo", links: [[holder, LEADER]] })
  fault(0, 0, { _tag: "Transfer", node: LEADER, to })
  fault(2.45, 1, { _tag: "Cut", links: [[LEADER, holder]] })
  writes(2.5, 0.2, 4)
}

/** A restarted holder, which the leader does not hear, receives the grants of its last process. */
const inheritedGrants = ({ fault, holder, writes }: Probe): void => {
  const kill: FaultKind = { _tag: "Kill", node: holder, while: "any" }
  fault(-1, 0, kill)
  fault(-1, 4, { _tag: "Echo", links: [[LEADER, holder]] })
  fault(1.5, 0, kill)
  fault(2, 2, { _tag: "Clog", links: [[holder, LEADER]] })
  writes(3, 0.3, 4)
}

const KINDS = [
  lostHolder,
  lostHolder,
  lostHolder,
  hangingDisk,
  returningHolder,
  deposedLeader,
  deafHolder,
  repeatedGrants,
  repeatedReturn,
  inheritedGrants
]

const SPARES = 2

/** The election timeout of the old voters is this many times that of the new ones. */
const LONGER_TIMES = 3

/**
 * The spares replace all followers, and the leader is then cut off. They are free to vote long
 * before the promises of the old voters end, on which the leases rest.
 */
const replacedVoters = ({ rng, fault, reads }: Probe, members: number): void => {
  const order = [...range(members + SPARES)].toReversed()
  const change = { add: SPARES, remove: members - 1, order, isLeaderFirst: false }
  fault(0, 0, { _tag: "ChangeMembers", node: LEADER, ...change })
  if (rng.chance(500)) {
    // A holder misses the recall, and the rounds of reads let the spares catch up at once.
    fault(0, 6, { _tag: "Cut", links: [[LEADER, 1]] })
    reads(0.02, 0.1, 4)
  }
  fault(rng.oneOf([0.3, 0.5, 0.8, 2.5]), 6, { _tag: "Isolate", node: LEADER, direction: "both" })
}

const withSpares = (scenario: Scenario): Scenario => {
  const { clocks, nodes } = scenario
  const all = [...range(nodes + SPARES)]
  return {
    ...scenario,
    nodes: all.length,
    spares: SPARES,
    electionTimeoutMillis: LONGER_TIMES * TIMEOUT_MILLIS,
    heartbeatMillis: TIMEOUT_MILLIS / 2,
    clocks: all.map((node) => clocks[node % nodes]!),
    starts: all.map((node) => [{
      featureLevel: FeatureLevel.NEWEST,
      electionTimeoutMillis: (node < nodes ? LONGER_TIMES : 1) * TIMEOUT_MILLIS
    }])
  }
}
