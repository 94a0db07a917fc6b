import { assert, describe, it } from "@effect/vitest"
import type { Application, Machine } from "../../src/sim/Application.ts"
import { application as cache } from "../../src/sim/cache/CacheApplication.ts"
import * as Decisions from "../../src/sim/engine/DecisionLog.ts"
import type { Scenario, Schedule } from "../../src/sim/faults/Scenario.ts"
import * as Swarm from "../../src/sim/faults/Swarm.ts"
import type { Report } from "../../src/sim/report/Report.ts"
import * as Simulation from "../../src/sim/Simulation.ts"
import { runs } from "../Long.ts"
import * as Scenarios from "./Scenarios.ts"

/** The reports of the first seeds. */
const reports = Array.from({ length: runs(40) }, (_, at) => Simulation.simulate({ seed: at + 1 }))

const isServed = ({ ackedReads, ackedWrites }: Report): boolean => ackedReads + ackedWrites > 0

/** The shortest of these runs that has served a request. */
const short = reports.filter(isServed).reduce((one, other) =>
  other.events < one.events ? other : one
)

const { seed } = short.scenario

/** The report without parts that are recorded only on request. */
const figures = (report: Report) => ({
  ...report,
  trace: "whatever was asked for",
  decisions: Decisions.toText(report.decisions)
})

describe("the run of a seed", () => {
  it("violates no invariant, and acknowledges requests", () => {
    for (const { scenario, violation } of reports) {
      assert.isUndefined(violation, `seed ${scenario.seed}: ${violation?.message}`)
    }
    // The first election needs all founders. If one is lost before it, no majority can ever form,
    // and the run ends without a phase that is free of faults.
    for (const { scenario } of reports.filter((report) => !isServed(report))) {
      const { trace } = Simulation.simulate({ seed: scenario.seed, record: "everything" })
      assert.isFalse(trace.some(({ _tag }) => _tag === "Phase"), `seed ${scenario.seed}`)
    }
    assert.isAbove(
      reports.filter(({ ackedWrites }) => ackedWrites > 10).length,
      0.6 * reports.length
    )
  })

  it("is always the same, including its trace hash", () => {
    for (const report of [short, reports[1]!]) {
      const again = Simulation.simulate({ seed: report.scenario.seed })
      assert.deepStrictEqual(figures(again), figures(report))
    }
  })

  it("is different for different seeds", () => {
    assert.strictEqual(new Set(reports.map(({ traceHash }) => traceHash)).size, reports.length)
  })

  it("uses seed 1 by default", () => {
    assert.strictEqual(Simulation.simulate().traceHash, reports[0]!.traceHash)
  })

  it("is the run of the scenario that is drawn for this seed", () => {
    assert.deepStrictEqual(short.scenario, Swarm.draw(seed))
    assert.strictEqual(Simulation.run(Swarm.draw(seed)).traceHash, short.traceHash)
  })

  it("has the requested number of nodes", () => {
    const { scenario, violation } = Simulation.simulate({ seed, nodes: 2 })
    assert.strictEqual(scenario.nodes - scenario.spares, 2)
    assert.isUndefined(violation)
  })

  it("uses the scenario that the caller has adjusted", () => {
    const adjust = (drawn: Scenario): Scenario => ({ ...drawn, faults: [], safetyMicros: 700_000 })
    const { scenario, trace } = Simulation.simulate({ seed, adjust, record: "everything" })
    assert.deepStrictEqual(scenario, adjust(Swarm.draw(seed)))
    const calm = trace.find(({ _tag }) => _tag === "Phase")
    assert.strictEqual(calm?.atMicros, scenario.safetyMicros)
  })

  it("has one checkpoint every 1,024 events, and no empty marks", () => {
    for (const { checkpoints, events, marks, simulatedMicros, trace, traceHash } of reports) {
      assert.match(traceHash, /^[0-9a-f]{16}$/)
      assert.strictEqual(checkpoints.length, Math.floor(events / 1_024))
      assert.isAbove(simulatedMicros, 0)
      assert.deepStrictEqual(trace, [])
      for (const count of Object.values(marks)) assert.isAbove(count, 0)
    }
  })
})

describe("recording a run", () => {
  it("does not change it", () => {
    const [first] = reports
    const recorded = Simulation.simulate({ seed: first!.scenario.seed, record: "everything" })
    assert.deepStrictEqual(figures(recorded), figures(first!))
    assert.isAbove(recorded.trace.length, first!.events / 2)
  })

  it("can be limited to a range of events", () => {
    const all = Simulation.simulate({ seed, record: "everything" }).trace
    const some = Simulation.simulate({ seed, record: { from: 50, to: 150 } }).trace
    assert.isNotEmpty(some)
    const without = (event: (typeof all)[number]) => ({ ...event, number: 0 })
    const at = all.findIndex((event) =>
      JSON.stringify(without(event)) === JSON.stringify(without(some[0]!))
    )
    assert.deepStrictEqual(all.slice(at, at + some.length).map(without), some.map(without))
  })
})

describe("the decisions of a run", () => {
  it("reproduce it, even after they were encoded as text", () => {
    const { decisions, scenario, traceHash } = short
    assert.strictEqual(Simulation.run(scenario, { decisions }).traceHash, traceHash)
    const read = Decisions.fromText(Decisions.toText(decisions))!
    assert.strictEqual(Simulation.run(scenario, { decisions: read }).traceHash, traceHash)
  })

  it("reproduce it under any schedule", () => {
    const { decisions, scenario, traceHash } = short
    const other: Scenario = { ...scenario, schedule: { _tag: "Fifo" } }
    assert.strictEqual(Simulation.run(other, { decisions }).traceHash, traceHash)
  })

  it("can be changed to any others, which give another valid run", () => {
    const decisions = Decisions.fromDecisions(
      Decisions.decisions(short.decisions).map(({ index, stream }, at) => ({
        stream,
        index: at % 50 === 0 ? index + 7 : index
      }))
    )
    const { traceHash, violation } = Simulation.run(short.scenario, { decisions })
    assert.isUndefined(violation)
    assert.notStrictEqual(traceHash, short.traceHash)
    assert.isUndefined(Simulation.run(short.scenario, { decisions: Decisions.make() }).violation)
  })

  it.each<Schedule>([
    { _tag: "Fifo" },
    { _tag: "Random" },
    { _tag: "Pct", depth: 3, steps: 5_000 }
  ])("are made according to the schedule $_tag", (schedule) => {
    const scenario = Scenarios.scenario({ schedule, operations: Scenarios.operations(20, 50) })
    const { ackedReads, ackedWrites, decisions, violation } = Simulation.run(scenario)
    assert.isUndefined(violation)
    assert.isAtLeast(ackedReads + ackedWrites, 20)
    const isTame = Decisions.decisions(decisions).every(({ index }) => index === 0)
    assert.strictEqual(isTame, schedule._tag === "Fifo")
  })
})

const calm = Scenarios.scenario({
  operations: Scenarios.operations(20, 50),
  safetyMicros: 1_500_000
})

/** The cache with faulty state machines. `nth` is the number of the machine. */
const faulty = (change: (machine: Machine, nth: number) => Machine): Application => {
  let count = 0
  return { ...cache, machine: () => change(cache.machine(), ++count) }
}

const oracleOf = (application: Application): string | undefined =>
  Simulation.run(calm, { application }).violation?.oracle

describe("an application", () => {
  it("without bugs causes no violation", () => {
    assert.isUndefined(oracleOf(faulty((machine) => machine)))
  })

  it("with replies that are not deterministic is detected", () => {
    const application = faulty((machine, nth) => ({
      ...machine,
      apply: (command, index) => {
        const answer = machine.apply(command, index)
        return index === 5 ? Uint8Array.of(...answer, nth) : answer
      }
    }))
    assert.strictEqual(oracleOf(application), "same-answers")
  })

  it("that loses an update on all nodes is detected by its model", () => {
    const application = faulty((machine) => {
      let applied = 0
      const { chores = [], digest, read, restore, snapshot } = machine
      return {
        chores,
        digest,
        read,
        restore,
        snapshot,
        apply: (command, index) =>
          !cache.isOwn!(command) && ++applied === 4
            ? Uint8Array.of(...cache.machine().apply(command, index))
            : machine.apply(command, index)
      }
    })
    assert.strictEqual(oracleOf(application), "right-answers")
  })

  it("with wrong notifications is detected, on one node or on all", () => {
    const events = (nth: number) => nth === 2 ? "" : "set k1"
    const differing = faulty((machine, nth) => ({ ...machine, events: () => events(nth) }))
    assert.strictEqual(oracleOf(differing), "same-events")
    const wrong = faulty((machine) => ({ ...machine, events: () => "set nothing" }))
    assert.strictEqual(oracleOf(wrong), "right-events")
  })

  it("that loses an update on one node is detected at the end", () => {
    const application = faulty((machine, nth) =>
      nth === 2 ? { ...machine, digest: () => `${machine.digest()} and more` } : machine
    )
    assert.strictEqual(oracleOf(application), "convergence")
  })

  it("that throws is reported as a defect of the node, with its message", () => {
    const application = faulty((machine) => ({
      ...machine,
      apply: () => {
        throw new Error("out of luck")
      }
    }))
    const { violation } = Simulation.run(calm, { application })
    assert.strictEqual(violation?.oracle, "no-defect")
    assert.include(violation?.message, "out of luck")
  })

  it("has its invariants checked after every event on all running replicas", () => {
    const writes = calm.operations.filter(({ request: { kind } }) => kind === "write")
    const valueOf = ({ read }: Machine) => cache.describeAnswer(read(Scenarios.get.bytes))
    const four = cache.machine()
    four.apply(writes[3]!.request.bytes, 1)
    const seen = new Set<string>()
    let checks = 0
    const invariants = [
      {
        name: "never-four",
        check: (machines: ReadonlyMap<string, Machine>) => {
          checks += 1
          for (const id of machines.keys()) seen.add(id)
          const [[id] = []] = [...machines].filter(([, each]) => valueOf(each) === valueOf(four))
          return id === undefined ? undefined : `${id} has four`
        }
      }
    ]
    const report = Simulation.run(calm, { application: { ...cache, invariants } })
    assert.strictEqual(report.violation?.oracle, "never-four")
    assert.match(report.violation!.message, /^n\d has four$/)
    assert.strictEqual(checks, report.events)
    assert.deepStrictEqual([...seen].sort(), ["n1", "n2", "n3"])
  })
})

describe("a simulation", () => {
  it("ends with the event that violates an invariant", () => {
    const invariants = [
      { name: "short", check: () => (++checks === 100 ? "long enough" : undefined) }
    ]
    let checks = 0
    const { events, violation } = Simulation.run(calm, {
      application: { ...cache, invariants },
      record: "everything"
    })
    assert.strictEqual(events, 100)
    assert.deepInclude(violation, { oracle: "short", message: "long enough" })
  })

  it("is a synchronous call that leaves no timers or fibers", async () => {
    const resources = (): ReadonlyArray<string> => process.getActiveResourcesInfo()
    const before = resources().filter((name) => name === "Timeout").length
    let happened = 0
    const application = faulty((machine) => ({
      ...machine,
      apply: (command, index) => {
        happened += 1
        return machine.apply(command, index)
      }
    }))
    Simulation.run(calm, { application })
    assert.strictEqual(resources().filter((name) => name === "Timeout").length, before)
    const atEnd = happened
    assert.isAbove(atEnd, 0)
    await new Promise((resume) => setImmediate(resume))
    assert.strictEqual(happened, atEnd)
  })

  it("marks the cluster sizes that a long run must include", () => {
    const marksOf = (nodes: number) =>
      Simulation.run(Scenarios.scenario({ nodes, safetyMicros: 500_000 })).marks
    assert.strictEqual(marksOf(1)["single node"], 1)
    assert.strictEqual(marksOf(2)["even cluster"], 1)
    assert.notProperty(marksOf(1), "even cluster")
    assert.notProperty(marksOf(3), "even cluster")
    assert.notProperty(marksOf(3), "single node")
  })
})
