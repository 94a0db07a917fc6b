import { assert, describe, it } from "@effect/vitest"
import type { World } from "../../../src/sim/engine/World.ts"
import type { LeaseUser } from "../../../src/sim/faults/Scenario.ts"
import { LeaseOracle } from "../../../src/sim/oracles/LeaseOracle.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import * as Scenarios from "../Scenarios.ts"

const holder = (node: number, changes: Partial<LeaseUser> = {}): LeaseUser => ({
  node,
  work: "hold",
  name: "one",
  permits: 1,
  ttlMillis: 600,
  forMillis: 10_000,
  pauseMillis: 1,
  maxWaitMillis: 200,
  ...changes
})

const run = (scenario: Parameters<typeof Scenarios.scenario>[0]) => {
  const { marks, violation } = Simulation.run(Scenarios.scenario(scenario))
  assert.isUndefined(violation, violation?.message)
  return marks
}

describe("programs in the processes of a simulated cluster", () => {
  it("hold a lease one after the other", () => {
    const leaseUsers = [0, 1, 2].map((node) => holder(node, { forMillis: 100 }))
    const marks = run({ leaseUsers })
    assert.isAbove(marks["lease held"] ?? 0, 10)
    assert.isUndefined(marks["lease lost"])
  })

  it("are told to stop when their node is cut off, and another one goes on", () => {
    const marks = run({
      leaseUsers: [holder(0), holder(1)],
      faults: [0, 1].map((node) =>
        Scenarios.fault(1_000 + 1_500 * node, 2_000 + 1_500 * node, {
          _tag: "Isolate",
          node,
          direction: "both"
        })
      )
    })
    assert.isAtLeast(marks["lease lost"] ?? 0, 1)
    assert.isAtLeast(marks["lease held"] ?? 0, 2)
  })

  it("compute a value for all, and again after each invalidation", () => {
    const marks = run({
      leaseUsers: [
        holder(0, { work: "invalidate", pauseMillis: 50 }),
        ...[0, 1, 2].map((node) => holder(node, { work: "compute", forMillis: 30 }))
      ]
    })
    assert.isAbove(marks["value computed for all"] ?? 0, 10)
  })
})

const oracleOf = ({ violation }: World) => violation?.oracle

describe("the oracle of leases", () => {
  const make = (isRunning = true) => {
    const world = Scenarios.world()
    return { world, oracle: new LeaseOracle(world, () => isRunning) }
  }

  it("reports a holder that begins before the previous one was told to stop", () => {
    const { oracle, world } = make()
    const stopped = oracle.began(0, "a", 1, 1)
    stopped()
    oracle.began(1, "a", 2, 1)
    assert.isUndefined(oracleOf(world))
    oracle.began(0, "a", 3, 1)
    assert.strictEqual(oracleOf(world), "told-before-next")
  })

  it("does not expect a paused process to stop", () => {
    const { oracle, world } = make(false)
    oracle.began(0, "a", 1, 1)
    oracle.began(1, "a", 2, 1)
    assert.isUndefined(world.violation)
  })

  it("reports a token that does not grow", () => {
    const { oracle, world } = make()
    oracle.began(0, "a", 2, 1)()
    oracle.began(1, "a", 2, 1)
    assert.strictEqual(oracleOf(world), "growing-tokens")
  })

  it("reports a value that is older than an invalidation that was acknowledged before", () => {
    const { oracle, world } = make()
    const invalidated = oracle.change("a")
    const version = oracle.version("a")
    const early = oracle.asked(0, "a")
    invalidated()
    early(version - 1)
    oracle.asked(0, "a")(version)
    assert.isUndefined(oracleOf(world))
    oracle.asked(0, "a")(version - 1)
    assert.strictEqual(oracleOf(world), "invalidation-wins")
  })
})
