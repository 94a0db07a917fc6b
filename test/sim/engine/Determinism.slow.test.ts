import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import type { Application } from "../../../src/sim/Application.ts"
import * as DecisionLog from "../../../src/sim/engine/DecisionLog.ts"
import * as Determinism from "../../../src/sim/engine/Determinism.ts"
import type { Range } from "../../../src/sim/engine/Recorder.ts"
import * as Swarm from "../../../src/sim/faults/Swarm.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import { counting, promising, scenario } from "../Counting.ts"

describe("a seed that is run twice", () => {
  it("gives the same run", () => {
    for (const seed of [3]) {
      const { divergence, report } = Determinism.runTwice(Swarm.draw(seed, { nodes: 3 }))
      assert.isUndefined(divergence)
      assert.strictEqual(report.scenario.seed, seed)
    }
  })

  it("gives the same run with recorded decisions", () => {
    const { decisions, traceHash } = Simulation.run(scenario(), { application: counting })
    const options = { application: counting, decisions }
    const { divergence, report } = Determinism.runTwice(scenario(), options)
    assert.isUndefined(divergence)
    assert.strictEqual(report.traceHash, traceHash)
  })

  it("is recorded from the last common checkpoint to the next one", () => {
    const original = Simulation.run(scenario({ operations: [], faults: [] }))
    const recorded: Array<Range | "nothing"> = []
    /** A fake run that differs from checkpoint number `parting` on. */
    const run = (name: string, count: number, parting = count) => (record: Range | "nothing") => {
      recorded.push(record)
      const checkpoints = Array.from({ length: count }, (_, at) => ({
        event: 1_024 * (at + 1),
        hash: at < parting ? `${at}` : `${at} of ${name}`
      }))
      const shared = { _tag: "Phase", number: 1, atMicros: 5, text: "shared" } as const
      const own = { ...shared, number: 2, text: `own of ${name}` }
      const trace = record === "nothing" ? [] : [shared, own]
      return { ...original, traceHash: name, checkpoints, trace }
    }
    const { divergence } = Determinism.compare(run("one", 5, 2), run("other", 5, 2))
    assert.deepStrictEqual(recorded, [
      "nothing",
      "nothing",
      { from: 2_048, to: 3_072 },
      { from: 2_048, to: 3_072 }
    ])
    assert.deepStrictEqual(divergence!.split("\n").slice(0, 4), [
      "Two runs of seed 7 are not the same: they diverge between event 2048 and event 3072.",
      `  last common event:     Phase at 5 us {"text":"shared"}`,
      `  first run, then:       Phase at 5 us {"text":"own of one"}`,
      `  second run, then:      Phase at 5 us {"text":"own of other"}`
    ])
    Determinism.compare(run("one", 3), run("other", 5))
    assert.deepStrictEqual(recorded.at(-1), { from: 3_072, to: Infinity })
    Determinism.compare(run("one", 4, 0), run("other", 4, 0))
    assert.deepStrictEqual(recorded.at(-1), { from: 0, to: 1_024 })
  })

  it("is reported with the events after which random choices differ", () => {
    const { decisions } = Simulation.run(scenario(), { application: counting })
    const picks = DecisionLog.decisions(decisions)
    const changed = picks.map((each, at) => at < 300 ? each : { ...each, index: 0 })
    const run = (all: ReadonlyArray<DecisionLog.Decision>) => (record: Range | "nothing") =>
      Simulation.run(scenario(), {
        application: counting,
        decisions: DecisionLog.fromDecisions(all),
        record
      })
    const { divergence } = Determinism.compare(run(picks), run(changed))
    const lines = divergence!.split("\n")
    assert.match(lines[0]!, /^Two runs of seed 7 are not the same: they diverge between event 0 /)
    assert.match(lines[1]!, /last common event: +\w+ at \d+ us/)
    assert.match(lines[2]!, /first run, then: +\w+ at \d+ us \{/)
    assert.match(lines[3]!, /second run, then: +\w+ at \d+ us \{/)
    assert.notStrictEqual(lines[2]!.slice(25), lines[3]!.slice(25))
  })

  it("is reported if the application keeps state between runs", () => {
    let answers = 0
    const remembering: Application = {
      ...counting,
      machine: () => ({ ...counting.machine(), apply: () => Latin1.encode(String(++answers)) })
    }
    // Without random choices the node is not restarted, which would end both runs alike.
    const alone = scenario({ schedule: { _tag: "Fifo" }, nodes: 1, faults: [] })
    const { divergence } = Determinism.runTwice(alone, { application: remembering })
    const [first, second] = divergence!.split("\n").filter((line) => / run, then:/.test(line))
    assert.match(first!, /Answered at \d+ us .*"operation":1,.*"text":"\d+"/)
    assert.match(second!, /Answered at \d+ us .*"operation":1,.*"text":"\d+"/)
  })

  it("is reported even if the difference does not occur again", () => {
    let checks = 0
    const application = promising(() => ++checks === 300 ? "bad luck" : undefined)
    const { divergence, report } = Determinism.runTwice(scenario(), { application })
    assert.strictEqual(report.violation?.oracle, "promised")
    assert.match(divergence!, /first run as a whole:.*promised: bad luck/)
    assert.match(divergence!, /second run as a whole:.*no violation/)
    assert.match(divergence!, /does not occur every time/)
  })
})
