/** Runs a test once for each seed, and explains its failure. */
import * as NodeCode from "../../promise/NodeCode.ts"
import * as FailureReport from "../FailureReport.ts"
import * as TestOptions from "../TestOptions.ts"
import type { Cluster, Options } from "./Api.ts"
import * as Assumptions from "./builtins/Assumptions.ts"
import * as ClusterApi from "./ClusterApi.ts"
import * as Stacks from "./entry/Stacks.ts"
import { Run } from "./Run.ts"
import * as Settings from "./Settings.ts"
import { messageOf, shrink } from "./Shrinking.ts"
import type { Outcome } from "./SimProcess.ts"
import * as Turns from "./Turns.ts"

/** After this time, the followers of the first leader serve clients. */
const SETTLING_MILLIS = 200

const DIFFERENT =
  "the same seed led to a different run. The test depends on something outside of the " +
  "simulation, such as the state of a module, or a Date.now or Math.random that was saved " +
  "in a variable before the run."

/**
 * Kinds of faults that are not events, but hold for a whole run. A reduced run names them like
 * faults.
 */
const CONDITIONS: ReadonlyArray<string> = ["messages", "clock"]

const MAY_SHRINK = "To reduce this to the faults that it needs, set the option shrinkRuns: 30."

const FOR_FAULTS = "Faults are injected into the requests of programs, so start the work with " +
  "cluster.launch, or let more time pass"

interface Attempt<A> {
  readonly run: Run
  readonly outcome: Outcome<A>
  readonly faults: ReadonlyArray<string>
}

type Attempting<A> = (only: ReadonlyArray<string> | undefined) => Promise<Attempt<A>>

const attempting =
  <A>(
    settings: Settings.Settings,
    seed: number,
    test: (cluster: Cluster) => A | PromiseLike<A>,
    warn: (message: string) => void
  ): Attempting<A> =>
  async (only) => {
    const kinds = settings.faults.filter((kind) =>
      !CONDITIONS.includes(kind) || (only?.includes(kind) ?? true)
    )
    const run = new Run({ ...settings, faults: kinds, only }, seed, warn)
    const cluster = ClusterApi.make(run)
    const outcome = await run.execute(async () => {
      await cluster.leader()
      await cluster.sleep(SETTLING_MILLIS)
      run.faults.start()
      return test(cluster)
    })
    const { missing } = run.servers
    return {
      run,
      outcome: missing === undefined || "error" in outcome
        ? outcome
        : { error: new Error(missing) },
      faults: [...kinds.filter((kind) => CONDITIONS.includes(kind)), ...run.faults.struck]
    }
  }

/** Prints each message once. */
const warner = (): (message: string) => void => {
  const printed = new Set<string>()
  return (message) => {
    if (!printed.has(message)) Turns.inRealWorld(() => console.warn(`raftcache: ${message}`))
    printed.add(message)
  }
}

/** Adds to the error itself, so that a runner still shows the difference of an assertion. */
const explained = (thrown: unknown, details: ReadonlyArray<string>): unknown => {
  const { message: old, stack: given = "" } = Object(thrown) as Partial<Error>
  const stack = Stacks.mapped(String(given))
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

/** Returns the error of the least run that fails alike, with its story. */
const reduced = async <A>(
  first: Attempt<A> & { readonly error: unknown },
  attempt: Attempting<A>,
  replay: FailureReport.Replay,
  differs: ReadonlyArray<string>
): Promise<unknown> => {
  const { shrinkRuns } = first.run.settings
  const mayShrink = differs.length === 0 && replay.only === undefined && first.faults.length > 0
  const least = await shrink(first, mayShrink ? shrinkRuns : 0, async (only) => {
    const tried = await attempt(only)
    return "error" in tried.outcome ? { ...tried, ...tried.outcome } : undefined
  })
  const { error, faults, run: { history, problems, servers: { missing } } } = least
  const original = messageOf(first.error)
  const count = `It fails with ${faults.length} of its ${first.faults.length} random faults.`
  return explained(error, [
    ...[...problems, missing ?? ""].filter((each) => !messageOf(error).includes(each)),
    FailureReport.replayLines(least === first ? replay : { ...replay, only: faults }),
    ...mayShrink ? [shrinkRuns === 0 ? MAY_SHRINK : count] : [],
    ...original === messageOf(error) ? [] : [`With all faults, the error was: ${original}`],
    ...history.describe(),
    ...differs
  ])
}

/** `simulate` of Helpers.ts, with a state machine of either entry point in place of that option. */
export const simulateMachine = async <A>(
  options: Options,
  machine: Settings.Machine | undefined,
  test: (cluster: Cluster) => A | PromiseLike<A>
): Promise<A> => {
  if (typeof test !== "function") {
    throw new TypeError(
      "the test is not a function. Call simulate({ seeds: 20 }, (cluster) => ...)"
    )
  }
  const file = FailureReport.currentFile()
  const settings = Settings.of(options, machine)
  const [from, to] = TestOptions.seedsOf(options)
  const warn = warner()
  // A run cannot wait for real I/O, and the first run must be like the later ones.
  await NodeCode.load()
  await Assumptions.check()
  let calm = 0
  for (let seed = from;; seed++) {
    const replay = {
      seed,
      isFixed: options.seed !== undefined,
      file,
      only: TestOptions.faultsOf(seed)
    }
    const attempt = attempting(settings, seed, test, warn)
    const first = await attempt(replay.only)
    const { outcome, run } = first
    const again = settings.twice ? await attempt(replay.only) : undefined
    const difference = again && run.history.difference(again.run.history)
    const differs = difference === undefined ? [] : [`${DIFFERENT}\n\n${difference}`]
    if ("error" in outcome) throw await reduced({ ...first, ...outcome }, attempt, replay, differs)
    if (differs.length > 0) {
      const cause = "error" in again!.outcome ? { cause: again!.outcome.error } : {}
      throw new Error([...differs, FailureReport.replayLines(replay)].join("\n\n"), cause)
    }
    if (run.faults.struck.length === 0) calm++
    if (seed < to) continue
    const expectsFaults = !replay.isFixed &&
      settings.faults.some((kind) => !CONDITIONS.includes(kind))
    const [seeds, where] = [to - from + 1, file === undefined ? "" : `, in ${file}`]
    if (expectsFaults && 2 * calm > seeds) {
      warn(`${calm} of ${seeds} seeds had no fault${where}. ${FOR_FAULTS}`)
    }
    return outcome.value
  }
}
