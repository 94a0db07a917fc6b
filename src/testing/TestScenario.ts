/**
 * The conditions in the simulated cluster of a test: the default settings of a node, a good network
 * and good disks. With the option `faults`, the network also loses, repeats and reorders messages,
 * disks stall now and then, and clocks are a little wrong. The seed decides how much.
 */
import type { Fault } from "../api/Faults.ts"
import * as MemoryShares from "../base/MemoryShares.ts"
import { defaults } from "../node/Timeouts.ts"
import { nodeLimits } from "../raft/Limits.ts"
import * as Rng from "../sim/engine/Rng.ts"
import type { ClockConditions, NetworkConditions, Scenario } from "../sim/faults/Scenario.ts"

export interface Options {
  readonly seed: number
  readonly nodes: number
  readonly faults: ReadonlyArray<Fault>
}

export const REQUEST_TIMEOUT_MILLIS = defaults.requestTimeoutMillis

/** How far the wall clock of a machine that uses NTP may be from the real time. */
const SKEW_MILLIS = 250

/** How much faster or slower than real time a clock may run, in parts per million. */
const DRIFT_PARTS_PER_MILLION = 200

export const EXACT_CLOCK: ClockConditions = { skewMillis: 0, driftPartsPerMillion: 0 }

export const GOOD_NETWORK: NetworkConditions = {
  delay: { leastMicros: 200, meanMicros: 300 },
  dropPerMille: 0,
  duplicatePerMille: 0,
  reorderPerMille: 0,
  heldBack: { leastMicros: 1_000, meanMicros: 50_000 },
  isUnordered: false,
  tellsUnreachable: true,
  silence: { leastMicros: 100_000, meanMicros: 500_000 },
  refusal: { leastMicros: 400, meanMicros: 600 }
}

const GOOD_DISK: Scenario["disk"] = {
  read: { leastMicros: 50, meanMicros: 100 },
  write: { leastMicros: 0, meanMicros: 20 },
  sync: { leastMicros: 200, meanMicros: 300 },
  stallPerMille: 0,
  stall: { leastMicros: 10_000, meanMicros: 100_000 },
  survival: "sectors"
}

export const make = ({ faults, nodes, seed }: Options): Scenario => {
  const calm: Scenario = {
    seed,
    nodes,
    spares: 0,
    schedule: { _tag: "Random" },
    granularityMicros: 1,
    windowMicros: 0,
    ...defaults,
    limits: nodeLimits(MemoryShares.ample),
    segmentLimitBytes: 1 << 26,
    snapshotBlockBytes: 20_000,
    network: GOOD_NETWORK,
    disk: GOOD_DISK,
    clocks: [],
    memory: [],
    faults: [],
    operations: [],
    safetyMicros: 0
  }
  const { clocks, disk, network } = disturb(Rng.make(seed, "conditions of a test"), calm)
  return {
    ...calm,
    ...(faults.includes("messages") && { network }),
    ...(faults.includes("disk") && { disk }),
    ...(faults.includes("clock") && { clocks })
  }
}

const disturb = (rng: Rng.Rng, calm: Scenario): Scenario => ({
  ...calm,
  network: {
    ...calm.network,
    dropPerMille: rng.below(20),
    duplicatePerMille: rng.below(20),
    reorderPerMille: rng.below(50)
  },
  disk: { ...calm.disk, stallPerMille: rng.below(5) },
  clocks: Array.from({ length: calm.nodes }, () => ({
    skewMillis: rng.between(-SKEW_MILLIS, SKEW_MILLIS),
    driftPartsPerMillion: rng.between(-DRIFT_PARTS_PER_MILLION, DRIFT_PARTS_PER_MILLION)
  }))
})
