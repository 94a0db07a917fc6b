import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { application } from "../../../src/sim/clients/ClientsApplication.ts"
import * as Replay from "../../../src/sim/report/Replay.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"

describe("a run of the application clients", () => {
  const report = Simulation.simulate({ seed: 8, application, record: "everything" })
  const told = report.trace.flatMap((event) => event._tag === "Phase" ? [event.text] : [])

  it("violates no invariant, while clients are answered, crash and stop", () => {
    assert.isUndefined(report.violation)
    for (const pattern of [/^c\d, call \d+, is answered/, /^c\d crashes/, /^c\d has stopped/]) {
      assert.isTrue(told.some((text) => pattern.test(text)), String(pattern))
    }
  })

  it("is repeated by its replay file", () => {
    const { decisions, scenario } = Result.getOrThrow(Replay.decode(Replay.encode(report)))
    assert.strictEqual(Simulation.run(scenario, { decisions }).traceHash, report.traceHash)
  })
})
