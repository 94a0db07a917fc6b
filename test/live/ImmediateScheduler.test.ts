import { assert, beforeEach, describe, it, vi } from "@effect/vitest"
import { Effect, Fiber, Scheduler } from "effect"
import * as ImmediateScheduler from "../../src/live/ImmediateScheduler.ts"
import * as SystemTime from "../../src/live/SystemTime.ts"
import * as Background from "../../src/service/Background.ts"

/** Longer than the time limit of a turn. */
const LONG_MILLIS = 5

/** The clock of the scheduler. Only `work` advances it. */
let nowMillis = 0

beforeEach(() => {
  const clock = vi.spyOn(SystemTime, "monotonicMillis").mockImplementation(() => nowMillis)
  return () => clock.mockRestore()
})

const work = (millis: number) => Effect.sync(() => void (nowMillis += millis))

/** Counts the turns of the event loop while a fiber works `times` times and yields in between. */
const turnsDuring = async (
  times: number,
  millis: number,
  pause: Effect.Effect<void> = Effect.yieldNow
): Promise<number> => {
  let turns = 0
  let isOver = false
  const count = (): void => {
    turns++
    if (!isOver) setImmediate(count)
  }
  setImmediate(count)
  const worker = Effect.repeat(Effect.andThen(work(millis), pause), { times: times - 1 })
  await Effect.runPromise(
    Effect.provideService(worker, Scheduler.Scheduler, ImmediateScheduler.scheduler)
  )
  isOver = true
  return turns
}

describe("the scheduler", () => {
  it("lets sockets and timers run after many short steps of a fiber", async () => {
    assert.isAtLeast(await turnsDuring(100, 0), 5)
  })

  it("lets sockets and timers run after each long step of a fiber", async () => {
    assert.isAtLeast(await turnsDuring(10, LONG_MILLIS), 9)
  })

  it("runs background fibers at once if no other fiber is ready", async () => {
    assert.isAtLeast(await turnsDuring(10, 0, Background.yieldNow), 9)
  })

  it("gives background fibers a share of the time if other fibers are always ready", async () => {
    const STEPS = 30
    const done: Array<string> = []
    const step = (name: string) => Effect.andThen(work(1), Effect.sync(() => void done.push(name)))
    const busy = Effect.forever(Effect.andThen(step("busy"), Effect.yieldNow))
    // Not `repeatN`: it yields once more after each step, with the default priority.
    const steps = Array.from({ length: STEPS }, () => step("background"))
    const background = Effect.forEach(steps, (each) => Effect.andThen(each, Background.yieldNow))
    await Effect.runPromise(
      Effect.gen(function*() {
        const busyFiber = yield* Effect.forkChild(busy)
        yield* background
        yield* Fiber.interrupt(busyFiber)
      }).pipe(Effect.provideService(Scheduler.Scheduler, ImmediateScheduler.scheduler))
    )
    const others = done.filter((name) => name === "busy").length
    assert.isAtLeast(others, 20)
    assert.strictEqual(done.length - others, STEPS)
  })
})
