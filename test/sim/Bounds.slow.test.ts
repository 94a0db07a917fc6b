import { assert, describe, it } from "@effect/vitest"
import * as State from "../../src/raft/State.ts"
import type { NodeState } from "../../src/sim/engine/Trace.ts"
import type { Fault } from "../../src/sim/faults/Scenario.ts"
import * as Simulation from "../../src/sim/Simulation.ts"
import * as Scenarios from "./Scenarios.ts"

const RUN_MILLIS = 600_000
const WRITE_MILLIS = 500
const FAULT_MILLIS = 60_000

const limits = { ...State.defaultLimits, snapshotEntries: 50, trailingEntries: 10 }

/**
 * Size of a log that is due for its next snapshot while the previous one is still being written.
 */
const ENTRIES_LIMIT = 2 * limits.snapshotEntries + limits.trailingEntries

/** One node after another loses power for some seconds. */
const faults: ReadonlyArray<Fault> = Array.from(
  { length: RUN_MILLIS / FAULT_MILLIS - 1 },
  (_, at) => {
    const from = FAULT_MILLIS * (at + 1)
    return Scenarios.fault(from, from + 12_000, { _tag: "Crash", node: at % 3, while: "any" })
  }
)

describe("a log with constant writes", () => {
  it("never exceeds the limit set by snapshots, however often the nodes restart", {
    timeout: 120_000
  }, () => {
    const report = Simulation.run(
      Scenarios.scenario({
        // Long timeouts, for fewer heartbeats.
        electionTimeoutMillis: 3_000,
        heartbeatMillis: 1_000,
        requestTimeoutMillis: 20_000,
        limits,
        faults,
        operations: Array.from(
          { length: RUN_MILLIS / WRITE_MILLIS },
          (_, at) =>
            Scenarios.operation(at + 1, { atMicros: 1_000 * WRITE_MILLIS * at, node: at % 3 })
        ),
        safetyMicros: 1_000 * RUN_MILLIS
      }),
      { record: "everything" }
    )
    assert.isUndefined(report.violation)
    const states = report.trace.flatMap((event): ReadonlyArray<NodeState> =>
      event._tag === "State" ? [event.state] : []
    )
    const entries = states.map(({ base, last }) => last - base)
    assert.isAtMost(Math.max(...entries), ENTRIES_LIMIT)
    const snapshots = new Set(states.map(({ snapshot }) => snapshot))
    assert.isAbove(snapshots.size, RUN_MILLIS / WRITE_MILLIS / limits.snapshotEntries / 2)
  })
})
