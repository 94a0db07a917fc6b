/**
 * Runs simulations, one for each seed, in this thread or in worker threads. A worker thread is sent
 * one seed at a time, so that the seed that crashed it is known. Sending several at once would not
 * be faster, because a simulation takes much longer than a message to a thread.
 */
import { Effect, type Scope } from "effect"
import { Worker } from "node:worker_threads"
import type { Report } from "../../sim/report/Report.ts"
import type { Progress, Shrunk } from "../../sim/report/Shrink.ts"
import type { Engine } from "./SimEngine.ts"
import * as SimSeed from "./SimSeed.ts"

/**
 * Limits of a thread that runs simulations. Simulations create much short-lived garbage. With V8's
 * default size of the young generation, garbage collection takes a fifth of the time.
 */
export const resourceLimits = { maxYoungGenerationSizeMb: 192 }

export interface Runner {
  /**
   * Runs the simulation of a seed. Never fails: if the thread dies, the summary reports that as a
   * failure of the seed.
   */
  readonly run: (seed: number) => Effect.Effect<SimSeed.Summary>
  readonly shrink: (
    report: Report,
    onProgress: (progress: Progress) => void
  ) => Effect.Effect<Shrunk>
}

export type Task =
  | { readonly _tag: "Run"; readonly seed: number }
  | { readonly _tag: "Shrink"; readonly report: Report }

export type Answer =
  /** Sent only while a `Shrink` task runs. */
  | { readonly _tag: "Progress"; readonly progress: Progress }
  | { readonly _tag: "Done"; readonly result: SimSeed.Summary | Shrunk }

const yieldToEventLoop: Effect.Effect<void> = Effect.callback((resume) => {
  const immediate = setImmediate(() => resume(Effect.void))
  return Effect.sync(() => clearImmediate(immediate))
})

/** Runs simulations in this thread, so that a profiler of the main thread covers them. */
export const inPlace = (engine: Engine, settings: SimSeed.Settings): Runner => ({
  run: (seed) =>
    Effect.andThen(yieldToEventLoop, Effect.sync(() => SimSeed.run(engine, settings, seed))),
  shrink: (report, onProgress) => Effect.sync(() => engine.shrink(report, onProgress))
})

/**
 * Runs simulations in a worker thread, which is started with the first task and replaced if it
 * dies.
 */
export const inThread = (
  settings: SimSeed.Settings,
  script = new URL("./SimWorker.js", import.meta.url)
): Effect.Effect<Runner, never, Scope.Scope> =>
  Effect.gen(function*() {
    let thread: Worker | undefined
    yield* Effect.addFinalizer(() => Effect.promise(async () => thread?.terminate()))

    /** Sends a task to the thread and returns its result. Dies with a defect if the thread ends. */
    const runTask = <A extends SimSeed.Summary | Shrunk>(
      task: Task,
      onProgress: (progress: Progress) => void
    ) =>
      Effect.callback<A>((resume) => {
        const worker = thread ??= new Worker(script, { workerData: settings, resourceLimits })
        let failure: Error | undefined
        const onAnswer = (answer: Answer): void => {
          if (answer._tag === "Progress") return onProgress(answer.progress)
          forget()
          resume(Effect.succeed(answer.result as A))
        }
        const onError = (error: Error): void => void (failure = error)
        const onExit = (code: number): void => {
          forget()
          thread = undefined
          resume(Effect.die(failure ?? new Error(`the worker thread ended with code ${code}`)))
        }
        const forget = (): void =>
          void worker.off("message", onAnswer).off("error", onError).off("exit", onExit)
        worker.on("message", onAnswer).on("error", onError).on("exit", onExit)
        worker.postMessage(task)
        return Effect.sync(forget)
      })

    return {
      run: (seed) =>
        runTask<SimSeed.Summary>({ _tag: "Run", seed }, () => {}).pipe(
          Effect.catchDefect((defect) => Effect.succeed(SimSeed.crashed(seed, defect)))
        ),
      shrink: (report, onProgress) => runTask<Shrunk>({ _tag: "Shrink", report }, onProgress)
    }
  })

/**
 * Runs the simulations of the seeds that `next` returns, on all runners at once, until `next`
 * returns `undefined`.
 */
export const soak = (
  runners: ReadonlyArray<Runner>,
  next: Effect.Effect<number | undefined>,
  onDone: (summary: SimSeed.Summary) => Effect.Effect<void>
): Effect.Effect<void> =>
  Effect.forEach(
    runners,
    ({ run }) =>
      Effect.gen(function*() {
        while (true) {
          const seed = yield* next
          if (seed === undefined) return
          yield* onDone(yield* run(seed))
        }
      }),
    { concurrency: "unbounded", discard: true }
  )
