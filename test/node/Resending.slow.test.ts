/**
 * Writes that make no progress are resent. This may cost messages, but no log entries.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Simulation from "../../src/sim/Simulation.ts"
import * as Scenarios from "../sim/Scenarios.ts"

/** Longer than a quarter of a request's deadline, and much longer than a heartbeat interval. */
const SYNC_MILLIS = 900

const WRITES = 60

describe("resent writes", () => {
  it("have one log entry each while commits are slow", () => {
    const { ackedWrites, marks, trace, violation } = Simulation.run(
      Scenarios.scenario({
        electionTimeoutMillis: 5_000,
        ...Scenarios.disk({ sync: { leastMicros: 1_000 * SYNC_MILLIS, meanMicros: 0 } }),
        operations: Array.from(
          { length: WRITES },
          (_, at) =>
            Scenarios.operation(at + 1, {
              client: at + 1,
              node: at % 3,
              atMicros: 30_000_000 + 20_000 * at
            })
        ),
        safetyMicros: 45_000_000
      }),
      { record: "everything" }
    )
    assert.isUndefined(violation, violation?.message)
    assert.isAtLeast(ackedWrites, WRITES)
    assert.isAbove(marks["forwarded write sent again"] ?? 0, WRITES)
    const states = Scenarios.during(Scenarios.events(trace, "State"), 0, 45_000)
    const last = Math.max(...states.map(({ state }) => state.last))
    const noops = Math.max(...states.map(({ state }) => state.term))
    // Each batch has at least one write, and may have a clock entry before it (LeaderChores.ts).
    assert.isAtMost(last, 2 * WRITES + noops)
  })

  it("have one log entry each while the disk of the sending node stalls", () => {
    const { marks, trace, violation } = Simulation.run(
      Scenarios.scenario({
        faults: [Scenarios.fault(3_000, 43_000, { _tag: "Stall", node: 2 })],
        operations: [Scenarios.operation(1, { node: 2, atMicros: 5_000_000 })],
        safetyMicros: 50_000_000
      }),
      { record: "everything" }
    )
    assert.isUndefined(violation, violation?.message)
    assert.isAbove(marks["forwarded write sent again"] ?? 0, 20)
    const states = Scenarios.during(Scenarios.events(trace, "State"), 0, 40_000)
    const last = Math.max(...states.map(({ state }) => state.last))
    const noops = Math.max(...states.map(({ state }) => state.term))
    // The feature level, the time and the write.
    assert.isAtMost(last, noops + 3)
  })
})
