/**
 * Short runs full of faults. Rare states of consensus result from several common faults in quick
 * succession. For example, an isolated leader continues to write, returns when the others have
 * compacted their logs, and loses power before it has persisted what they send it. To reach such
 * states, operators transfer leadership to the node that the next fault affects, clients send many
 * requests to that node, and some disk operations and messages take about an election timeout.
 */
import type { Application, Request } from "../Application.ts"
import { requestOf } from "../Application.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Operation, Scenario } from "./Scenario.ts"
import type { FaultSequence } from "./SwarmSequences.ts"
import * as SwarmSequences from "./SwarmSequences.ts"

/** When the first fault begins, in election timeouts. There is usually a leader by then. */
const FIRST_TIMEOUTS = 3

/**
 * When a client gives up a request, in election timeouts. This is soon, because the run is short.
 */
const MAX_WAIT_TIMEOUTS = 6

export const tune = (rng: Rng, scenario: Scenario, application: Application): Scenario => {
  const { nodes } = scenario
  const electionTimeoutMillis = rng.oneOf([150, 150, 200, 300])
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const sequences: Array<FaultSequence> = []
  let atMicros = FIRST_TIMEOUTS * timeoutMicros
  for (let left = rng.between(2, 5); left > 0; left--) {
    const sequence = SwarmSequences.draw(rng, nodes, atMicros, timeoutMicros)
    sequences.push(sequence)
    atMicros = sequence.untilMicros + rng.below(2 * timeoutMicros)
  }
  const faults = sequences.flatMap((sequence) => sequence.faults)
  const others = [...drawDiskDamage(rng, nodes, atMicros), ...drawBusy(rng, nodes, atMicros)]
  const safetyMicros = atMicros + rng.below(timeoutMicros)
  return {
    ...scenario,
    electionTimeoutMillis,
    heartbeatMillis: Math.max(10, Math.floor(electionTimeoutMillis / rng.between(3, 6))),
    requestTimeoutMillis: rng.oneOf([500, 1_000, 2_000]),
    safetyMicros,
    limits: { ...scenario.limits, ...drawLimits(rng) },
    network: drawNetwork(rng, scenario.network, timeoutMicros),
    disk: drawDisk(rng, scenario.disk, timeoutMicros),
    faults: [...faults, ...others].sort((one, other) => one.atMicros - other.atMicros),
    operations: drawOperations(rng, nodes, sequences, application, timeoutMicros)
      .filter((operation) => operation.atMicros < safetyMicros)
  }
}

/** Draws limits that are often far below the defaults, so that nodes reach them all the time. */
const drawLimits = (rng: Rng): Partial<Scenario["limits"]> => ({
  appendBytes: rng.weighted([[1, 2], [rng.between(50, 400), 3], [1 << 20, 2]]),
  inflightAppends: rng.weighted([[1, 1], [rng.between(2, 5), 1], [64, 2]]),
  applyBytes: rng.weighted([[1, 1], [rng.between(50, 400), 1], [1 << 20, 2]]),
  uncommittedBytes: rng.weighted([[rng.between(500, 4_000), 1], [1 << 26, 4]]),
  // `snapshotEntries` is either small enough that nearly every outage spans a snapshot, or too
  // large for any snapshot to be taken.
  snapshotEntries: rng.weighted([
    [rng.between(3, 10), 3],
    [rng.between(10, 40), 3],
    [10_000, 3]
  ]),
  snapshotBytes: 1 << 27,
  trailingEntries: rng.weighted([[0, 2], [rng.between(1, 5), 3], [rng.between(5, 20), 1]]),
  trailingBytes: 1 << 25,
  chunkBytes: rng.weighted([[rng.between(100, 500), 2], [1 << 16, 3]])
})

/**
 * Draws the delays of messages. Reordered messages are delayed so long that about half of them
 * arrive in a later term.
 */
const drawNetwork = (
  rng: Rng,
  network: Scenario["network"],
  timeoutMicros: number
): Scenario["network"] => ({
  ...network,
  delay: {
    leastMicros: rng.between(50, 500),
    meanMicros: rng.weighted([[300, 4], [timeoutMicros >> 5, 3], [timeoutMicros >> 3, 1]])
  },
  dropPerMille: rng.weighted([[0, 3], [20, 2], [100, 1]]),
  duplicatePerMille: rng.weighted([[0, 2], [50, 1]]),
  reorderPerMille: rng.weighted([[0, 1], [50, 2], [200, 1]]),
  heldBack: {
    leastMicros: 1_000,
    meanMicros: Math.floor(timeoutMicros * rng.oneOf([1, 4, 8, 16]) / 4)
  },
  silence: { leastMicros: 100, meanMicros: rng.oneOf([1_000, timeoutMicros, 4 * timeoutMicros]) }
})

const drawDisk = (
  rng: Rng,
  disk: Scenario["disk"],
  timeoutMicros: number
): Scenario["disk"] => ({
  ...disk,
  write: { leastMicros: 0, meanMicros: 0 },
  sync: {
    leastMicros: 50,
    meanMicros: rng.weighted([[200, 4], [timeoutMicros >> 5, 3], [timeoutMicros >> 3, 1]])
  },
  stallPerMille: rng.weighted([[0, 2], [30, 2], [150, 1]]),
  stall: { leastMicros: 1_000, meanMicros: rng.oneOf([timeoutMicros >> 1, 2 * timeoutMicros]) },
  read: {
    leastMicros: 10,
    meanMicros: rng.weighted([
      [50, 2],
      [timeoutMicros >> 6, 2],
      [timeoutMicros >> 4, 2],
      [timeoutMicros >> 2, 1]
    ])
  }
})

/** Share of short runs in which one disk loses or damages synced data. */
const DISK_DAMAGE_PER_MILLE = 250

const drawDiskDamage = (rng: Rng, nodes: number, untilMicros: number): ReadonlyArray<Fault> => {
  if (nodes < 3 || !rng.chance(DISK_DAMAGE_PER_MILLE)) return []
  const _tag = rng.weighted<"Wipe" | "Rot" | "Misdirect">([
    ["Wipe", 5],
    ["Rot", 3],
    ["Misdirect", 1]
  ])
  const atMicros = (untilMicros >> 2) + rng.below(untilMicros >> 1)
  const forMicros = 1 + rng.below(untilMicros >> 3)
  const node = rng.below(nodes)
  const isLast = _tag === "Rot" && rng.chance(700)
  const trouble: FaultKind = isLast ? { _tag, node, isLast } : { _tag, node }
  return [{ atMicros, forMicros, trouble }]
}

/** Share of short runs in which event loops are blocked now and then. */
const BUSY_PER_MILLE = 300

/** Blocks event loops many times, each for about as long as a few messages take. */
const drawBusy = (rng: Rng, nodes: number, untilMicros: number): ReadonlyArray<Fault> => {
  if (!rng.chance(BUSY_PER_MILLE)) return []
  return Array.from({ length: rng.between(10, 60) }, () => ({
    atMicros: rng.below(untilMicros),
    forMicros: 1 + rng.exponential(5_000),
    trouble: { _tag: "Busy", node: rng.below(nodes) }
  }))
}

/** During some fault sequences, requests to random nodes are this many times less frequent. */
const QUIET_TIMES = 4

/**
 * Generates the requests. During each fault sequence, a few requests go to random nodes, and a
 * burst of requests goes to one node (`burst.node`).
 */
const drawOperations = (
  rng: Rng,
  nodes: number,
  sequences: ReadonlyArray<FaultSequence>,
  application: Application,
  timeoutMicros: number
): ReadonlyArray<Operation> => {
  const drafts: Array<readonly [atMicros: number, node: Operation["node"], kind: Request["kind"]]> =
    []
  const gapMicros = Math.floor(timeoutMicros / rng.between(2, 6))
  const writesPerMille = rng.oneOf([300, 600, 900])
  for (const { atMicros, burst, returns, untilMicros } of sequences) {
    const endMicros = untilMicros + timeoutMicros
    // When a node returns after an outage, often send it many reads. It must not answer them from
    // its outdated state while it catches up.
    const readsMostly = returns !== undefined && rng.chance(700)
    const readsMicros = readsMostly ? returns.atMicros : endMicros
    // Sometimes reduce the requests to random nodes. If `burst.node` is an isolated leader, it then
    // appends more entries than the rest of the cluster.
    const meanGapMicros = rng.chance(400) ? QUIET_TIMES * gapMicros : gapMicros
    for (let at = atMicros; at < readsMicros; at += 1 + rng.exponential(meanGapMicros)) {
      drafts.push([at, rng.below(nodes), rng.chance(writesPerMille) ? "write" : "read"])
    }
    if (readsMostly) {
      for (
        let at = readsMicros;
        at < endMicros;
        at += 1 + rng.exponential(timeoutMicros / 10)
      ) {
        drafts.push([at, returns.node, rng.chance(900) ? "read" : "write"])
      }
    }
    const requests = rng.weighted([[rng.between(4, 15), 3], [rng.between(20, 50), 1]])
    for (let left = requests; left > 0; left--) {
      const at = burst.atMicros + rng.below(burst.forMicros)
      drafts.push([at, burst.node, rng.chance(850) ? "write" : "read"])
    }
  }
  drafts.sort(([one], [other]) => one - other)
  const patienceMicros = MAX_WAIT_TIMEOUTS * timeoutMicros
  return drafts.map(([atMicros, node, kind], at) => {
    const id = at + 1
    const request = requestOf(application, kind, id, () => rng.below)
    return { id, client: id, atMicros, node, request, patienceMicros }
  })
}
