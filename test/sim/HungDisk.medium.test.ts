/** Scripted runs in which the disk of n2 hangs, for cases that few seeds reach. */
import { expect, it } from "vitest"
import type { Limits } from "../../src/raft/Limits.ts"
import { defaultLimits } from "../../src/raft/Limits.ts"
import type { Fault, Scenario } from "../../src/sim/faults/Scenario.ts"
import * as Simulation from "../../src/sim/Simulation.ts"
import { fault, operation, scenario, set } from "./Scenarios.ts"

const HUNG = 1
const SMALL = { aheadBytes: 4_000, inflightBytes: 2_000, windowsBytes: 2_000 }

const transfer = (atMillis: number, to: number | "chosen"): Fault =>
  fault(atMillis, atMillis + 1, { _tag: "Transfer", node: "leader", to })

/** A kilobyte every 50 ms, at n3. */
const writes = Array.from({ length: 60 }, (_, at) =>
  operation(at + 1, {
    client: at + 1,
    atMicros: 1_500_000 + 50_000 * at,
    node: 2,
    request: set(`${at}`.padEnd(1_000, "v"))
  }))

/** Returns the marks of a run that violates no invariant. n1 leads when the hang begins. */
const marksOf = (
  faults: ReadonlyArray<Fault>,
  limits: Partial<Limits> = {},
  changes: Partial<Scenario> = {}
): ReadonlyArray<string> => {
  const { safetyMicros = 5_000_000 } = changes
  const hang = fault(1_600, safetyMicros / 1_000, { _tag: "Stall", node: HUNG })
  const { marks, violation } = Simulation.run(scenario({
    isHungDiskTest: true,
    limits: { ...defaultLimits, aheadBytes: 1_000_000, ...limits },
    faults: [transfer(1_000, 0), hang, ...faults].sort((a, b) => a.atMicros - b.atMicros),
    operations: writes,
    safetyMicros,
    ...changes
  }))
  expect(violation?.message).toBeUndefined()
  return Object.keys(marks)
}

it("serves under a new leader whose probe is empty", () => {
  const outage = fault(2_150, 2_450, { _tag: "Isolate", node: HUNG, direction: "in" })
  expect(marksOf([outage, transfer(2_400, 2)]))
    .toContain("node applied in a term that it had not stored")
})

it("keeps its bound although each new leader sends a window", () => {
  const transfers = [2, 0, 2, 0].map((to, at) => transfer(1_800 + 100 * at, to))
  expect(marksOf(transfers, SMALL)).toContain("follower took entries beyond aheadBytes")
})

it("keeps its bound as the leader", () => {
  expect(marksOf([transfer(1_300, HUNG)], SMALL)).toContain("leader deposed: own disk stalled")
})

it("holds up writes only briefly as the target of a transfer", () => {
  expect(marksOf([transfer(2_500, HUNG)])).toContain("transfer to a hung node abandoned")
})

it("does not depose the leader as the target of a transfer in an idle cluster", () => {
  expect(marksOf([transfer(2_500, HUNG)], {}, { operations: [] }))
    .toContain("target of a transfer could not store its term")
})

it("is not chosen as the successor for answering first", () => {
  const clog = fault(2_445, 2_505, { _tag: "Clog", links: [[2, 0]] })
  expect(marksOf([clog, transfer(2_500, "chosen")]))
    .not.toContain("transfer to a hung node abandoned")
})

it.each([["keeps", 1_000_000, false], ["beyond its bound, ends", 1, true]])(
  "%s its Redis connections",
  (_, aheadBytes, isEnded) => {
    const marks = marksOf(
      [],
      { ...SMALL, aheadBytes },
      { application: "redis", redisClients: 4, safetyMicros: 12_000_000 }
    )
    expect(marks.includes("connection ended for a hung disk")).toBe(isEnded)
  }
)

it("need not serve in a scenario to which a program has added a long outage", () => {
  marksOf([fault(2_000, 4_500, { _tag: "Isolate", node: HUNG, direction: "in" })])
})
