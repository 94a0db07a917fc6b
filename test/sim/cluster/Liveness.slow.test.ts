import { assert, describe, it } from "@effect/vitest"
import type { Application, Machine } from "../../../src/sim/Application.ts"
import { application as cache } from "../../../src/sim/cache/CacheApplication.ts"
import * as Liveness from "../../../src/sim/cluster/Liveness.ts"
import type { Fault, Scenario } from "../../../src/sim/faults/Scenario.ts"
import type { Report } from "../../../src/sim/report/Report.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import * as Scenarios from "../Scenarios.ts"

const runWith = (changes: Partial<Scenario>, application: Application = cache): Report =>
  Simulation.run(
    Scenarios.scenario({
      safetyMicros: 1_500_000,
      operations: Scenarios.operations(10, 100),
      ...changes
    }),
    { application, record: "everything" }
  )

const phase = ({ trace }: Report): string => Scenarios.events(trace, "Phase")[0]!.text

/** The nodes for which the faults have ended. */
const healthyOf = (report: Report): ReadonlyArray<string> =>
  phase(report).match(/n\d/g) as ReadonlyArray<string>

/** Runs with five nodes and a random healthy majority. */
const five = Array.from(
  { length: 32 },
  (_, at) => runWith({ seed: at + 43, nodes: 5, schedule: { _tag: "Random" } })
)

/** The cache with faulty state machines. `nth` is the number of the machine. */
const faulty = (change: (machine: Machine, nth: number) => Machine): Application => {
  let count = 0
  return { ...cache, machine: () => change(cache.machine(), ++count) }
}

describe("the healthy majority", () => {
  it("ends the run when it has answered all requests, converged and become idle", () => {
    const report = runWith({})
    assert.isUndefined(report.violation)
    assert.strictEqual(report.simulatedMicros - 1_500_000 > 300_000 * Liveness.QUIET_TIMEOUTS, true)
    assert.isBelow(report.simulatedMicros, 1_500_000 + 300_000 * (Liveness.QUIET_TIMEOUTS + 2))
  })

  it("answers a final write and a final read on each of its nodes", () => {
    const last = Scenarios.events(runWith({}).trace, "Answered").slice(-6)
    assert.deepStrictEqual(last.map(({ outcome }) => outcome), Array(6).fill("done"))
    assert.deepStrictEqual([...new Set(last.map(({ node }) => node))].sort(), ["n1", "n2", "n3"])
    assert.deepStrictEqual(last.map(({ operation }) => operation).sort((a, b) => a - b), [
      11,
      12,
      13,
      14,
      15,
      16
    ])
  })

  it("loses no messages after it has answered the last request", () => {
    const lossesOf = (report: Report) => {
      const healthy = healthyOf(report)
      return Scenarios.events(report.trace, "Lost").filter(({ atMicros, from, to }) =>
        atMicros > report.scenario.safetyMicros && healthy.includes(from) && healthy.includes(to)
      )
    }
    const lossy = five.filter((report) => lossesOf(report).length > 0)
    assert.isNotEmpty(lossy)
    assert.isBelow(lossy.length, five.length)
    for (const report of lossy) {
      const answered = Scenarios.events(report.trace, "Answered").at(-1)!.atMicros
      for (const { atMicros } of lossesOf(report)) assert.isAtMost(atMicros, answered + 20_000)
    }
  })

  it("recovers after a power failure of all nodes", () => {
    const faults = [0, 1, 2].map((node): Fault =>
      Scenarios.fault(1_200, 9_000, { _tag: "Crash", node, while: "any" })
    )
    assert.isUndefined(runWith({ faults }).violation)
  })

  it("is random, sometimes without some nodes, which do not disturb it", () => {
    for (const report of five) assert.isUndefined(report.violation)
    const majorities = five.map(healthyOf)
    assert.deepStrictEqual([...new Set(majorities.map(({ length }) => length))].sort(), [3, 4, 5])
    for (const [at, { marks, trace }] of five.entries()) {
      const isMarked = marks["healthy majority converged without the other nodes"] === 1
      const lostOne = Scenarios.events(trace, "Process")
        .some(({ why }) => why === "goes down, while the cluster is idle")
      if (majorities[at]!.length < 5) assert.isTrue(isMarked)
      else assert.strictEqual(isMarked, lostOne)
    }
  })

  it("is connected to each other node in at most one direction", () => {
    const seen = new Set<string>()
    for (const report of five) {
      const healthy = healthyOf(report)
      const directions = new Map<string, Set<string>>()
      for (const { atMicros, from, to } of Scenarios.events(report.trace, "Delivered")) {
        if (atMicros < 1_510_000 || healthy.includes(from) === healthy.includes(to)) continue
        const [other, direction] = healthy.includes(from)
          ? [to, "hears"] as const
          : [from, "is heard"] as const
        directions.getOrInsert(other, new Set()).add(direction)
      }
      for (const some of directions.values()) {
        assert.strictEqual(some.size, 1)
        for (const direction of some) seen.add(direction)
      }
    }
    assert.deepStrictEqual([...seen].sort(), ["hears", "is heard"])
  })

  it("never contains a node whose disk was damaged, or would have been later", () => {
    for (const atMillis of [1_000, 1_400, 9_000]) {
      const faults = [Scenarios.fault(atMillis, atMillis + 100, { _tag: "Wipe", node: 1 })]
      const report = runWith({ faults })
      assert.isUndefined(report.violation)
      assert.deepStrictEqual(healthyOf(report), ["n1", "n3"])
    }
  })

  it("is not required if too many nodes are lost", () => {
    const faults = [0, 1].map((node): Fault => Scenarios.fault(1_000, 1_100, { _tag: "Rot", node }))
    const { trace, violation } = runWith({ faults })
    assert.isUndefined(violation)
    assert.deepStrictEqual(Scenarios.events(trace, "Phase"), [])
  })
})

describe("the oracle liveness", () => {
  it("reports that there is no leader if all clocks are almost stopped", () => {
    const stopped = { skewMillis: 0, driftPartsPerMillion: -999_000 }
    const { violation } = runWith({ operations: [], clocks: [stopped, stopped, stopped] })
    assert.deepInclude(violation, { oracle: "liveness" })
    assert.match(
      violation!.message,
      /^60\d\d ms after the last fault for n1, n2, n3: no leader in 20 election timeouts$/
    )
    assert.isAtLeast(violation!.atMicros, 1_500_000 + 300_000 * Liveness.LEADER_TIMEOUTS)
  })
})

describe("the oracle convergence", () => {
  it("reports a replica with a different state by its name", () => {
    const { violation } = runWith(
      {},
      faulty((machine, nth) => nth === 2 ? { ...machine, digest: () => "another" } : machine)
    )
    assert.deepInclude(violation, {
      oracle: "convergence",
      message: "the state of n2 is not the result of applying the log"
    })
  })

  it("reports a replica that has lost updates", () => {
    const { violation } = runWith(
      {},
      faulty((machine, nth) => {
        if (nth !== 3) return machine
        const incomplete = cache.machine()
        let applied = 0
        return {
          ...incomplete,
          apply: (command, index) => {
            const answer = machine.apply(command, index)
            if (++applied <= 3) incomplete.apply(command, index)
            return answer
          },
          events: () => machine.events?.() ?? ""
        }
      })
    )
    assert.strictEqual(violation?.oracle, "convergence")
    assert.include(violation?.message, "n3")
  })

  it("ignores replicas outside of the healthy majority", () => {
    const faults = [Scenarios.fault(1_000, 1_100, { _tag: "Wipe", node: 1 })]
    assert.isUndefined(
      runWith(
        { faults },
        faulty((machine, nth) =>
          nth === 2 || nth === 4 ? { ...machine, digest: () => "another" } : machine
        )
      ).violation
    )
  })

  it("requires another election if the leader fails during the liveness phase", () => {
    const crashes = five.map((report) =>
      Scenarios.events(report.trace, "Process").find(({ why }) => why.includes("is idle"))
    )
    assert.isTrue(crashes.some((event) => event !== undefined))
    assert.isTrue(crashes.some((event) => event === undefined))
    for (const [at, event] of crashes.entries()) {
      if (event === undefined) continue
      const later = Scenarios.events(five[at]!.trace, "State")
        .filter(({ atMicros, state }) => atMicros > event.atMicros && state.role === "Leader")
      assert.isNotEmpty(later)
      assert.isUndefined(five[at]!.violation)
    }
  })
})
