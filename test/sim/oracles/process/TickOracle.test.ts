import { assert, describe, it } from "@effect/vitest"
import * as Raft from "../../../../src/raft/Raft.ts"
import * as StepOracle from "../../../../src/sim/oracles/process/StepOracle.ts"
import { TickOracle } from "../../../../src/sim/oracles/process/TickOracle.ts"
import { node } from "../../../raft/Fixtures.ts"

/** The violations of a node that counts these ticks at these true times. */
const violations = (
  driftPartsPerMillion: number,
  ...turns: ReadonlyArray<readonly [atMillis: number, ticks: number]>
): ReadonlyArray<string> => {
  const violated: Array<string> = []
  const world = { nowMicros: 0, violate: (oracle: string) => void violated.push(oracle) }
  const step = StepOracle.watch([new TickOracle(world, driftPartsPerMillion)], Raft.step)
  let state = node()
  for (const [atMillis, count] of turns) {
    world.nowMicros = atMillis * 1_000
    state = step(state, { _tag: "Tick", count })[0]
  }
  return violated
}

describe("the oracle ticks-within-time", () => {
  it("accepts a remainder that is carried over, and a pause that is not counted", () => {
    assert.isEmpty(violations(0, [19, 1], [20, 1], [5_000, 1], [5_010, 1]))
  })

  it("reports a tick for which no time has passed, even after a pause that was not counted", () => {
    assert.deepStrictEqual(violations(0, [10, 1], [5_000, 1], [5_000, 1]), ["ticks-within-time"])
  })

  it("allows for the drift of the node's clock", () => {
    assert.isEmpty(violations(100_000, [100, 11], [200, 11]))
    assert.lengthOf(violations(0, [100, 11], [200, 11]), 1)
  })
})
