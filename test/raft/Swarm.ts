/**
 * The options of a random schedule, drawn before it begins: which faults occur, and how often. A
 * schedule with all faults at once seldom makes progress (swarm testing).
 */
import type { Limits } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import type { Rng } from "./Rng.ts"

export const ELECTION_TICKS = 3

export const drawMembers = (rng: Rng): ReadonlyArray<string> => {
  const size = rng.weighted({ 1: 1, 2: 1, 3: 8, 4: 3, 5: 6 })
  return ["n1", "n2", "n3", "n4", "n5"].slice(0, Number(size))
}

/** Nodes that are not initial members. */
export const drawSpares = (rng: Rng): ReadonlyArray<string> =>
  ["m1", "m2", "m3"].slice(0, rng.chance(0.4) ? 0 : rng.between(1, 3))

/**
 * Draws limits that are often small enough for all to be reached. An entry in these tests has 32 to
 * 92 bytes.
 */
const drawOtherLimits = (rng: Rng): Limits =>
  rng.chance(0.3) ? States.defaultLimits : {
    ...States.defaultLimits,
    appendBytes: rng.between(1, 150),
    inflightAppends: rng.between(1, 4),
    inflightBytes: rng.between(1, 400),
    uncommittedBytes: rng.between(1, 1000),
    applyBytes: rng.between(1, 150),
    windowsBytes: rng.between(1, 800),
    narrowRoundTicks: 2,
    clockDriftPercent: 25
  }

/** Most schedules apply ahead of the disk, as nodes do. */
export const drawLimits = (rng: Rng): Limits => ({
  ...drawOtherLimits(rng),
  ...rng.chance(0.7) && { aheadBytes: rng.pick([1, 100, 400, 1 << 24]) }
})

/** The frequency of each move. A fault with weight 0 does not occur. */
export const drawWeights = (rng: Rng) => {
  const fault = (weight: number): number => rng.chance(0.5) ? rng.between(1, weight) : 0
  return {
    /** For a while, a few nodes work without faults. */
    run: rng.between(0, 6),
    deliver: rng.between(20, 80),
    tick: rng.between(5, 30),
    sync: rng.between(2, 30),
    apply: rng.between(2, 10),
    propose: rng.between(1, 10),
    read: rng.between(1, 10),
    change: rng.chance(0.6) ? rng.between(1, 4) : 0,
    restart: 4,
    heal: 2,
    reorder: fault(40),
    duplicate: fault(10),
    drop: fault(10),
    crash: fault(4),
    cut: fault(4),
    isolate: fault(2),
    pause: fault(2),
    /** The disk of a node hangs until the next `heal`. */
    hang: fault(4),
    unreachable: fault(4)
  }
}

export type Move = keyof ReturnType<typeof drawWeights>
