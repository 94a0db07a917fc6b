import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import * as Replay from "../../../src/sim/report/Replay.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import { application } from "../../../src/sim/types/TypesApplication.ts"

describe("a run of the application types", () => {
  const report = Simulation.simulate({ seed: 3, application })

  it("violates no invariant", () => {
    assert.isUndefined(report.violation)
    assert.isAbove(report.ackedWrites, 0)
  })

  it("is repeated by its replay file, which names the application", () => {
    const text = Replay.encode(report)
    const { decisions, scenario } = Result.getOrThrow(Replay.decode(text))
    assert.strictEqual(scenario.application, "types")
    assert.strictEqual(Simulation.run(scenario, { decisions }).traceHash, report.traceHash)
  })
})
