import { expect, it } from "@effect/vitest"
import { byName } from "../../../src/sim/Applications.ts"
import * as Rng from "../../../src/sim/engine/Rng.ts"
import * as SwarmBounds from "../../../src/sim/faults/SwarmBounds.ts"
import { operations, scenario } from "../Scenarios.ts"

it("the swarm neither limits the size of a user's commands, nor replaces them", () => {
  const always = { ...Rng.make(1, "bounds"), chance: () => true }
  const drawn = scenario({ operations: operations(1, 1) })
  const [ours, users] = [byName.cache, { ...byName.cache }].map((application) => {
    const { bounds, operations } = SwarmBounds.tune(always, drawn, application)
    return [bounds?.queueBytes !== undefined, operations[0] !== drawn.operations[0]]
  })
  expect([ours, users]).toEqual([[true, true], [false, false]])
})
