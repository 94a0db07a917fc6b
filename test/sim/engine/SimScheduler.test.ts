import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Chooser from "../../../src/sim/engine/Chooser.ts"
import { ReadyTasks, SimScheduler } from "../../../src/sim/engine/SimScheduler.ts"

const last: Chooser.Strategy = { choose: (_, arity) => arity - 1 }

const make = (strategy = Chooser.fifo) => {
  const tasks = new ReadyTasks(new Chooser.Chooser(strategy))
  return { tasks, scheduler: new SimScheduler("n1", tasks) }
}

const fork = <A>(scheduler: SimScheduler, effect: Effect.Effect<A>) => scheduler.fork(effect)

const nothing = (): void => {}

/** Records its name `times` times, and yields after each one. */
const saying = (name: string, times: number, log: Array<string>): Effect.Effect<void> =>
  Effect.forEach(
    Array.from({ length: times }),
    () => Effect.andThen(Effect.sync(() => void log.push(name)), Effect.yieldNow),
    { discard: true }
  )

describe("a simulated scheduler", () => {
  it("runs all ready fibers before an event returns", () => {
    const { scheduler, tasks } = make()
    const log: Array<string> = []
    const isAtRest = tasks.run(() => {
      fork(scheduler, saying("a", 3, log))
      assert.isEmpty(log)
    })
    assert.isTrue(isAtRest)
    assert.deepStrictEqual(log, ["a", "a", "a"])
  })

  it("lets the chooser select the next fiber", () => {
    const orderOf = (strategy: Chooser.Strategy) => {
      const { scheduler, tasks } = make(strategy)
      const log: Array<string> = []
      tasks.run(() => {
        for (const name of ["a", "b", "c"]) fork(scheduler, saying(name, 2, log))
      })
      return log.join("")
    }
    assert.strictEqual(orderOf(Chooser.fifo), "abcabc")
    assert.strictEqual(orderOf(last), "ccbbaa")
  })

  it("keeps ready fibers while it is paused, and runs them afterwards", () => {
    const { scheduler, tasks } = make()
    const other = new SimScheduler("n2", tasks)
    const log: Array<string> = []
    tasks.run(() => {
      fork(scheduler, saying("paused", 2, log))
      fork(other, saying("other", 2, log))
      scheduler.pause()
    })
    assert.deepStrictEqual(log, ["other", "other"])
    tasks.run(() => scheduler.resume())
    assert.deepStrictEqual(log, ["other", "other", "paused", "paused"])
  })

  it("runs no fibers of a dead process, not even finalizers", () => {
    const { scheduler, tasks } = make()
    const log: Array<string> = []
    let wake: (effect: Effect.Effect<void>) => void = nothing
    const waiting = Effect.ensuring(
      Effect.callback<void>((resume) => {
        wake = resume
      }),
      Effect.sync(() => void log.push("finalizer"))
    )
    tasks.run(() => void fork(scheduler, waiting))
    tasks.run(() => {
      fork(scheduler, saying("dead", 1, log))
      scheduler.kill()
      fork(scheduler, saying("dead", 1, log))
      wake(Effect.void)
    })
    tasks.run(() => scheduler.resume())
    assert.isEmpty(log)
    assert.strictEqual(scheduler.state, "Dead")
  })

  it("drops waiting fibers if it dies while it is paused", () => {
    const { scheduler, tasks } = make()
    const log: Array<string> = []
    tasks.run(() => {
      fork(scheduler, saying("dead", 1, log))
      scheduler.pause()
    })
    tasks.run(() => {
      scheduler.kill()
      scheduler.resume()
    })
    assert.isEmpty(log)
  })

  it("throws if a fiber is woken from outside of the simulation, and names its process", () => {
    const { scheduler, tasks } = make()
    let wake: (effect: Effect.Effect<void>) => void = nothing
    tasks.run(() =>
      void fork(
        scheduler,
        Effect.callback<void>((resume) => {
          wake = resume
        })
      )
    )
    wake(Effect.void)
    assert.throws(() => tasks.run(nothing), /fiber of n1 was woken from outside the simulation/)
  })

  it("throws if fibers wake each other endlessly", () => {
    const { scheduler, tasks } = make()
    const isAtRest = tasks.run(() => {
      const again = (): void => scheduler.scheduleTask(again)
      again()
    })
    assert.isFalse(isAtRest)
  })

  it("can be used again after an event has thrown", () => {
    const { scheduler, tasks } = make()
    assert.throws(() =>
      tasks.run(() => {
        throw new Error("defect")
      }), /defect/)
    assert.throws(() => scheduler.scheduleTask(nothing), /outside the simulation/)
  })
})
