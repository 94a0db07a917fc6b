/**
 * Generates scenarios that test leader leases. The leader is isolated, paused, or asked to transfer
 * its leadership. Or it loses the followers that promised not to vote for another node. Around the
 * election of the next leader, clients send writes and lease reads to all nodes. A lease that is
 * slightly too long causes errors only at that time, and other runs hardly ever reach such a state.
 */
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import type { Application, Request } from "../Application.ts"
import { requestOf } from "../Application.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Fault, Link, Operation, Scenario } from "./Scenario.ts"

/**
 * Number of instants around each fault at which clients send one write and two reads. If several
 * nodes believe that they lead, one read goes to the one with the lowest term, to test its lease.
 */
const INSTANTS = 40

/** The largest clock drift that Swarm.ts draws. */
const DRIFT_PARTS_PER_MILLION = 100_000

interface Probe {
  readonly faults: ReadonlyArray<Fault>
  /** When clients begin to send requests, and for how long they do. */
  readonly fromMicros: number
  readonly forMicros: number
}

/** Makes the network reliable and the disks fast, and lets clocks drift as much as they may. */
export const quiet = (rng: Rng, scenario: Scenario): Scenario => ({
  ...scenario,
  network: {
    ...scenario.network,
    delay: { leastMicros: 100, meanMicros: 200 },
    dropPerMille: 0,
    reorderPerMille: 0
  },
  disk: {
    ...scenario.disk,
    read: { leastMicros: 0, meanMicros: 20 },
    write: { leastMicros: 0, meanMicros: 0 },
    sync: { leastMicros: 100, meanMicros: 100 },
    stallPerMille: 0
  },
  clocks: scenario.clocks.map((clock) => ({
    ...clock,
    driftPartsPerMillion: rng.oneOf([-DRIFT_PARTS_PER_MILLION, DRIFT_PARTS_PER_MILLION])
  }))
})

/** Turns the run into a series of lease tests without other faults. */
export const tune = (rng: Rng, scenario: Scenario, application: Application): Scenario => {
  const { nodes } = scenario
  const electionTimeoutMillis = 500
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const changesTimeout = rng.chance(CHANGES_PER_MILLE)
  const probes = changesTimeout
    ? drawTimeoutChange(rng, nodes, timeoutMicros)
    : drawProbes(rng, nodes, timeoutMicros)
  return {
    ...quiet(rng, scenario),
    ...(changesTimeout ? { starts: startsWithChange(nodes, electionTimeoutMillis) } : {}),
    electionTimeoutMillis,
    heartbeatMillis: 50,
    safetyMicros: 24 * timeoutMicros,
    faults: probes.flatMap(({ faults }) => faults)
      .sort((one, other) => one.atMicros - other.atMicros),
    operations: drawOperations(rng, nodes, probes, application, timeoutMicros)
  }
}

const drawProbes = (rng: Rng, nodes: number, timeoutMicros: number): ReadonlyArray<Probe> => {
  const probes: Array<Probe> = []
  for (let at = 3; at < 23; at += 5) {
    probes.push(
      drawProbe(rng, nodes, at * timeoutMicros + rng.below(timeoutMicros), timeoutMicros)
    )
  }
  return probes
}

/**
 * Share of the lease tests in which an operator changes the election timeout while leases rely on
 * it.
 */
const CHANGES_PER_MILLE = 250

/** If a run changes the election timeout, the old timeout is this many times the new one. */
const LONGER_TIMES = 3

/**
 * The settings for each start of each node, in a run in which the election timeout becomes shorter.
 * Node 0 always keeps the longer timeout. The others have the shorter one from their first restart
 * on.
 */
const startsWithChange = (
  nodes: number,
  electionTimeoutMillis: number
): NonNullable<Scenario["starts"]> => {
  const { NEWEST: featureLevel } = FeatureLevel
  const long = { featureLevel, electionTimeoutMillis: LONGER_TIMES * electionTimeoutMillis }
  const short = { featureLevel, electionTimeoutMillis }
  return Array.from({ length: nodes }, (_, node) => node === 0 ? [long] : [long, short])
}

/**
 * Makes node 0 the leader and isolates it, three times. During the first isolation, all other nodes
 * restart with the shorter election timeout.
 */
const drawTimeoutChange = (
  rng: Rng,
  nodes: number,
  timeoutMicros: number
): ReadonlyArray<Probe> =>
  [9, 14, 19].map((at, probe) => {
    const atMicros = at * timeoutMicros + rng.below(timeoutMicros)
    const restarts = Array.from({ length: nodes - 1 }, (_, other): Fault => ({
      atMicros,
      forMicros: 1,
      trouble: { _tag: "Kill", node: 1 + other, while: "any" }
    }))
    return {
      fromMicros: atMicros + timeoutMicros,
      forMicros: Math.floor(1.4 * timeoutMicros),
      faults: [
        {
          atMicros: atMicros - timeoutMicros,
          forMicros: 1,
          trouble: { _tag: "Transfer", node: "leader", to: 0 }
        },
        {
          atMicros,
          forMicros: Math.floor(2.5 * timeoutMicros),
          trouble: { _tag: "Isolate", node: 0, direction: "both" }
        },
        ...(probe === 0 ? restarts : [])
      ]
    }
  })

const drawProbe = (rng: Rng, nodes: number, atMicros: number, timeoutMicros: number): Probe => {
  const kind = rng.oneOf([
    isolated,
    isolated,
    paused,
    transferred,
    lateTimeoutNow,
    lateTimeoutNow,
    lateResponses,
    restartedVoter
  ])
  return kind(rng, nodes, atMicros, timeoutMicros)
}

type Kind = (rng: Rng, nodes: number, atMicros: number, timeoutMicros: number) => Probe

const around = (timeoutMicros: number, atMicros: number) => ({
  fromMicros: atMicros + Math.floor(0.8 * timeoutMicros),
  forMicros: timeoutMicros
})

const isolated: Kind = (rng, _, atMicros, timeoutMicros) => ({
  ...around(timeoutMicros, atMicros),
  faults: [{
    atMicros,
    forMicros: 2 * timeoutMicros,
    trouble: { _tag: "Isolate", node: "leader", direction: rng.oneOf(["both", "out"]) }
  }]
})

const paused: Kind = (rng, _, atMicros, timeoutMicros) => {
  const forMicros = timeoutMicros + rng.below(2 * timeoutMicros)
  return {
    fromMicros: atMicros + forMicros - (timeoutMicros >> 2),
    forMicros: timeoutMicros >> 1,
    faults: [{ atMicros, forMicros, trouble: { _tag: "Pause", node: "leader" } }]
  }
}

/**
 * Starts a leadership transfer, and isolates the leader shortly afterwards. By then the leader may
 * have sent `TimeoutNow`.
 */
const transferred: Kind = (rng, nodes, atMicros, timeoutMicros) => ({
  fromMicros: atMicros,
  forMicros: timeoutMicros >> 1,
  faults: [
    {
      atMicros,
      forMicros: 1,
      trouble: {
        _tag: "Transfer",
        node: "leader",
        to: rng.oneOf<number | "chosen">(["chosen", rng.below(nodes)])
      }
    },
    {
      atMicros: atMicros + rng.between(50, 600),
      forMicros: 2 * timeoutMicros,
      trouble: { _tag: "Isolate", node: "leader", direction: "both" }
    }
  ]
})

/**
 * The successor receives `TimeoutNow` after the leader has given up the transfer, and the leader is
 * then isolated.
 */
const lateTimeoutNow: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const to = rng.below(nodes)
  const waitMicros = timeoutMicros + rng.below(timeoutMicros >> 1)
  const cutMicros = atMicros + waitMicros + rng.below(2_000)
  return {
    fromMicros: cutMicros,
    forMicros: Math.floor(0.8 * timeoutMicros),
    faults: [
      {
        atMicros: atMicros - 1_000,
        forMicros: waitMicros + 1_000,
        trouble: { _tag: "Clog", links: between(to, nodes, false) }
      },
      { atMicros, forMicros: 1, trouble: { _tag: "Transfer", node: "leader", to } },
      {
        atMicros: cutMicros,
        forMicros: 2 * timeoutMicros,
        trouble: { _tag: "Isolate", node: "leader", direction: "both" }
      }
    ]
  }
}

const between = (from: number, nodes: number, isOut: boolean): ReadonlyArray<Link> =>
  Array.from({ length: nodes }, (_, other): Link => isOut ? [from, other] : [other, from])
    .filter(([one, other]) => one !== other)

/**
 * Picks a random node, which may be the leader. Delays the messages to that node for a long time.
 * Shortly after the delay begins, also drops the messages from that node.
 */
const lateResponses: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const leader = rng.below(nodes)
  const links = between(leader, nodes, false)
  return {
    ...around(timeoutMicros, atMicros),
    faults: [
      {
        atMicros: atMicros - (timeoutMicros >> 2),
        forMicros: (timeoutMicros >> 2) + Math.floor(0.7 * timeoutMicros),
        trouble: { _tag: "Clog", links }
      },
      {
        atMicros,
        forMicros: 2 * timeoutMicros,
        trouble: { _tag: "Cut", links: between(leader, nodes, true) }
      }
    ]
  }
}

/**
 * Picks two random nodes, A and B. Cuts A off from all nodes except B. If A is the leader, the
 * remaining nodes start an election. Then restarts B and cuts it off from A, too. B must not vote
 * for another node while A's lease relies on B.
 */
const restartedVoter: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const [leader = 0, voter = 0] = rng.shuffle(Array.from({ length: nodes }, (_, at) => at))
  const all = [...between(leader, nodes, true), ...between(leader, nodes, false)]
  const rest = all.filter((link) => !link.includes(voter))
  const own = all.filter((link) => link.includes(voter))
  const laterMicros = atMicros + timeoutMicros + rng.below(timeoutMicros >> 1)
  return {
    fromMicros: laterMicros,
    forMicros: timeoutMicros >> 1,
    faults: [
      { atMicros, forMicros: 4 * timeoutMicros, trouble: { _tag: "Cut", links: rest } },
      {
        atMicros: laterMicros,
        forMicros: 1,
        trouble: { _tag: "Kill", node: voter, while: "any" }
      },
      { atMicros: laterMicros, forMicros: timeoutMicros, trouble: { _tag: "Cut", links: own } }
    ]
  }
}

const drawOperations = (
  rng: Rng,
  nodes: number,
  probes: ReadonlyArray<Probe>,
  application: Application,
  patienceMicros: number
): ReadonlyArray<Operation> => {
  const operations: Array<Operation> = []
  const add = (kind: Request["kind"], node: Operation["node"], atMicros: number): void => {
    const id = 1 + operations.length
    const request = requestOf(application, kind, id, () => rng.below)
    const own = { id, client: id, atMicros, node, request, patienceMicros }
    operations.push(request.kind === "read" ? { ...own, reads: "lease" } : own)
  }
  for (const { forMicros, fromMicros } of probes) {
    for (let at = 0; at < INSTANTS; at++) {
      const instant = fromMicros + Math.floor(at * forMicros / INSTANTS)
      add("write", rng.below(nodes), instant)
      add("read", "leader", instant)
      add("read", rng.below(nodes), instant)
    }
  }
  return operations.sort((one, other) => one.atMicros - other.atMicros)
}
