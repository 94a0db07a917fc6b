import { describe, expect, it } from "@effect/vitest"
import { Histogram } from "../../src/base/Histogram.ts"

const of = (micros: ReadonlyArray<number>): Histogram => {
  const histogram = new Histogram()
  for (const each of micros) histogram.add(each)
  return histogram
}

describe("a histogram", () => {
  it("has the exact count and sum, and the exact count below each power of two", () => {
    const micros = Array.from({ length: 3_000 }, (_, at) => at * at / 4)
    const histogram = of(micros)
    expect(histogram.count).toBe(3_000)
    expect(histogram.sumMicros).toBe(micros.reduce((sum, each) => sum + each))
    for (let bound = 1; bound <= 2 ** 23; bound *= 2) {
      expect(histogram.countBelow(bound)).toBe(micros.filter((each) => each < bound).length)
    }
  })

  it("rounds a percentile up, by at most a quarter or one microsecond", () => {
    for (let micros = 0; micros < 2 ** 30; micros = Math.floor(micros * 1.03) + 1) {
      const told = of([micros]).percentileMicros(50)
      expect(told).toBeGreaterThan(micros)
      expect(told).toBeLessThanOrEqual(Math.max(1.25 * micros, micros + 1))
    }
  })

  it("tells the rare from the usual", () => {
    const histogram = of([
      ...Array.from({ length: 995 }, () => 100),
      ...[1, 2, 3, 4, 5].fill(9_000)
    ])
    expect([50, 99, 99.9].map((percent) => histogram.percentileMicros(percent)))
      .toEqual([112, 112, 10_240])
  })

  it("counts a duration of days, and has the percentile 0 while it is empty", () => {
    expect(of([1e12]).count).toBe(1)
    expect(of([1e12]).countBelow(2 ** 30)).toBe(0)
    expect(of([]).percentileMicros(99)).toBe(0)
  })
})
