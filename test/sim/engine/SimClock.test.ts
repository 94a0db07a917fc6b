import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber } from "effect"
import * as fc from "fast-check"
import { SimClock } from "../../../src/sim/engine/SimClock.ts"
import type { World } from "../../../src/sim/engine/World.ts"
import * as Scenarios from "../Scenarios.ts"

const clockOf = (world: World, skewMillis = 0, driftPartsPerMillion = 0): SimClock =>
  new SimClock(world.timeline, 0, { skewMillis, driftPartsPerMillion })

const NEW_YEAR_MILLIS = Date.parse("2026-01-01T00:00:00Z")

const monotonicMicros = (clock: SimClock): number =>
  Number(clock.service.monotonicTimeNanosUnsafe() / 1_000n)

const drift = fc.integer({ min: -100_000, max: 100_000 })

/** One hour. */
const instant = fc.nat(3_600_000_000)

describe("a simulated clock", () => {
  it("begins in January 2026, so that times are large numbers", () => {
    const clock = clockOf(Scenarios.world())
    assert.strictEqual(clock.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS)
    assert.strictEqual(clock.service.monotonicTimeNanosUnsafe(), 0n)
  })

  it("returns simulated time in milliseconds and nanoseconds", () => {
    const world = Scenarios.world()
    const clock = clockOf(world)
    Scenarios.advanceTo(world, 1_234_567)
    assert.strictEqual(clock.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS + 1_234)
    assert.strictEqual(clock.service.monotonicTimeNanosUnsafe(), 1_234_567_000n)
    const both = Effect.all([clock.service.currentTimeMillis, clock.service.currentTimeNanos])
    assert.deepStrictEqual(Scenarios.value(world, both), [NEW_YEAR_MILLIS + 1_234, 1_234_567_000n])
  })

  it("applies its skew only to the wall clock", () => {
    const world = Scenarios.world()
    const [late, early] = [clockOf(world, -7_000), clockOf(world, 7_000)]
    Scenarios.advanceTo(world, 5_000)
    assert.strictEqual(late.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS - 6_995)
    assert.strictEqual(early.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS + 7_005)
    assert.strictEqual(late.service.monotonicTimeNanosUnsafe(), 5_000_000n)
    assert.strictEqual(early.service.monotonicTimeNanosUnsafe(), 5_000_000n)
  })

  it("applies its drift to both clocks", () => {
    const world = Scenarios.world()
    const [fast, slow] = [clockOf(world, 0, 100_000), clockOf(world, 0, -100_000)]
    Scenarios.advanceTo(world, 1_000_000)
    assert.strictEqual(fast.service.monotonicTimeNanosUnsafe(), 1_100_000_000n)
    assert.strictEqual(slow.service.monotonicTimeNanosUnsafe(), 900_000_000n)
    assert.strictEqual(fast.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS + 1_100)
    assert.strictEqual(slow.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS + 900)
  })

  it("never goes back because of its drift", async () => {
    const instants = fc.array(fc.nat(1_000_000), { minLength: 2, maxLength: 8 })
    await fc.assert(fc.property(drift, instants, (parts, all) => {
      const world = Scenarios.world()
      const clock = clockOf(world, 0, parts)
      let last = 0
      for (const atMicros of [...all].sort((one, other) => one - other)) {
        Scenarios.advanceTo(world, atMicros)
        assert.isAtLeast(monotonicMicros(clock), last)
        last = monotonicMicros(clock)
      }
    }))
  })

  it("applies jumps only to the wall clock, and adds them up", () => {
    const world = Scenarios.world()
    const clock = clockOf(world, 10)
    Scenarios.advanceTo(world, 3_000)
    clock.jump(-60_000)
    clock.jump(1_000)
    assert.strictEqual(clock.service.currentTimeMillisUnsafe(), NEW_YEAR_MILLIS + 13 - 59_000)
    assert.strictEqual(clock.service.monotonicTimeNanosUnsafe(), 3_000_000n)
  })
})

describe("a sleeping fiber", () => {
  it("wakes when its own clock has advanced by the duration, and not earlier", async () => {
    await fc.assert(fc.property(drift, instant, fc.nat(10_000), (parts, atMicros, millis) => {
      const world = Scenarios.world()
      const clock = clockOf(world, 0, parts)
      Scenarios.advanceTo(world, atMicros)
      const before = monotonicMicros(clock)
      Scenarios.value(
        world,
        Effect.sleep(millis).pipe(Effect.provideService(Clock.Clock, clock.service))
      )
      const slept = monotonicMicros(clock) - before
      assert.isAtLeast(slept, 1_000 * millis)
      assert.isAtMost(slept, 1_000 * millis + 4)
    }))
  })

  it("is not affected by changes of the wall clock", () => {
    const world = Scenarios.world()
    const clock = clockOf(world)
    const fiber = Scenarios.fork(world, clock.service.sleep(Duration.millis(100)))
    Scenarios.advanceTo(world, 10_000)
    clock.jump(3_600_000)
    Scenarios.advanceTo(world, 90_000)
    assert.isUndefined(Scenarios.exitOf(fiber))
    Scenarios.advanceTo(world, 110_000)
    assert.isDefined(Scenarios.exitOf(fiber))
  })

  it("leaves no event behind when it is interrupted", () => {
    const world = Scenarios.world()
    const fiber = Scenarios.fork(world, clockOf(world).service.sleep(Duration.minutes(1)))
    Scenarios.perform(world, Fiber.interrupt(fiber))
    assert.isDefined(Scenarios.exitOf(fiber))
    assert.isFalse(Scenarios.step(world))
    assert.strictEqual(world.nowMicros, 0)
  })

  it("wakes in the order of the end times", () => {
    const world = Scenarios.world()
    const { service } = clockOf(world)
    const woken: Array<string> = []
    const sleeper = (name: string, millis: number) =>
      Effect.andThen(service.sleep(Duration.millis(millis)), Effect.sync(() => woken.push(name)))
    Scenarios.fork(world, sleeper("long", 20))
    Scenarios.fork(world, sleeper("short", 10))
    Scenarios.settle(world)
    assert.deepStrictEqual(woken, ["short", "long"])
  })
})
