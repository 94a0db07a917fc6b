/**
 * Short pauses must not cause an election in a healthy cluster with the default timeouts.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Timeouts from "../../src/node/Timeouts.ts"
import type { Target } from "../../src/sim/faults/Scenario.ts"
import * as Simulation from "../../src/sim/Simulation.ts"
import * as Scenarios from "../sim/Scenarios.ts"

const { electionTimeoutMillis, heartbeatMillis } = Timeouts.defaults

/**
 * The last heartbeat may be one interval old when the pause begins, and the next one needs some
 * time to arrive.
 */
const PAUSE_MILLIS = electionTimeoutMillis - heartbeatMillis - 10

const BEGINS_MILLIS = 2_000
const GAP_MILLIS = 733
const PAUSES = 25
const END_MILLIS = BEGINS_MILLIS + PAUSES * GAP_MILLIS

/** The highest terms before the first pause and after it. */
const terms = (node: Target) => {
  const { trace, violation } = Simulation.run(
    Scenarios.scenario({
      electionTimeoutMillis,
      heartbeatMillis,
      faults: Array.from({ length: PAUSES }, (_, at) => {
        const beginsMillis = BEGINS_MILLIS + GAP_MILLIS * at
        return Scenarios.fault(beginsMillis, beginsMillis + PAUSE_MILLIS, { _tag: "Pause", node })
      }),
      operations: Scenarios.operations(PAUSES, GAP_MILLIS),
      safetyMicros: 1_000 * END_MILLIS
    }),
    { record: "everything" }
  )
  assert.isUndefined(violation, violation?.message)
  const states = Scenarios.events(trace, "State")
  const highest = (from: number, to: number) =>
    Math.max(...Scenarios.during(states, from, to).map(({ state }) => state.term))
  return [highest(0, BEGINS_MILLIS), highest(BEGINS_MILLIS, END_MILLIS)]
}

describe("there is no election", () => {
  it.each<Target>(["leader", 0, 1, 2])(
    "if node %s is paused for less than an election timeout",
    (node) => {
      const [before, after] = terms(node)
      assert.strictEqual(after, before)
    }
  )
})
