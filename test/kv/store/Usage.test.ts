import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import * as Usage from "../../../src/kv/store/Usage.ts"

const MINUTE_MILLIS = 60_000

/** An arbitrary time, long after 1970. */
const NOW = 1_800_000_000_000

const under = (order: Usage.Now["order"], ownMillis: number, turnover = 0) => ({
  order,
  ownMillis,
  turnover
})

const draw = PseudoRandom.from(1)

/** The counter after this number of uses within a minute. */
const usedTimes = (times: number): number => {
  let usage = Usage.first(under("frequency", NOW))
  for (let at = 0; at < times; at++) usage = Usage.next(usage, under("frequency", NOW), draw)
  return usage
}

describe("the idle time of a key", () => {
  it("is in whole seconds, and begins at 0 after each use", () => {
    const first = Usage.first(under("idle", NOW))
    assert.strictEqual(Usage.idleSeconds(first, NOW), 0)
    assert.strictEqual(Usage.idleSeconds(first, NOW + 61_000), 61)
    const next = Usage.next(first, under("idle", NOW + 61_000), draw)
    assert.strictEqual(Usage.idleSeconds(next, NOW + 62_500), 1)
  })

  it("is correct when the counter of seconds overflows", () => {
    const end = 2 ** 31 * 1_000
    assert.strictEqual(Usage.idleSeconds(Usage.first(under("idle", end - 3_000)), end + 4_000), 7)
  })
})

describe("the frequency of a key", () => {
  it("is 5 for a new key and 6 after its first use, as in Redis", () => {
    assert.deepStrictEqual([0, 1].map((times) => Usage.frequency(usedTimes(times), NOW)), [5, 6])
  })

  it("grows ever more slowly, up to 255", () => {
    const [few, more, many] = [10, 1_000, 1_000_000].map((times) =>
      Usage.frequency(usedTimes(times), NOW)
    )
    assert.isTrue(6 <= few! && few! < 12, `${few}`)
    assert.isTrue(12 < more! && more! < 40, `${more}`)
    assert.strictEqual(many, 255)
  })

  it("decreases by one for each minute without a use, but not below 0", () => {
    const usage = usedTimes(1)
    const after = (minutes: number) => Usage.frequency(usage, NOW + minutes * MINUTE_MILLIS)
    assert.deepStrictEqual([after(0), after(1), after(4), after(100)], [6, 5, 2, 0])
  })

  it("is correct when the counter of minutes overflows", () => {
    const end = 2 ** 16 * 500 * MINUTE_MILLIS
    const usage = Usage.first(under("frequency", end - MINUTE_MILLIS))
    assert.strictEqual(Usage.frequency(usage, end + MINUTE_MILLIS), 3)
  })
})

describe("the score of a key under LRFU", () => {
  const at = (turnover: number) => under("weighted", NOW, turnover)
  const usedAt = (first: number, ...later: ReadonlyArray<number>) =>
    later.reduce((usage, turnover) => Usage.next(usage, at(turnover), draw), Usage.first(at(first)))

  it("is its age divided by its uses, of which a burst counts once", () => {
    const scores = [usedAt(20), usedAt(17, 18, 20), usedAt(0, 20)].map((usage) =>
      Usage.score(usage, at(119))
    )
    assert.deepStrictEqual(scores, [100, 100, 50])
  })

  it("counts 15 uses at most, and is correct when the turnover wraps around", () => {
    assert.strictEqual(
      Usage.uses(usedAt(0, ...Array.from({ length: 20 }, (_, use) => 8 * use))),
      15
    )
    assert.strictEqual(Usage.score(usedAt(2 ** 26 - 1), at(Usage.turned(2 ** 26 - 1, 1))), 2)
  })
})
