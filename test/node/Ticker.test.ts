import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import * as Ticker from "../../src/node/Ticker.ts"

const DUE_TICKS = 30
const GRACE_TICKS = 5

const make = Effect.gen(function*() {
  const woken = { count: 0 }
  const ticker = yield* Ticker.make(() => void woken.count++)
  const elapsed = () => ticker.elapsed(DUE_TICKS, GRACE_TICKS).ticks
  const pass = (millis: number) => TestClock.adjust(millis)
  return { ticker, woken, elapsed, pass }
})

describe("a node's ticker", () => {
  it.effect("counts whole ticks and carries the remainder over", () =>
    Effect.gen(function*() {
      const { elapsed, pass } = yield* make
      yield* pass(25)
      assert.strictEqual(elapsed(), 2)
      assert.strictEqual(elapsed(), 0)
      yield* pass(5)
      assert.strictEqual(elapsed(), 1)
    }))

  it.effect("wakes the node once when it is due", () =>
    Effect.gen(function*() {
      const { pass, ticker, woken } = yield* make
      ticker.arm(3)
      yield* pass(29)
      assert.strictEqual(woken.count, 0)
      yield* pass(1)
      assert.strictEqual(woken.count, 1)
      yield* pass(1000)
      assert.strictEqual(woken.count, 1)
    }))

  it.effect("wakes the node at the earliest time that was set", () =>
    Effect.gen(function*() {
      const { pass, ticker, woken } = yield* make
      ticker.arm(30)
      ticker.arm(5)
      ticker.arm(60)
      yield* pass(50)
      assert.strictEqual(woken.count, 1)
      yield* pass(1000)
      assert.strictEqual(woken.count, 1)
    }))

  it.effect("does not count a long pause as silence of the other nodes", () =>
    Effect.gen(function*() {
      const { elapsed, pass, ticker } = yield* make
      ticker.arm(DUE_TICKS)
      yield* pass(5_000)
      assert.strictEqual(elapsed(), DUE_TICKS - GRACE_TICKS)
      yield* pass(10)
      assert.strictEqual(elapsed(), 1)
    }))

  it.effect("counts no time that has not passed, in the turns between a pause and the alarm", () =>
    Effect.gen(function*() {
      const ticker = yield* Ticker.make(() => {}, () => Effect.succeed(() => {}))
      const turn = () => {
        const elapsed = ticker.elapsed(DUE_TICKS, GRACE_TICKS)
        ticker.arm(DUE_TICKS)
        return elapsed
      }
      const afterPause = { ticks: DUE_TICKS - GRACE_TICKS, heldUp: true }
      turn()
      yield* TestClock.adjust(5_000)
      assert.deepStrictEqual(turn(), { ...afterPause, lagTicks: 0, repeatedLagTicks: 0 })
      assert.deepStrictEqual(turn(), { ticks: 0, heldUp: false })
      yield* TestClock.adjust(10)
      assert.deepStrictEqual(turn(), { ticks: 1, heldUp: false })
      yield* TestClock.adjust(5_000)
      assert.deepStrictEqual(turn(), { ...afterPause, lagTicks: 100, repeatedLagTicks: 100 })
    }))

  it.effect("reports lag as repeated only up to the longest of its series, and up to 1 s", () =>
    Effect.gen(function*() {
      const { pass, ticker } = yield* make
      const turn = (millis: number, dueTicks = 1) =>
        Effect.suspend(() => {
          ticker.arm(dueTicks)
          return Effect.map(pass(millis), () => ticker.elapsed(dueTicks, GRACE_TICKS))
        }).pipe(Effect.map(({ repeatedLagTicks }) => repeatedLagTicks))
      const series = yield* Effect.forEach(
        [160, 160, 910, 110, 910, 9_000, 9_000],
        (millis) => turn(millis)
      )
      assert.deepStrictEqual(series, [0, 15, 15, 10, 90, 90, 100])
      yield* turn(4_000, 400)
      assert.strictEqual(yield* turn(990), 98)
      yield* turn(5_000, 500)
      assert.strictEqual(yield* turn(990), 0)
    }))

  it.effect("counts the planned sleep in full", () =>
    Effect.gen(function*() {
      const { elapsed, pass, ticker } = yield* make
      ticker.arm(DUE_TICKS)
      yield* pass(DUE_TICKS * Ticker.TICK_MILLIS + 20)
      assert.strictEqual(elapsed(), DUE_TICKS + 2)
    }))

  it.effect("reports a pause, even if only the wall clock shows it", () =>
    Effect.gen(function*() {
      let nowMillis = 5_000
      let wallMillis = 1_000_000
      const live = yield* Clock.Clock
      const clock: Clock.Clock = {
        ...live,
        monotonicTimeNanosUnsafe: () => BigInt(nowMillis) * 1_000_000n,
        currentTimeMillisUnsafe: () => wallMillis,
        sleep: () => Effect.never
      }
      const ticker = yield* Effect.provideService(Ticker.make(() => {}), Clock.Clock, clock)
      const after = (millis: number, ofWall: number) => {
        nowMillis += millis
        wallMillis += ofWall
        return ticker.elapsed(DUE_TICKS, GRACE_TICKS)
      }
      ticker.arm(DUE_TICKS)
      assert.deepStrictEqual(after(20, 20), { ticks: 2, heldUp: false })
      assert.deepStrictEqual(after(0, 60_000), { ticks: 0, heldUp: true })
      assert.deepStrictEqual(after(10, 10), { ticks: 1, heldUp: false })
      assert.deepStrictEqual(after(10, -60_000), { ticks: 1, heldUp: false })
      assert.deepStrictEqual(after(5_000, 5_000), {
        ticks: DUE_TICKS - GRACE_TICKS,
        heldUp: true,
        lagTicks: 0,
        repeatedLagTicks: 0
      })
    }))
})
