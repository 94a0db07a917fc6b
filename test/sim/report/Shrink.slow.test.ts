import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import type { Application } from "../../../src/sim/Application.ts"
import * as DecisionLog from "../../../src/sim/engine/DecisionLog.ts"
import * as Damage from "../../../src/sim/faults/Damage.ts"
import type { Scenario } from "../../../src/sim/faults/Scenario.ts"
import { ddmin } from "../../../src/sim/report/Ddmin.ts"
import type { Report } from "../../../src/sim/report/Report.ts"
import * as ScenarioEdits from "../../../src/sim/report/ScenarioEdits.ts"
import * as Shrink from "../../../src/sim/report/Shrink.ts"
import * as Simulation from "../../../src/sim/Simulation.ts"
import { turn } from "../../Turn.ts"
import { counting, forgetting, promising, scenario } from "../Counting.ts"

const ENOUGH_HALVINGS = 10

describe("delta debugging", () => {
  const some = fc.uniqueArray(fc.nat(99), { maxLength: 40 })

  it("keeps exactly the needed items, in order", async () => {
    await fc.assert(fc.property(some, fc.iterator(fc.boolean()), (items, coins) => {
      const needed = items.filter(() => coins.next().value)
      const kept = ddmin(items, ENOUGH_HALVINGS, (rest) => needed.every((n) => rest.includes(n)))
      assert.deepStrictEqual(kept, needed)
    }))
  })

  it("returns a subset that has passed the test, for any test", async () => {
    await fc.assert(fc.property(some, fc.nat(6), fc.iterator(fc.boolean()), (...all) => {
      const [items, halvings, coins] = all
      const held = new Set([items])
      const kept = ddmin(items, halvings, (rest) => {
        const holds = coins.next().value === true
        if (holds) held.add(rest as Array<number>)
        return holds
      })
      assert.isTrue(held.has(kept as Array<number>))
    }))
  })

  it("needs few tests if few items are needed", () => {
    const items = Array.from({ length: 1_000 }, (_, at) => at)
    let questions = 0
    const kept = ddmin(items, ENOUGH_HALVINGS, (rest) => {
      questions += 1
      return rest.includes(123) && rest.includes(877)
    })
    assert.deepStrictEqual(kept, [123, 877])
    assert.isBelow(questions, 60)
  })

  it("respects the limit of halvings", () => {
    const items = Array.from({ length: 16 }, (_, at) => at)
    const kept = ddmin(items, 2, (rest) => rest.includes(5))
    assert.deepStrictEqual(kept, [4, 5, 6, 7])
  })
})

const failing = (application: Application, change = scenario()): Report => {
  const report = Simulation.run(change, { application })
  assert.isDefined(report.violation)
  return report
}

const noChoices = DecisionLog.make()

const choices = ({ decisions }: Report): number =>
  DecisionLog.decisions(decisions).filter(({ index }) => index !== 0).length

/** Checks that the result reproduces the violation. */
const checkReplays = (application: Application, before: Report, { report }: Shrink.Shrunk) => {
  assert.strictEqual(report.violation?.oracle, before.violation?.oracle)
  const { decisions } = report
  const again = Simulation.run(report.scenario, { application, decisions })
  assert.deepStrictEqual(again.violation, report.violation)
  assert.strictEqual(again.traceHash, report.traceHash)
}

/** Fails when the second of three nodes is down after a write. */
const secondIsDown = promising((machines) => {
  const counts = ["n1", "n2", "n3"].map((node) => machines.get(node)?.digest() ?? "none")
  const isDown = counts[1] === "none" && !counts.includes("0") && counts[2] !== "none"
  return isDown ? `n2 is not there, and the others hold ${counts[0]} and ${counts[2]}` : undefined
})

/** Violates another invariant if there is only one node. */
const secondIsDownOrAlone: Application = {
  ...secondIsDown,
  invariants: [
    ...secondIsDown.invariants!,
    {
      name: "alone",
      check: (machines) => {
        const counts = [...machines.values()].map((each) => each.digest())
        return counts.length === 1 && counts[0] !== "0" ? "nobody else is there" : undefined
      }
    }
  ]
}

/** Fails only because of lost or late messages. */
const farApart = promising((machines) => {
  const counts = [...machines.values()].map((each) => Number(each.digest()))
  const least = Math.min(...counts)
  const apart = Math.max(...counts) - least
  return machines.size === 3 && least > 0 && apart >= 3 ? `apart by ${apart}` : undefined
})

/** One request at a time, on a network that loses messages. */
const lossy = (seed: number): Scenario => {
  const { network, operations } = scenario()
  return scenario({
    seed,
    faults: [],
    network: { ...network, dropPerMille: 250 },
    operations: operations.map((each) => ({ ...each, client: 1, patienceMicros: undefined }))
  })
}

/** Some seeds, such as those from 6 and from 12, would need too many runs to shrink. */
const FIRST_SEED = 1

/** The first run that fails, but not with default choices. */
const failingByChance = async (application: Application): Promise<Report> => {
  for (let seed = FIRST_SEED; seed <= 40; seed++) {
    await turn()
    const report = Simulation.run(lossy(seed), { application })
    if (report.violation === undefined) continue
    const withDefaults = Simulation.run(lossy(seed), { application, decisions: noChoices })
    if (withDefaults.violation === undefined) return report
  }
  return assert.fail("nothing fails any more: the network has become too good")
}

describe("shrinking a run", () => {
  it("reduces a bug in the state machine to one node, the needed commands and no choices", () => {
    const application = forgetting(5)
    const before = failing(application)
    const shrunk = Shrink.shrink(before, { application })
    checkReplays(application, before, shrunk)
    const { report: { scenario: { faults, nodes, operations }, ...report } } = shrunk
    assert.strictEqual(nodes, 1)
    assert.isEmpty(faults)
    assert.isAtMost(operations.length, 5)
    assert.strictEqual(choices(shrunk.report), 0)
    assert.isBelow(report.events, before.events / 2)
  })

  it("finds the one fault that matters", async () => {
    const before = failing(secondIsDown)
    await turn()
    const shrunk = Shrink.shrink(before, { application: secondIsDown })
    await turn()
    checkReplays(secondIsDown, before, shrunk)
    const { faults, network, nodes, operations } = shrunk.report.scenario
    assert.strictEqual(nodes, 3)
    assert.deepStrictEqual(faults.map(({ trouble }) => trouble), [{
      _tag: "Kill",
      node: 1,
      while: "any"
    }])
    assert.isAtMost(operations.length, 1)
    assert.deepInclude(network, { dropPerMille: 0, duplicatePerMille: 0, reorderPerMille: 0 })
  })

  it("keeps the same violation", () => {
    const alone = scenario({ nodes: 1, faults: [] })
    const { violation } = Simulation.run(alone, { application: secondIsDownOrAlone })
    assert.strictEqual(violation?.oracle, "alone")
    const before = failing(secondIsDownOrAlone)
    const options = { application: secondIsDownOrAlone, runsLimit: 30 }
    const shrunk = Shrink.shrink(before, options)
    checkReplays(secondIsDownOrAlone, before, shrunk)
    assert.strictEqual(shrunk.report.violation?.oracle, "promised")
    assert.strictEqual(shrunk.runs, 30)
  })

  it("finds the few choices that matter", async () => {
    const before = await failingByChance(farApart)
    await turn()
    const shrunk = Shrink.shrink(before, { application: farApart, runsLimit: 120 })
    await turn()
    checkReplays(farApart, before, shrunk)
    assert.isAtLeast(choices(shrunk.report), 1)
    assert.isAtMost(choices(shrunk.report), choices(before) / 2)
    assert.isBelow(shrunk.report.scenario.operations.length, before.scenario.operations.length)
  })

  it("always gives the same result", () => {
    const application = forgetting(5)
    const before = failing(application)
    const [one, other] = [1, 2].map(() => Shrink.shrink(before, { application, runsLimit: 20 }))
    assert.deepStrictEqual(one!.report.scenario, other!.report.scenario)
    assert.strictEqual(one!.report.traceHash, other!.report.traceHash)
  })

  it("respects its limits, and reports each attempt", () => {
    const application = forgetting(5)
    const before = failing(application)
    const progress: Array<number> = []
    const { runs } = Shrink.shrink(before, {
      application,
      runsLimit: 6,
      onProgress: ({ runs }) => progress.push(runs)
    })
    assert.strictEqual(runs, 6)
    assert.deepStrictEqual(progress, [1, 2, 3, 4, 5, 6])
    const spent = Shrink.shrink(before, { application, eventsLimit: 1 })
    assert.strictEqual(spent.runs, 1)
  })

  it("does not change a run without a violation", () => {
    const report = Simulation.run(scenario(), { application: counting })
    assert.isUndefined(report.violation)
    assert.deepStrictEqual(Shrink.shrink(report, { application: counting }), { report, runs: 0 })
  })

  it("does not change a run that does not fail again", () => {
    const report = failing(forgetting(5))
    const shrunk = Shrink.shrink(report, { application: counting })
    assert.deepStrictEqual(shrunk, { report, runs: 1 })
  })
})

describe("a scenario", () => {
  it("can be reduced to some nodes, which are renumbered", () => {
    const before = scenario()
    const after = ScenarioEdits.onlyNodes(before, [0, 2])
    assert.strictEqual(after.nodes, 2)
    assert.deepStrictEqual(after.clocks, before.clocks.filter((_, node) => node !== 1))
    assert.deepStrictEqual(after.faults.map(({ trouble }) => trouble), [
      { _tag: "Pause", node: "leader" },
      { _tag: "Jump", node: 1, millis: -5_000 }
    ])
    assert.deepStrictEqual(after.operations.slice(0, 3).map(({ node }) => node), [0, 1, 1])
  })

  it("is not fair if half of the disks are damaged, or if all are wiped", () => {
    const isFair = (_tag: "Rot" | "Wipe", damaged: ReadonlyArray<number>, nodes: number) => {
      const faults = damaged.map((node) => ({ atMicros: 1, forMicros: 1, trouble: { _tag, node } }))
      return Damage.isSurvivable(scenario({ nodes, faults }))
    }
    assert.deepStrictEqual([5, 4].map((nodes) => isFair("Rot", [0, 0, 1], nodes)), [true, false])
    assert.deepStrictEqual([3, 2].map((nodes) => isFair("Wipe", [0, 0, 1], nodes)), [true, false])
  })

  it("cannot be simplified again after all simplifications", () => {
    const all = ScenarioEdits.simplifications(scenario())
    const simplified = all.reduce((self, edit) => edit(self), scenario())
    assert.isEmpty(simplified.faults)
    assert.isEmpty(ScenarioEdits.simplifications(simplified))
  })
})
