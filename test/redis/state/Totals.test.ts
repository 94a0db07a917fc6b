import { assert, describe, it } from "@effect/vitest"
import * as Totals from "../../../src/redis/state/Totals.ts"

describe("a rate", () => {
  it("is the mean of the last sixteen samples", () => {
    const rate = new Totals.Rate(0)
    for (let sample = 1; sample <= 16; sample++) rate.sample(sample * 5, sample * 100)
    assert.strictEqual(rate.perSecond, 50)
    for (let sample = 17; sample <= 24; sample++) rate.sample(80, sample * 100)
    assert.strictEqual(rate.perSecond, 25)
  })

  it("remains correct when its total is reset", () => {
    const rate = new Totals.Rate(0)
    rate.sample(1_000, 100)
    rate.sample(16, 1_100)
    assert.strictEqual(rate.perSecond, (10_000 + 16) / 16)
  })
})
