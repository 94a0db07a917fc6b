/**
 * Short runs full of faults. Rare states of consensus result from several common faults in quick
 * succession. For example, an isolated leader continues to write, returns when the others have
 * compacted their logs, and loses power before it has persisted what they send it. To reach such
 * states, operators transfer leadership to the node that the next fault affects, clients send many
 * requests to that node, and some disk operations and messages take about an election timeout.
 */
import type { Application, Request } from "../Application.ts"
import { requestOf } from "../Application.ts"
import type { Dice } from "../engine/Dice.ts"
import type { Fault, FaultKind, Operation, Scenario } from "./Scenario.ts"
import type { FaultSequence } from "./SwarmSequences.ts"
import * as SwarmSequences from "./SwarmSequences.ts"

/** When the first fault begins, in election timeouts. There is usually a leader by then. */
const FIRST_TIMEOUTS = 3

/**
 * When a client gives up a request, in election timeouts. This is soon, because the run is short.
 */
const PATIENCE_TIMEOUTS = 6

export const tune = (dice: Dice, scenario: Scenario, application: Application): Scenario => {
  const { nodes } = scenario
  const electionTimeoutMillis = dice.oneOf([150, 150, 200, 300])
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const sequences: Array<FaultSequence> = []
  let atMicros = FIRST_TIMEOUTS * timeoutMicros
  for (let left = dice.between(2, 5); left > 0; left--) {
    const sequence = SwarmSequences.draw(dice, nodes, atMicros, timeoutMicros)
    sequences.push(sequence)
    atMicros = sequence.untilMicros + dice.below(2 * timeoutMicros)
  }
  const faults = sequences.flatMap((sequence) => sequence.faults)
  const others = [...drawDiskDamage(dice, nodes, atMicros), ...drawBusy(dice, nodes, atMicros)]
  const safetyMicros = atMicros + dice.below(timeoutMicros)
  return {
    ...scenario,
    electionTimeoutMillis,
    heartbeatMillis: Math.max(10, Math.floor(electionTimeoutMillis / dice.between(3, 6))),
    requestTimeoutMillis: dice.oneOf([500, 1_000, 2_000]),
    safetyMicros,
    limits: { ...scenario.limits, ...drawLimits(dice) },
    network: drawNetwork(dice, scenario.network, timeoutMicros),
    disk: drawDisk(dice, scenario.disk, timeoutMicros),
    faults: [...faults, ...others].sort((one, other) => one.atMicros - other.atMicros),
    operations: drawOperations(dice, nodes, sequences, application, timeoutMicros)
      .filter((operation) => operation.atMicros < safetyMicros)
  }
}

/** Draws limits that are often far below the defaults, so that nodes reach them all the time. */
const drawLimits = (dice: Dice): Partial<Scenario["limits"]> => ({
  appendBytes: dice.weighted([[1, 2], [dice.between(50, 400), 3], [1 << 20, 2]]),
  inflightAppends: dice.weighted([[1, 1], [dice.between(2, 5), 1], [64, 2]]),
  applyBytes: dice.weighted([[1, 1], [dice.between(50, 400), 1], [1 << 20, 2]]),
  uncommittedBytes: dice.weighted([[dice.between(500, 4_000), 1], [1 << 26, 4]]),
  // `snapshotEntries` is either small enough that nearly every outage spans a snapshot, or too
  // large for any snapshot to be taken.
  snapshotEntries: dice.weighted([
    [dice.between(3, 10), 3],
    [dice.between(10, 40), 3],
    [10_000, 3]
  ]),
  snapshotBytes: 1 << 27,
  trailingEntries: dice.weighted([[0, 2], [dice.between(1, 5), 3], [dice.between(5, 20), 1]]),
  trailingBytes: 1 << 25,
  chunkBytes: dice.weighted([[dice.between(100, 500), 2], [1 << 16, 3]])
})

/**
 * Draws the delays of messages. Reordered messages are delayed so long that about half of them
 * arrive in a later term.
 */
const drawNetwork = (
  dice: Dice,
  network: Scenario["network"],
  timeoutMicros: number
): Scenario["network"] => ({
  ...network,
  delay: {
    leastMicros: dice.between(50, 500),
    meanMicros: dice.weighted([[300, 4], [timeoutMicros >> 5, 3], [timeoutMicros >> 3, 1]])
  },
  dropPerMille: dice.weighted([[0, 3], [20, 2], [100, 1]]),
  duplicatePerMille: dice.weighted([[0, 2], [50, 1]]),
  reorderPerMille: dice.weighted([[0, 1], [50, 2], [200, 1]]),
  heldBack: {
    leastMicros: 1_000,
    meanMicros: Math.floor(timeoutMicros * dice.oneOf([1, 4, 8, 16]) / 4)
  },
  silence: { leastMicros: 100, meanMicros: dice.oneOf([1_000, timeoutMicros, 4 * timeoutMicros]) }
})

const drawDisk = (
  dice: Dice,
  disk: Scenario["disk"],
  timeoutMicros: number
): Scenario["disk"] => ({
  ...disk,
  write: { leastMicros: 0, meanMicros: 0 },
  sync: {
    leastMicros: 50,
    meanMicros: dice.weighted([[200, 4], [timeoutMicros >> 5, 3], [timeoutMicros >> 3, 1]])
  },
  stallPerMille: dice.weighted([[0, 2], [30, 2], [150, 1]]),
  stall: { leastMicros: 1_000, meanMicros: dice.oneOf([timeoutMicros >> 1, 2 * timeoutMicros]) },
  read: {
    leastMicros: 10,
    meanMicros: dice.weighted([
      [50, 2],
      [timeoutMicros >> 6, 2],
      [timeoutMicros >> 4, 2],
      [timeoutMicros >> 2, 1]
    ])
  }
})

/** Share of short runs in which one disk loses or damages synced data. */
const DISK_DAMAGE_PER_MILLE = 250

const drawDiskDamage = (dice: Dice, nodes: number, untilMicros: number): ReadonlyArray<Fault> => {
  if (nodes < 3 || !dice.chance(DISK_DAMAGE_PER_MILLE)) return []
  const _tag = dice.weighted<"Wipe" | "Rot" | "Misdirect">([
    ["Wipe", 5],
    ["Rot", 3],
    ["Misdirect", 1]
  ])
  const atMicros = (untilMicros >> 2) + dice.below(untilMicros >> 1)
  const forMicros = 1 + dice.below(untilMicros >> 3)
  const node = dice.below(nodes)
  const isLast = _tag === "Rot" && dice.chance(700)
  const trouble: FaultKind = isLast ? { _tag, node, isLast } : { _tag, node }
  return [{ atMicros, forMicros, trouble }]
}

/** Share of short runs in which event loops are blocked now and then. */
const BUSY_PER_MILLE = 300

/** Blocks event loops many times, each for about as long as a few messages take. */
const drawBusy = (dice: Dice, nodes: number, untilMicros: number): ReadonlyArray<Fault> => {
  if (!dice.chance(BUSY_PER_MILLE)) return []
  return Array.from({ length: dice.between(10, 60) }, () => ({
    atMicros: dice.below(untilMicros),
    forMicros: 1 + dice.exponential(5_000),
    trouble: { _tag: "Busy", node: dice.below(nodes) }
  }))
}

/** During some fault sequences, requests to random nodes are this many times less frequent. */
const QUIET_TIMES = 4

/**
 * Generates the requests. During each fault sequence, a few requests go to random nodes, and a
 * burst of requests goes to one node (`burst.node`).
 */
const drawOperations = (
  dice: Dice,
  nodes: number,
  sequences: ReadonlyArray<FaultSequence>,
  application: Application,
  timeoutMicros: number
): ReadonlyArray<Operation> => {
  const drafts: Array<readonly [atMicros: number, node: Operation["node"], kind: Request["kind"]]> =
    []
  const gapMicros = Math.floor(timeoutMicros / dice.between(2, 6))
  const writesPerMille = dice.oneOf([300, 600, 900])
  for (const { atMicros, burst, returns, untilMicros } of sequences) {
    const endMicros = untilMicros + timeoutMicros
    // When a node returns after an outage, often send it many reads. It must not answer them from
    // its outdated state while it catches up.
    const readsMostly = returns !== undefined && dice.chance(700)
    const readsMicros = readsMostly ? returns.atMicros : endMicros
    // Sometimes reduce the requests to random nodes. If `burst.node` is an isolated leader, it then
    // appends more entries than the rest of the cluster.
    const meanGapMicros = dice.chance(400) ? QUIET_TIMES * gapMicros : gapMicros
    for (let at = atMicros; at < readsMicros; at += 1 + dice.exponential(meanGapMicros)) {
      drafts.push([at, dice.below(nodes), dice.chance(writesPerMille) ? "write" : "read"])
    }
    if (readsMostly) {
      for (
        let at = readsMicros;
        at < endMicros;
        at += 1 + dice.exponential(timeoutMicros / 10)
      ) {
        drafts.push([at, returns.node, dice.chance(900) ? "read" : "write"])
      }
    }
    const requests = dice.weighted([[dice.between(4, 15), 3], [dice.between(20, 50), 1]])
    for (let left = requests; left > 0; left--) {
      const at = burst.atMicros + dice.below(burst.forMicros)
      drafts.push([at, burst.node, dice.chance(850) ? "write" : "read"])
    }
  }
  drafts.sort(([one], [other]) => one - other)
  const patienceMicros = PATIENCE_TIMEOUTS * timeoutMicros
  return drafts.map(([atMicros, node, kind], at) => {
    const id = at + 1
    const request = requestOf(application, kind, id, () => dice.below)
    return { id, client: id, atMicros, node, request, patienceMicros }
  })
}
