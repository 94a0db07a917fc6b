/**
 * Generates runs in which one disk hangs for long, while its node applies committed entries ahead
 * of it (docs/adr/0056-apply-ahead.md, oracles/HungDiskOracle.ts).
 */
import * as Command from "../../contract/Command.ts"
import { defaultLimits } from "../../raft/Limits.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Operation, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"
import * as SwarmLeases from "./SwarmLeases.ts"
import * as SwarmLimits from "./SwarmLimits.ts"

export const NODES_LEAST = 3

const TIMEOUTS = { electionTimeoutMillis: 300, heartbeatMillis: 50, requestTimeoutMillis: 2_000 }
const TIMEOUT_MICROS = 1_000 * TIMEOUTS.electionTimeoutMillis

/** The times of each episode, in election timeouts. The first begins when there is a leader. */
const EPISODE = { first: 4, hang: 2, event: 5, recovery: 13, end: 16 } as const
const EPISODES = 2
const WRITES_PER_TIMEOUT = 6

/** The writes of one election timeout are larger than `BULK_BYTES`. */
const LARGE_VALUE_BYTES = 1_000

/** Turns a run of the cache into episodes in which one disk hangs, with or without writes. */
export const tune = (rng: Rng, drawn: Scenario): Scenario => {
  const quiet = SwarmLeases.quiet(rng, drawn)
  const starts = range(EPISODES).map((at) => EPISODE.first + at * EPISODE.end)
  const writes = starts.flatMap((start) => rng.chance(250) ? [] : writesFrom(rng, drawn, start))
  return {
    ...quiet,
    ...TIMEOUTS,
    isHungDiskTest: true,
    granularityMicros: 1,
    windowMicros: 0,
    limits: {
      ...SwarmLimits.draw(drawn.seed),
      aheadBytes: rng.oneOf([4_000, 1_000_000, 1_000_000]),
      inflightAppends: rng.oneOf([2, 8]),
      inflightBytes: rng.oneOf([2_000, defaultLimits.inflightBytes]),
      snapshotEntries: rng.oneOf([30, defaultLimits.snapshotEntries])
    },
    network: { ...quiet.network, isUnordered: false, tellsUnreachable: true },
    safetyMicros: (EPISODE.first + EPISODES * EPISODE.end) * TIMEOUT_MICROS,
    faults: starts.flatMap((start) => faultsFrom(rng, drawn, start)),
    operations: writes.map((each, at) => ({ ...each, id: at + 1, client: at + 1 }))
  }
}

const writesFrom = (
  rng: Rng,
  { nodes }: Scenario,
  start: number
): ReadonlyArray<Omit<Operation, "client" | "id">> => {
  const valueBytes = rng.oneOf([1, LARGE_VALUE_BYTES])
  return range(EPISODE.recovery * WRITES_PER_TIMEOUT).map((at) => {
    const atMicros = start * TIMEOUT_MICROS + at * (TIMEOUT_MICROS / WRITES_PER_TIMEOUT)
    const words = Command.words("set", "k1", `${atMicros}`.padEnd(valueBytes, "v"))
    const request = { kind: "write", bytes: Command.encodeCall(words) } as const
    return { atMicros, node: rng.below(nodes), request, patienceMicros: undefined }
  })
}

const faultsFrom = (rng: Rng, { nodes }: Scenario, start: number): ReadonlyArray<Fault> => {
  const [leader, hung, other] = rng.shuffle(range(nodes)) as [number, number, number]
  const { event, hang, recovery } = EPISODE
  const fault = (from: number, timeouts: number, trouble: FaultKind): Fault => ({
    atMicros: Math.round((start + from) * TIMEOUT_MICROS),
    forMicros: Math.round(timeouts * TIMEOUT_MICROS),
    trouble
  })
  const transfer = (from: number, to: number | "chosen"): Fault =>
    fault(from, 1, { _tag: "Transfer", node: "leader", to })
  const events = rng.oneOf([
    [transfer(event, hung)],
    [transfer(event, hung)],
    // The hung node is the first to answer a heartbeat.
    [
      fault(event - 1 / 6, 1 / 5, { _tag: "Clog", links: [[other, leader]] }),
      transfer(event, "chosen")
    ],
    [fault(event, 1, { _tag: "Stop", node: leader })],
    // Each leader sends the hung node another window.
    range(4).map((at) => transfer(event + at, at % 2 === 0 ? other : leader)),
    // The next leader finds the hung node so far behind that its probe has no entries.
    [fault(event, 1, { _tag: "Isolate", node: hung, direction: "in" }), transfer(event + 1, other)],
    // No event: the hung node is the leader.
    []
  ])
  // The power cut loses entries that the node has applied.
  const crash = fault(recovery - 1, 1, { _tag: "Crash", node: hung, while: "any" })
  return [
    transfer(0, events.length === 0 ? hung : leader),
    fault(hang, recovery - hang, { _tag: "Stall", node: hung }),
    ...events,
    ...rng.chance(300) ? [crash] : []
  ]
}
