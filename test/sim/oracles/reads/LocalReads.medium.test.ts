import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import * as FeatureLevel from "../../../../src/raft/FeatureLevel.ts"
import { application as cache } from "../../../../src/sim/cache/CacheApplication.ts"
import type { Fault } from "../../../../src/sim/faults/Scenario.ts"
import * as Replay from "../../../../src/sim/report/Replay.ts"
import * as Simulation from "../../../../src/sim/Simulation.ts"
import * as Scenarios from "../../Scenarios.ts"

const FROM_MICROS = 1_500_000
const GAP_MICROS = 50_000

/** Node 0 leads and is written to. Node 1 reads the same key in the mode `local`. */
const scenario = (...faults: ReadonlyArray<Fault>) =>
  Scenarios.scenario({
    starts: [0, 1, 2].map(
      () => [{ featureLevel: FeatureLevel.NEWEST, electionTimeoutMillis: 300 }]
    ),
    safetyMicros: 3_500_000,
    faults: [
      { atMicros: 1_000_000, forMicros: 1, trouble: { _tag: "Transfer", node: "leader", to: 0 } },
      ...faults
    ],
    operations: Array.from({ length: 40 }, (_, at) => {
      const own = { client: 1 + at, atMicros: FROM_MICROS + at * GAP_MICROS, node: at % 2 }
      const read = { request: Scenarios.get, reads: "local", isDirect: true } as const
      return Scenarios.operation(1 + at, own.node === 0 ? own : { ...own, ...read })
    })
  })

describe("a simulated follower that reads in the mode local", () => {
  it("holds a read lease, and answers by itself", () => {
    const { marks, violation } = Simulation.run(scenario())
    assert.isUndefined(violation)
    assert.isAtLeast(marks["read served under a read lease"]!, 18)
    assert.isAtLeast(marks["direct read served"]!, 18)
  })

  it("delays writes only briefly if its disk never recovers", () => {
    const trouble = { _tag: "Stall", node: 1 } as const
    const { marks, violation } = Simulation.run(
      scenario({ atMicros: 2_000_000, forMicros: 1_000_000_000, trouble })
    )
    assert.isUndefined(violation)
    assert.isAbove(marks["commit waited for the holder of a read lease"]!, 0)
    assert.isAbove(marks["lagging holder got no read lease"]!, 0)
  })

  it("is reported as soon as it would answer with an old value", () => {
    const machine = () => ({ ...cache.machine(), footprint: () => ({ keys: [] }) })
    const { violation } = Simulation.run(scenario(), { application: { ...cache, machine } })
    assert.strictEqual(violation?.oracle, "local-read-recent")
  })

  it("does the same in a replay", () => {
    const report = Simulation.run(scenario())
    const replay = Result.getOrThrow(Replay.decode(Replay.encode(report)))
    assert.deepStrictEqual(replay.scenario.operations, report.scenario.operations)
    const again = Simulation.run(replay.scenario, { decisions: replay.decisions })
    assert.strictEqual(again.traceHash, report.traceHash)
  })
})
