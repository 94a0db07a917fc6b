import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import * as SimPool from "../../../src/cli/sim/SimPool.ts"
import * as SimSeed from "../../../src/cli/sim/SimSeed.ts"
import { engineOf, scenarioOf } from "./SimFake.ts"

const settings: SimSeed.Settings = { nodes: 4, twice: false }

/** A short worker script. `done(result)` returns the result of a task. */
const script = (onTask: string): URL =>
  new URL(`data:text/javascript,${
    encodeURIComponent(`
    import { parentPort, workerData } from "node:worker_threads"
    const done = (result) => parentPort.postMessage({ _tag: "Done", result })
    let tasks = 0
    parentPort.on("message", (task) => { tasks += 1; ${onTask} })`)
  }`)

const counting = (first: number, last: number) => {
  let upcoming = first
  return Effect.sync(() => upcoming > last ? undefined : upcoming++)
}

describe("a worker lane", () => {
  it.effect("in a thread runs one task after another with the same settings", () =>
    Effect.gen(function*() {
      const { run } = yield* SimPool.inThread(
        settings,
        script("done({ seed: task.seed, events: tasks, ackedWrites: workerData.nodes })")
      )
      assert.deepInclude(yield* run(8), { seed: 8, events: 1, ackedWrites: 4 })
      assert.deepInclude(yield* run(9), { seed: 9, events: 2, ackedWrites: 4 })
    }))

  it.effect("whose thread crashes reports the seed as failed, and continues in a new thread", () =>
    Effect.gen(function*() {
      const { run } = yield* SimPool.inThread(
        settings,
        script(`
          if (task.seed === 2) throw new Error("out of order")
          if (task.seed === 3) process.exit(5)
          done({ seed: task.seed, events: tasks })`)
      )
      assert.include(yield* run(1), { seed: 1, events: 1 })
      const thrown = yield* run(2)
      assert.include(thrown, { seed: 2, traceHash: "" })
      assert.strictEqual(thrown.violation?.oracle, "defect")
      assert.match(thrown.violation!.message, /out of order/)
      assert.match((yield* run(3)).violation!.message, /the worker thread ended with code 5/)
      assert.include(yield* run(4), { seed: 4, events: 1 })
    }))

  it.effect("in a thread reports the progress of shrinking", () =>
    Effect.gen(function*() {
      const heard: Array<number> = []
      const { shrink } = yield* SimPool.inThread(
        settings,
        script(`
          parentPort.postMessage({ _tag: "Progress", progress: { runs: 3 } })
          parentPort.postMessage({ _tag: "Progress", progress: { runs: 6 } })
          done({ report: task.report, runs: 9 })`)
      )
      const report = engineOf({}).run(scenarioOf(1))
      const shrunk = yield* shrink(report, ({ runs }) => void heard.push(runs))
      assert.deepStrictEqual(heard, [3, 6])
      assert.deepStrictEqual(shrunk, { report, runs: 9 })
    }))

  it.live("in a thread is stopped when its scope closes, even if it is busy", () =>
    Effect.gen(function*() {
      const busy = SimPool.inThread(settings, script("while (true) {}"))
      const fiber = yield* Effect.forkChild(
        Effect.scoped(Effect.flatMap(busy, ({ run }) => run(1)))
      )
      yield* Effect.sleep("50 millis")
      const exit = yield* Effect.andThen(Fiber.interrupt(fiber), Fiber.await(fiber))
      assert.strictEqual(exit._tag, "Failure")
    }))

  it.live("in the main thread lets timers and signals run between seeds", () =>
    Effect.gen(function*() {
      const runner = SimPool.inPlace(engineOf({}), settings)
      let isRung = false
      const bell = Effect.callback<void>((resume) => {
        setImmediate(() => {
          isRung = true
          resume(Effect.void)
        })
      })
      yield* Effect.forkChild(bell)
      const heard: Array<boolean> = []
      yield* SimPool.soak(
        [runner],
        counting(1, 3),
        () => Effect.sync(() => void heard.push(isRung))
      )
      assert.deepStrictEqual(heard.at(-1), true)
    }))
})

describe("a pool of lanes", () => {
  it.effect("runs each seed in exactly one lane", () =>
    Effect.gen(function*() {
      const runners = [1, 2, 3].map((number): SimPool.Runner => ({
        run: (seed) =>
          Effect.as(
            Effect.yieldNow,
            { ...SimSeed.run(engineOf({}), settings, seed), traceHash: `lane ${number}` }
          ),
        shrink: () => Effect.die(new Error("not asked"))
      }))
      const done: Array<SimSeed.Summary> = []
      yield* SimPool.soak(
        runners,
        counting(1, 50),
        (summary) => Effect.sync(() => void done.push(summary))
      )
      const seeds = done.map(({ seed }) => seed).sort((a, b) => a - b)
      assert.deepStrictEqual(seeds, Array.from({ length: 50 }, (_, at) => at + 1))
      assert.strictEqual(new Set(done.map(({ traceHash }) => traceHash)).size, 3)
    }))
})
