/**
 * Runs begin with the limits of a real node, and draw sizes that a short run reaches. A few runs
 * turn features off, as a node without a disk or a program on the core alone does.
 */
import * as MemoryShares from "../../base/MemoryShares.ts"
import type { Limits } from "../../raft/Limits.ts"
import { defaultLimits, nodeLimits } from "../../raft/Limits.ts"
import * as Rng from "../engine/Rng.ts"
import type { Scenario } from "./Scenario.ts"

const TURNED_OFF_PER_MILLE = 150

/** The limits whose default turns a feature off. */
const FEATURES = ["aheadBytes", "leaseIdleTimeouts", "retentionFactor", "tailBytes"] as const

export const draw = (seed: number): Limits => {
  const rng = Rng.make(seed, "sizes")
  const real = nodeLimits(MemoryShares.ample)
  return {
    ...real,
    // Room for a few entries, for some dozens, and for all entries of a run.
    aheadBytes: rng.oneOf([300, 4_000, real.aheadBytes]),
    windowsBytes: rng.oneOf([1_000, 4_000, real.windowsBytes]),
    retentionFactor: rng.oneOf([1, real.retentionFactor]),
    roundsPerTick: rng.oneOf([1, real.roundsPerTick]),
    // The greatest value makes rounds narrow with any heartbeat interval.
    narrowRoundTicks: rng.oneOf([2, real.narrowRoundTicks, 100]),
    leaseIdleTimeouts: rng.oneOf([1, 3, real.leaseIdleTimeouts])
  }
}

/** Tests of failovers and of hung disks keep all features, because their oracles need them. */
export const turnOff = (rng: Rng.Rng, scenario: Scenario): Scenario => {
  const needsAll = scenario.isFailoverTest ?? scenario.isHungDiskTest
  if (needsAll || !rng.chance(TURNED_OFF_PER_MILLE)) return scenario
  const limits = { ...scenario.limits }
  for (const name of FEATURES) if (rng.chance(700)) limits[name] = defaultLimits[name]
  // A shell that keeps its whole log in memory does not read it back.
  const { logReads: _, ...disk } = scenario.disk
  return { ...scenario, limits, ...limits.tailBytes === Infinity && { disk } }
}
