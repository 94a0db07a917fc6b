import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as SimSeed from "../../../src/cli/sim/SimSeed.ts"
import * as SimTally from "../../../src/cli/sim/SimTally.ts"
import { engineOf } from "./SimFake.ts"

const settings: SimSeed.Settings = { nodes: undefined, twice: false }

const tallyOf = (seeds: ReadonlyArray<number>): SimTally.Tally => {
  const engine = engineOf({ failing: { 3: "one", 11: "two" } })
  const tally = SimTally.make()
  for (const seed of seeds) SimTally.add(tally, SimSeed.run(engine, settings, seed))
  return tally
}

const upTo = (last: number): ReadonlyArray<number> =>
  Array.from({ length: last }, (_, at) => at + 1)

describe("the totals of many seeds", () => {
  it("do not depend on the order of the seeds", async () => {
    const expected = tallyOf(upTo(20))
    await fc.assert(fc.property(fc.shuffledSubarray([...upTo(20)], { minLength: 20 }), (seeds) => {
      const tally = tallyOf(seeds)
      assert.strictEqual(SimTally.toJson(tally, 5), SimTally.toJson(expected, 5))
      assert.strictEqual(tally.firstFailure?.seed, 3)
    }))
  })

  it("have a different hash for different seeds", () => {
    const hashes = [[1, 2], [1, 3], [2, 3], [1, 2, 3], [1], []].map(tallyOf)
    assert.strictEqual(new Set(hashes.map(SimTally.traceHash)).size, hashes.length)
  })

  it("list the marks in order, and the missing ones", () => {
    const tally = tallyOf([1, 2])
    assert.deepStrictEqual(SimTally.marks(tally), [["election", 3], ["truncation", 2]])
    assert.deepStrictEqual(SimTally.missing(tally, ["election", "crash"]), ["crash"])
  })
})
