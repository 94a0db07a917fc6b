/** The samples behind the plots of the status page. */
import { assert, describe, it } from "@effect/vitest"
import { Histogram } from "../../../src/base/Histogram.ts"
import type { Read } from "../../../src/cli/http/History.ts"
import { History, SAMPLES_LIMIT } from "../../../src/cli/http/History.ts"

const reading = (commands: number, ...durations: ReadonlyArray<Histogram>): Read => (metric) =>
  metric === "command_duration_seconds"
    ? durations
    : [metric === "commands_processed_total" ? commands : 0]

describe("the history of a node", () => {
  it("has the rate since the previous sample, also if that is late or the counter was reset", () => {
    const history = new History(0)
    history.add(1_000, "n1", reading(100))
    history.add(3_000, "n1", reading(500))
    history.add(4_000, "n1", reading(30))
    assert.deepStrictEqual(history.samples.map((each) => each.commandsPerSecond), [100, 200, 30])
  })

  it("has the latency of all commands since the previous sample, and none without a request", () => {
    const [gets, sets] = [new Histogram(), new Histogram()]
    const history = new History(0)
    for (let count = 0; count < 9; count++) gets.add(63)
    sets.add(4_095)
    history.add(1_000, "n1", reading(10, gets, sets))
    sets.add(1_023)
    history.add(2_000, "n1", reading(11, gets, sets))
    history.add(3_000, "n1", reading(11, gets, sets))
    history.add(4_000, "n1", reading(0))
    assert.deepStrictEqual(
      history.samples.map(({ medianMicros, p99Micros }) => [medianMicros, p99Micros]),
      [[64, 4_096], [1_024, 1_024], [undefined, undefined], [undefined, undefined]]
    )
  })

  it("has the share of hits since the previous sample, and none without a lookup", () => {
    const history = new History(0)
    for (const [at, hits] of [3, 5, 5].entries()) {
      const counts: Record<string, number> = { keyspace_hits_total: hits, keyspace_misses_total: 1 }
      history.add(
        at + 1,
        "n1",
        (metric) => metric in counts ? [counts[metric]] : reading(0)(metric)
      )
    }
    assert.deepStrictEqual(history.samples.map(({ hitPercent }) => hitPercent), [
      75,
      100,
      undefined
    ])
  })

  it("marks each new leader once", () => {
    const history = new History(0)
    for (const [at, leader] of ["n1", "n1", undefined, "n1", undefined, "n2"].entries()) {
      history.add(at + 1, leader, reading(0))
    }
    assert.strictEqual(history.samples.map(({ newLeader }) => newLeader).join(), "n1,,,,,n2")
  })

  it("keeps only the latest samples", () => {
    const history = new History(0)
    for (let at = 1; at <= SAMPLES_LIMIT + 2; at++) history.add(at, "n1", reading(0))
    assert.deepStrictEqual(
      [history.samples.length, history.samples[0]!.atMillis],
      [SAMPLES_LIMIT, 3]
    )
  })
})
