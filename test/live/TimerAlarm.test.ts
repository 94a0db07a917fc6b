import { afterEach, assert, beforeEach, describe, it, vi } from "@effect/vitest"
import { Effect, TestClock } from "effect"
import * as TimerAlarm from "../../src/live/TimerAlarm.js"

const make = Effect.gen(function*() {
  const rung = { count: 0 }
  return { rung, set: yield* TimerAlarm.alarm(() => void rung.count++) }
})

describe("the alarm of a node on the system's clock", () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }))
  afterEach(() => void vi.useRealTimers())

  it.scopedLive("rings once, at the time that was set last", () =>
    Effect.map(make, ({ rung, set }) => {
      set(10)
      set(30)
      vi.advanceTimersByTime(29)
      assert.strictEqual(rung.count, 0)
      vi.advanceTimersByTime(1_000)
      assert.strictEqual(rung.count, 1)
    }))

  it.scopedLive("does not ring at once if the time is too far away for a timer", () =>
    Effect.map(make, ({ rung, set }) => {
      set(2 ** 40)
      vi.advanceTimersByTime(1_000)
      assert.strictEqual(rung.count, 0)
    }))

  it.live("leaves no timer when its scope is closed, even if it is set again", () =>
    Effect.gen(function*() {
      const { set } = yield* Effect.scoped(Effect.tap(make, (alarm) => alarm.set(10)))
      assert.strictEqual(vi.getTimerCount(), 0)
      set(10)
      assert.strictEqual(vi.getTimerCount(), 0)
    }))
})

describe("the alarm of a node on another clock", () => {
  it.scoped("rings by that clock", () =>
    Effect.gen(function*() {
      const { rung, set } = yield* make
      set(60_000)
      yield* TestClock.adjust(60_000)
      assert.strictEqual(rung.count, 1)
    }))
})
