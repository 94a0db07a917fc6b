import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as TimerAlarm from "../../src/live/TimerAlarm.ts"
import { until } from "../Turn.ts"

const make = Effect.gen(function*() {
  const rung = { count: 0 }
  return { rung, set: yield* TimerAlarm.alarm(() => void rung.count++) }
})

/** Gives a wrong alarm time to ring. After a pause, it may end before a shorter timer does. */
const later = Effect.sleep(20)

describe("the alarm of a node", () => {
  it.live("rings once, at the time that was set last", () =>
    Effect.gen(function*() {
      const { rung, set } = yield* make
      set(1)
      set(60_000)
      yield* later
      assert.strictEqual(rung.count, 0)
      set(1)
      set(2)
      yield* until(() => rung.count > 0)
      yield* later
      assert.strictEqual(rung.count, 1)
    }))

  it.live("does not ring at once if the time is too far away for a timer", () =>
    Effect.gen(function*() {
      const { rung, set } = yield* make
      set(2 ** 40)
      yield* later
      assert.strictEqual(rung.count, 0)
    }))

  it.live("does not ring when its scope is closed, even if it is set again", () =>
    Effect.gen(function*() {
      const { rung, set } = yield* Effect.scoped(
        Effect.tap(make, (alarm) => Effect.sync(() => alarm.set(1)))
      )
      yield* later
      set(1)
      yield* later
      assert.strictEqual(rung.count, 0)
    }))
})
