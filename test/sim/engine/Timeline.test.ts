import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Chooser from "../../../src/sim/engine/Chooser.ts"
import * as DecisionLog from "../../../src/sim/engine/DecisionLog.ts"
import { NO_NODE, Timeline } from "../../../src/sim/engine/Timeline.ts"

const nothing = (): void => {}

const make = (
  { granularityMicros = 1, windowMicros = 0, strategy = Chooser.fifo } = {}
): { readonly timeline: Timeline; readonly chooser: Chooser.Chooser } => {
  const chooser = new Chooser.Chooser(strategy)
  return { timeline: new Timeline({ granularityMicros, windowMicros }, chooser), chooser }
}

/** Runs all events and returns their names and times. */
const run = (timeline: Timeline): ReadonlyArray<readonly [why: string, atMicros: number]> => {
  const order: Array<readonly [string, number]> = []
  for (let timer = timeline.next(); timer !== undefined; timer = timeline.next()) {
    timer.run()
    order.push([timer.why, timeline.nowMicros])
  }
  return order
}

describe("the timeline", () => {
  it("runs each event once, in order of time and insertion", async () => {
    await fc.assert(fc.property(fc.array(fc.nat(50), { maxLength: 300 }), (instants) => {
      const { timeline } = make()
      instants.forEach((instant, at) => timeline.at(instant, NO_NODE, String(at), nothing))
      const expected = instants.map((instant, at) => [String(at), instant] as const)
        .sort(([, one], [, other]) => one - other)
      assert.deepStrictEqual(run(timeline), expected)
    }))
  })

  it("keeps this order if events add events", () => {
    const { timeline } = make()
    timeline.at(10, NO_NODE, "first", () => {
      timeline.after(0, NO_NODE, "at once", nothing)
      timeline.after(5, NO_NODE, "later", nothing)
    })
    timeline.at(10, NO_NODE, "second", nothing)
    const expected = [["first", 10], ["second", 10], ["at once", 10], ["later", 15]]
    assert.deepStrictEqual(run(timeline), expected as never)
  })

  it("runs an event in the past immediately, and never goes back", () => {
    const { timeline } = make()
    timeline.at(100, NO_NODE, "first", () => {
      assert.strictEqual(timeline.at(5, NO_NODE, "late", nothing).atMicros, 100)
    })
    timeline.at(100, NO_NODE, "second", nothing)
    assert.deepStrictEqual(run(timeline), [["first", 100], ["second", 100], ["late", 100]])
  })

  it("does not run cancelled events", async () => {
    await fc.assert(fc.property(fc.array(fc.tuple(fc.nat(50), fc.boolean())), (all) => {
      const { timeline } = make({ windowMicros: 10 })
      const timers = all.map(([instant], at) => timeline.at(instant, NO_NODE, String(at), nothing))
      all.forEach(([, isCancelled], at) => timers[at]!.isCancelled = isCancelled)
      const left = all.flatMap(([, isCancelled], at) => isCancelled ? [] : [String(at)])
      assert.sameMembers(run(timeline).map(([why]) => why), left)
    }))
  })

  it("rounds times up, so that events are simultaneous", () => {
    const { timeline } = make({ granularityMicros: 1_000 })
    timeline.at(1_001, NO_NODE, "one", nothing)
    timeline.at(1_999, NO_NODE, "other", nothing)
    timeline.at(1_000, NO_NODE, "exact", nothing)
    assert.deepStrictEqual(run(timeline), [["exact", 1_000], ["one", 2_000], ["other", 2_000]])
  })

  it("can reorder events only within the window", () => {
    const picks = DecisionLog.fromDecisions([
      { stream: "event", index: 2 },
      { stream: "event", index: 1 }
    ])
    const { chooser, timeline } = make({ windowMicros: 10, strategy: Chooser.replay(picks) })
    for (const instant of [0, 5, 10, 11]) timeline.at(instant, NO_NODE, `at ${instant}`, nothing)
    // After the event at 10, earlier events run at time 10.
    const expected = [["at 10", 10], ["at 5", 10], ["at 0", 10], ["at 11", 11]]
    assert.deepStrictEqual(run(timeline), expected as never)
    assert.strictEqual(chooser.log.count, 2)
  })

  it("can reorder simultaneous events even without a window", () => {
    const last: Chooser.Strategy = { choose: (_, arity) => arity - 1 }
    const { timeline } = make({ strategy: last })
    for (const why of ["one", "two", "three"]) timeline.at(4, NO_NODE, why, nothing)
    timeline.at(5, NO_NODE, "next", nothing)
    assert.deepStrictEqual(run(timeline).map(([why]) => why), ["three", "two", "one", "next"])
  })

  it("never delays an event by more than the window, even next to cancelled events", async () => {
    const window = 20
    const events = fc.array(fc.tuple(fc.nat(200), fc.boolean()), { maxLength: 100 })
    await fc.assert(fc.property(fc.nat(), events, (seed, all) => {
      const { timeline } = make({ windowMicros: window, strategy: Chooser.random(seed) })
      for (const [instant, isCancelled] of all) {
        timeline.at(instant, NO_NODE, String(instant), nothing).isCancelled = isCancelled
      }
      const order = run(timeline)
      assert.lengthOf(order, all.filter(([, isCancelled]) => !isCancelled).length)
      for (const [why, atMicros] of order) {
        assert.isTrue(atMicros >= Number(why) && atMicros <= Number(why) + window)
      }
    }))
  })
})
