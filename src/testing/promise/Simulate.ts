/** Runs a test once for each seed, and explains its failure. */
import * as FailureReport from "../FailureReport.js"
import * as TestOptions from "../TestOptions.js"
import type { Cluster, Options } from "./Api.js"
import * as ClusterApi from "./ClusterApi.js"
import * as Explaining from "./Explaining.js"
import { Run } from "./Run.js"
import * as Settings from "./Settings.js"
import type { Outcome } from "./SimProcess.js"

/** After this time, the followers of the first leader serve clients. */
const SETTLING_MILLIS = 200

const DIFFERENT =
  "the same seed led to a different run. The test depends on something outside of the " +
  "simulation, such as the state of a module, or a Date.now or Math.random that was taken before."

const attempt = async <A>(
  settings: Settings.Settings,
  seed: number,
  test: (cluster: Cluster) => A | PromiseLike<A>
): Promise<{ readonly run: Run; readonly outcome: Outcome<A> }> => {
  const run = new Run(settings, seed)
  const cluster = ClusterApi.make(run)
  const outcome = await run.execute(async () => {
    await cluster.leader()
    await cluster.sleep(SETTLING_MILLIS)
    run.startFaults()
    return test(cluster)
  })
  return { run, outcome }
}

/** Adds to the error itself, so that a runner still shows the difference of an assertion. */
const explained = (thrown: unknown, details: ReadonlyArray<string>): unknown => {
  const { message: old, stack = "" } = Object(thrown) as Partial<Error>
  const message = [typeof old === "string" ? old : String(thrown), ...details].join("\n\n") + "\n"
  if (typeof old !== "string" || !Object.isExtensible(thrown)) {
    return new Error(message, { cause: thrown })
  }
  const set = (name: string, value: unknown): void =>
    void Object.defineProperty(thrown, name, { value, configurable: true, writable: true })
  // Some runners print the message, and others the stack.
  const isInStack = old !== "" && stack.includes(old)
  set("stack", isInStack ? stack.replace(old, () => message) : message + stack)
  set("message", message)
  // Jest leaves out a message that node:assert has generated.
  if (Object.hasOwn(thrown as object, "generatedMessage")) set("generatedMessage", false)
  return thrown
}

/**
 * Runs `test` on a simulated cluster, once for each seed, and returns its last result. Within it,
 * timers, dates, random numbers, `connect`, `open` and the connections of Redis clients are
 * simulated. If it fails, the error also has the seed, the faults and the last events.
 *
 * ```ts
 * await simulate({ seeds: 20 }, async (cluster) => {
 *   const cache = await connect(cluster.url)
 *   await cluster.crash(await cluster.leader())
 *   assert.equal(await cache.increment("visits"), 1)
 * })
 * ```
 */
export const simulate = async <A>(
  options: Options,
  test: (cluster: Cluster) => A | PromiseLike<A>
): Promise<A> => {
  if (typeof test !== "function") {
    throw new TypeError("the test is no function. Call simulate({ seeds: 20 }, (cluster) => ...)")
  }
  const file = FailureReport.currentFile()
  const settings = Settings.of(options)
  const [from, to] = TestOptions.seedsOf(options)
  for (let seed = from;; seed++) {
    const replay = FailureReport.replayLines({ seed, isFixed: options.seed !== undefined, file })
    const { outcome, run } = await attempt(settings, seed, test)
    const again = settings.twice ? await attempt(settings, seed, test) : undefined
    const difference = again && run.history.difference(again.run.history)
    const differs = difference === undefined ? [] : [`${DIFFERENT}\n\n${difference}`]
    if ("error" in outcome) {
      const gist = (it: Outcome<A>) =>
        "error" in it && String(it.error).split("\n")[0]!.replaceAll(/\d+/g, "")
      const least = await Explaining.shrink(run, options.shrinkRuns ?? 0, async (only) => {
        const tried = await attempt({ ...settings, only }, seed, test)
        return gist(tried.outcome) === gist(outcome) ? tried.run : undefined
      })
      if (options.page !== undefined) {
        const shown = await attempt({ ...least.settings, isRecorded: true }, seed, test)
        Explaining.writePage(options.page, shown.run, String(outcome.error))
      }
      const count = `It fails with ${least.struck.length} of its ${run.struck.length} faults.`
      const counts = options.shrinkRuns === undefined ? [] : [count]
      throw explained(outcome.error, [replay, ...counts, ...least.history.describe(), ...differs])
    }
    if (differs.length > 0) {
      const cause = "error" in again!.outcome ? { cause: again!.outcome.error } : {}
      throw new Error([...differs, replay].join("\n\n"), cause)
    }
    if (seed === to) return outcome.value
  }
}
