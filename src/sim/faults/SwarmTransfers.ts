/**
 * Generates the leadership transfers that operators request in a run, with or without concurrent
 * faults. This file has its own random generator, so that it does not change the faults that
 * SwarmFaults.ts generates for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind } from "./Scenario.ts"

/** Share of runs with leadership transfers. */
const PRESENT_PER_MILLE = 500

export const draw = (
  rng: Rng,
  nodes: number,
  safetyMicros: number,
  electionTimeoutMillis: number
): ReadonlyArray<Fault> => {
  if (!rng.chance(PRESENT_PER_MILLE)) return []
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const gapMicros = timeoutMicros * rng.oneOf([2, 5, 20])
  const withFaults = rng.chance(600)
  const faults: Array<Fault> = []
  let atMicros = 2 * timeoutMicros + rng.exponential(gapMicros)
  while (atMicros < safetyMicros) {
    const node = rng.chance(500) ? "leader" : rng.below(nodes)
    const to = rng.chance(400) ? "chosen" : rng.below(nodes)
    faults.push({ atMicros, forMicros: 1, trouble: { _tag: "Transfer", node, to } })
    if (withFaults && rng.chance(500)) {
      faults.push(concurrentFault(rng, atMicros, nodes, timeoutMicros))
    }
    atMicros += 1 + rng.exponential(gapMicros)
  }
  return faults
}

/** A fault of the old leader, the new one or another node, just before or during the transfer. */
const concurrentFault = (
  rng: Rng,
  transferMicros: number,
  nodes: number,
  timeoutMicros: number
): Fault => {
  const node = rng.chance(400) ? "leader" : rng.below(nodes)
  const trouble = rng.oneOf<FaultKind>([
    { _tag: "Isolate", node, direction: "both" },
    { _tag: "Isolate", node, direction: "in" },
    { _tag: "Isolate", node, direction: "out" },
    { _tag: "Pause", node },
    { _tag: "Stall", node },
    { _tag: "Kill", node, while: "any" },
    { _tag: "Crash", node, while: "writing" }
  ])
  const atMicros = transferMicros + rng.between(-2_000, 10_000)
  return { atMicros: Math.max(0, atMicros), forMicros: 1 + rng.below(3 * timeoutMicros), trouble }
}
