import { expect, it } from "@effect/vitest"
import type { Event } from "../../../../src/raft/Event.ts"
import { defaultLimits } from "../../../../src/raft/Limits.ts"
import * as Raft from "../../../../src/raft/Raft.ts"
import * as ExtensionOracle from "../../../../src/sim/oracles/process/ExtensionOracle.ts"
import * as StepOracle from "../../../../src/sim/oracles/process/StepOracle.ts"
import {
  accepted,
  dataArrived,
  heartbeatResponse,
  leader,
  propose,
  receive,
  run,
  tick,
  transfer
} from "../../../raft/Fixtures.ts"
import * as Scenarios from "../../Scenarios.ts"

/** A core that always believes that n2 makes progress. */
const credulous: typeof Raft.step = (state, event) => {
  const n2 = { ...state.progress["n2"]!, busyAt: state.now, fedAt: state.now }
  return Raft.step({ ...state, progress: { ...state.progress, n2 } }, event)
}

const data = dataArrived("n2")
const answer = receive("n2", heartbeatResponse(1, 1, 3))

it.each<[string, Array<Event>, string | undefined]>([
  ["stores entries", [tick(7), receive("n2", accepted(1, 2))], undefined],
  ["receives a long message", [tick(7), receive("n2", heartbeatResponse(1, 0, 1))], undefined],
  ["sends data ahead of its answers", [answer, tick(7), data], undefined],
  ["sends data and answers, but stores nothing", [tick(7), answer, data], "transfer-ends"],
  ["sends data and has never answered", [tick(7), data], "transfer-ends"],
  ["is silent", [answer, tick(7)], "transfer-ends"]
])("the oracle judges the extension of a transfer whose target %s", (_, events, violated) => {
  const world = Scenarios.world()
  const step = StepOracle.watch([ExtensionOracle.make(world)], credulous)
  const [begun] = run(leader(), propose(1, 2), transfer(7, "n2"), tick(2))
  step(events.reduce((state, event) => step(state, event)[0], begun), tick())
  expect(world.violation?.oracle).toBe(violated)
})

it.each<[string, typeof Raft.step, string | undefined]>([
  ["extend no transfer", Raft.step, undefined],
  ["excuse no extension", credulous, "transfer-ends"]
])("receipts of a target that has everything %s", (_, core, violated) => {
  const world = Scenarios.world()
  const step = StepOracle.watch([ExtensionOracle.make(world)], core)
  const limits = { ...defaultLimits, aheadBytes: 1_000 }
  const [begun] = run(leader({ limits }), propose(1, 2), transfer(7, "n2"), tick(7))
  const events = [receive("n2", heartbeatResponse(1, 0, 3)), tick(3)]
  events.reduce((state, event) => step(state, event)[0], begun)
  expect(world.violation?.oracle).toBe(violated)
})
