import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { readFileSync } from "node:fs"
import { Check, Replay, Simulation } from "../../src/sim/index.ts"
import { bank, careful, careless } from "./Bank.ts"

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), "utf8")

const failureOf = (options: Check.Options): Check.CheckFailure => {
  try {
    Check.check(options)
  } catch (error) {
    assert.instanceOf(error, Check.CheckFailure)
    return error as Check.CheckFailure
  }
  return assert.fail("nothing failed")
}

describe("a check of many seeds", () => {
  it("returns the totals of all seeds", () => {
    const short = {
      adjust: (drawn) => ({ ...drawn, safetyMicros: 1_000_000 }),
      application: bank(careful)
    } satisfies Partial<Check.Options>
    const reports = [3, 4].map((seed) => Simulation.simulate({ ...short, seed }))
    const both = Check.check({ ...short, seeds: [3, 4] })
    const sum = (of: (report: typeof reports[number]) => number) =>
      reports.reduce((total, report) => total + of(report), 0)
    assert.strictEqual(both.seeds, 2)
    assert.strictEqual(both.events, sum((report) => report.events))
    assert.strictEqual(both.ackedWrites, sum((report) => report.ackedWrites))
    assert.strictEqual(
      both.simulatedMillis,
      Math.floor(sum((report) => report.simulatedMicros) / 1_000)
    )
    for (const mark of Object.keys({ ...reports[0]!.marks, ...reports[1]!.marks })) {
      assert.strictEqual(both.marks[mark], sum(({ marks }) => marks[mark] ?? 0), mark)
    }
  })

  it("runs seeds 1 to N for a number N, and refuses an empty range", () => {
    const short = {
      nodes: 1,
      adjust: (drawn) => ({ ...drawn, operations: [], faults: [] })
    } satisfies Partial<Check.Options>
    assert.deepStrictEqual(
      Check.check({ ...short, seeds: 2 }),
      Check.check({ ...short, seeds: [1, 2] })
    )
    for (const seeds of [0, [2, 1], [0.5, 3], Number.NaN] as const) {
      assert.throws(() => Check.check({ ...short, seeds }), RangeError)
    }
  })

  it("fails with the story of the run and a replay file", () => {
    const application = bank(careless)
    const { message, oracle, seed } = failureOf({ seeds: [1, 9], nodes: 3, application })
    assert.strictEqual(oracle, "the-sum-stays")
    assert.include(message, `seed ${seed} failed: the-sum-stays: n`)
    assert.include(message, "Invariant violated: the-sum-stays.")
    assert.include(message, `Simulation.simulate({ seed: ${seed}, nodes: 3, application, record: `)
    const replay = Replay.decode(message.slice(message.indexOf("\n{\n")))
    const { decisions, scenario } = Result.getOrThrow(replay)
    assert.lengthOf(scenario.operations, 1)
    const again = Simulation.run(scenario, { decisions, application })
    assert.strictEqual(again.violation?.oracle, "the-sum-stays")
  })

  it("does not shrink the run if `shrinkRuns` is 0", () => {
    const application = bank(careless)
    const { message } = failureOf({ seeds: 1, application, shrinkRuns: 0 })
    const { scenario } = Result.getOrThrow(Replay.decode(message.slice(message.indexOf("\n{\n"))))
    assert.isAbove(scenario.operations.length, 1)
  })
})

describe("docs/reference/simulate.md", () => {
  const page = read("../../docs/reference/simulate.md")

  it("contains the message of the example's failure", () => {
    const { message } = failureOf({ seeds: 100, application: bank(careless) })
    const [shown = ""] = /^seed \d+ failed: .*$/m.exec(page) ?? []
    assert.strictEqual(message.split("\n", 1)[0], shown)
    assert.include(page, "Check.check({ seeds: 100, application: bank(careless) })")
  })
})
