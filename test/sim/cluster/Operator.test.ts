import { assert, describe, it } from "@effect/vitest"
import type { TransferOutcome } from "../../../src/node/Node.ts"
import type { Host } from "../../../src/sim/cluster/Host.ts"
import { Operator } from "../../../src/sim/cluster/Operator.ts"
import type { Oracles } from "../../../src/sim/oracles/Oracles.ts"
import * as Scenarios from "../Scenarios.ts"

/** A request timeout, a tenth of it and two ticks. */
const DEADLINE_MILLIS = 2_221

/** Sends a transfer request to a node, and returns the violation after the deadline. */
const violationAfter = (
  act: (answer: (outcome: TransferOutcome) => void, host: Record<string, unknown>) => void,
  changes: Partial<Record<string, unknown>> = {}
): string | undefined => {
  const world = Scenarios.world()
  let answer: (outcome: TransferOutcome) => void = () => {}
  const node = {
    transfer: (_: unknown, answered: typeof answer) => {
      answer = answered
    }
  }
  const running = { status: "Running", isAwake: true, isPaused: false, pauses: 0 }
  const host = { id: "n1", ...running, clock: { drift: 0 }, node, ...changes }
  const oracles = { hasLed: (id: string) => id === "n2" }
  const operator = new Operator(world, oracles as unknown as Oracles)
  operator.transfer(host as unknown as Host, "n2")
  act(answer, host)
  Scenarios.advanceTo(world, 1_000 * DEADLINE_MILLIS + 1)
  return world.violation?.oracle
}

describe("an operator who transfers leadership", () => {
  it("expects a reply in time from a running node", () => {
    assert.strictEqual(violationAfter(() => {}), "answered-in-time")
    assert.isUndefined(violationAfter((answer) => answer({ _tag: "Transferred", to: "n2" })))
  })

  it("expects no reply from a node that was paused or has crashed", () => {
    assert.isUndefined(violationAfter(() => {}, { isPaused: true }))
    assert.isUndefined(violationAfter((_, host) => (host["pauses"] = 1)))
    assert.isUndefined(violationAfter((_, host) => (host["node"] = undefined)))
  })

  it("expects only one reply", () => {
    const twice = violationAfter((answer) => {
      answer({ _tag: "Transferred", to: "n2" })
      answer({ _tag: "Transferred", to: "n2" })
    })
    assert.strictEqual(twice, "answered-once")
  })

  it("expects that the reported leader has really been the leader", () => {
    const untrue = violationAfter((answer) => answer({ _tag: "Transferred", to: "n3" }))
    assert.strictEqual(untrue, "transfer-true")
  })
})
