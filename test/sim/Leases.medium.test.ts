/**
 * Leases of nodes with different election timeouts, as during a rolling change of the setting.
 */
import { assert, describe, it } from "@effect/vitest"
import * as FeatureLevel from "../../src/raft/FeatureLevel.ts"
import type { Start } from "../../src/sim/faults/Scenario.ts"
import * as Simulation from "../../src/sim/Simulation.ts"
import * as Scenarios from "./Scenarios.ts"

const SHORT_MILLIS = 300
const LONG_MILLIS = 3_000

const start = (electionTimeoutMillis: number): Start => ({
  electionTimeoutMillis,
  featureLevel: FeatureLevel.NEWEST
})

/**
 * n1 is the leader and is cut off. Then another leader accepts a write, and a client sends n1 a
 * lease read.
 */
const cutOff = (ofN1: Start, ofOthers: Start) =>
  Simulation.run(
    Scenarios.scenario({
      // With about half of all seeds, no lease read is served.
      seed: 2,
      electionTimeoutMillis: SHORT_MILLIS,
      starts: [[ofN1], [ofOthers], [ofOthers]],
      faults: [
        Scenarios.fault(2_000, 2_001, { _tag: "Transfer", node: "leader", to: 0 }),
        Scenarios.fault(4_000, 8_000, { _tag: "Isolate", node: 0, direction: "both" })
      ],
      operations: [
        Scenarios.operation(1, { atMicros: 3_000_000, node: 0 }),
        Scenarios.operation(2, {
          atMicros: 3_500_000,
          node: 0,
          request: Scenarios.get,
          reads: "lease"
        }),
        Scenarios.operation(3, { client: 2, atMicros: 5_000_000, node: 1 }),
        Scenarios.operation(4, {
          client: 3,
          atMicros: 5_500_000,
          node: 0,
          request: Scenarios.get,
          reads: "lease"
        })
      ],
      safetyMicros: 9_000_000
    })
  )

describe("a lease", () => {
  it("ends before the others elect a new leader, even if their election timeout is shorter", () => {
    const { marks, violation } = cutOff(start(LONG_MILLIS), start(SHORT_MILLIS))
    assert.isUndefined(violation, violation?.message)
    assert.isAtLeast(marks["lease read served"] ?? 0, 1)
  })
})
