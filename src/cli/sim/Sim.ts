/**
 * `raftcache sim`: runs simulated clusters, one run per seed, to find runs that violate an
 * invariant. A failed seed is reported with the command that repeats it.
 */
import { Effect, Exit, Result } from "effect"
import * as ShellCommand from "../../live/ShellCommand.ts"
import { monotonicNow } from "../../service/MonotonicTime.ts"
import { UsageError } from "../Flags.ts"
import type { Replay } from "./SimEngine.ts"
import * as SimFindings from "./SimFindings.ts"
import * as SimOptions from "./SimOptions.ts"
import * as SimPool from "./SimPool.ts"
import * as SimProgress from "./SimProgress.ts"
import * as SimScenario from "./SimScenario.ts"
import * as SimSeed from "./SimSeed.ts"
import type { Environment, Run, Session } from "./SimSession.ts"
import { messageOf, print, printNote, printResult, SimError } from "./SimSession.ts"
import * as SimTally from "./SimTally.ts"
import * as SimText from "./SimText.ts"

/**
 * With this many seeds or more, `raftcache sim` fails unless it hits every required coverage mark
 * (sim/engine/Marks.ts). Fewer seeds may miss a mark by chance: some marks are hit only about once
 * in 1,000 runs.
 */
const SEEDS_FOR_ALL_MARKS = 10_000

type Job<Tag extends SimOptions.Job["_tag"]> = Extract<SimOptions.Job, { readonly _tag: Tag }>

/**
 * Runs the command. Fails if any run failed. An interruption ends the search for failures, but the
 * summary of the runs so far is still printed.
 */
export const run = (
  argv: ReadonlyArray<string>,
  environment: Environment
): Effect.Effect<void, UsageError | SimError> =>
  Effect.gen(function*() {
    const options = yield* SimOptions.read(argv)
    const { application, job, nodes, twice } = options
    const session: Session = {
      environment,
      options,
      settings: { application, nodes, twice },
      tally: SimTally.make()
    }
    const startedAt = yield* monotonicNow
    const replay = job._tag === "Replay" ? yield* load(environment, job.file) : undefined
    const search = yield* Effect.exit(Effect.interruptible(
      job._tag === "Soak" ? soak(session, job) : runOne(session, seedOf(job, replay), replay)
    ))
    const wallMillis = (yield* monotonicNow) - startedAt
    const findings = Exit.isSuccess(search)
      ? yield* Effect.exit(Effect.interruptible(reportRun(session, replay)))
      : search
    yield* summarize(session, wallMillis)
    const reportError = Exit.hasInterrupts(findings) ? undefined : yield* findings
    const messages = [failureMessage(session), reportError?.message].filter((each) =>
      each !== undefined
    )
    if (messages.length > 0) return yield* new SimError({ message: messages.join("\n") })
  }).pipe(Effect.uninterruptible)

const load = (environment: Environment, file: string): Effect.Effect<Replay, UsageError> => {
  const refuse = (why: string) => new UsageError({ message: `--replay: ${file}: ${why}` })
  return Effect.try({
    try: () => environment.readFile(file),
    catch: (cause) => refuse(messageOf(cause))
  }).pipe(
    Effect.flatMap((text) =>
      Effect.fromResult(Result.mapError(environment.engine.decode(text), refuse))
    )
  )
}

const commandOf = ({ options, settings }: Session, seed: number): string => {
  if (options.job._tag === "Replay") {
    return ShellCommand.of(["raftcache", "sim", "--replay", options.job.file])
  }
  const nodes = settings.nodes === undefined ? "" : ` --nodes ${settings.nodes}`
  const named = settings.application === undefined ? "" : ` --application ${settings.application}`
  return `raftcache sim --seed ${seed}${named}${nodes}${settings.twice ? " --twice" : ""}`
}

const soak = (session: Session, job: Job<"Soak">): Effect.Effect<void> =>
  Effect.gen(function*() {
    const { environment, options: { workers }, settings, tally } = session
    const { first, forMillis = Infinity, last } = job
    const startedAt = yield* monotonicNow
    const elapsed = Effect.map(monotonicNow, (now) => now - startedAt)
    let upcoming = first
    const next = Effect.map(
      elapsed,
      (millis) => upcoming > last || millis >= forMillis ? undefined : upcoming++
    )
    const { erase } = yield* SimProgress.follow(
      environment.terminal,
      Effect.map(elapsed, (millis) => positionOf(tally, job, millis))
    )
    const runners = workers === 1
      ? [SimPool.inPlace(environment.engine, settings)]
      : yield* Effect.replicateEffect(environment.thread(settings), workers)
    yield* SimPool.soak(runners, next, (summary) => {
      SimTally.add(tally, summary)
      return summary.violation === undefined
        ? Effect.void
        : Effect.andThen(erase, printFailure(session, summary))
    })
  }).pipe(Effect.scoped)

const positionOf = (
  { failed, seeds, simulatedMicros }: SimTally.Tally,
  { first, forMillis, last }: Job<"Soak">,
  elapsedMillis: number
): SimProgress.Position => {
  const all = last - first + 1
  const text = forMillis === undefined
    ? `${SimText.count(seeds)}/${SimText.count(all)}`
    : `${SimText.count(seeds)} seeds, ${SimText.duration(elapsedMillis)} of ` +
      SimText.duration(forMillis)
  const fraction = Math.max(seeds / all, elapsedMillis / (forMillis ?? Infinity))
  return { seeds, failed, simulatedMicros, elapsedMillis, fraction, text }
}

const printFailure = (session: Session, summary: SimSeed.Summary): Effect.Effect<void> => {
  const command = commandOf(session, summary.seed)
  const text = `${SimText.failure(summary)}\n  ${command}`
  return printResult(session, text, SimText.failureJson(summary, command))
}

const seedOf = (job: Job<"Seed" | "Replay">, replay: Replay | undefined): number =>
  job._tag === "Seed" ? job.seed : replay!.scenario.seed

const runOne = (session: Session, seed: number, replay: Replay | undefined) =>
  Effect.gen(function*() {
    const { environment: { engine }, options, settings, tally } = session
    if (!options.json) {
      const scenario = replay?.scenario ?? SimSeed.scenario(engine, settings, seed)
      yield* print(session, `${SimScenario.describe(scenario)}\n`)
    }
    const summary = replay === undefined
      ? SimSeed.run(engine, settings, seed)
      : SimSeed.attempt(seed, () => {
        const { decisions, scenario } = replay
        return SimSeed.summarize(engine.run(scenario, { decisions }))
      })
    SimTally.add(tally, summary)
    if (summary.violation !== undefined) yield* printFailure(session, summary)
    const expected = replay?.oracle
    if (expected !== undefined && expected !== summary.violation?.oracle) {
      yield* printNote(
        session,
        `the replay file was recorded for a violation of ${expected}, which no longer occurs. ` +
          "Changed code can give another run, so also run many seeds"
      )
    }
  })

/**
 * Reports on the first run that failed, or on the only run. An error while writing the report is
 * returned as a value, so that the summary is still printed.
 */
const reportRun = (session: Session, replay: Replay | undefined) => {
  const { environment: { engine }, options: { job }, settings, tally: { firstFailure } } = session
  const seed = job._tag === "Soak" ? firstFailure?.seed : seedOf(job, replay)
  const repeated = seed === undefined ? undefined : (): Run => ({
    scenario: replay?.scenario ?? SimSeed.scenario(engine, settings, seed),
    decisions: replay?.decisions,
    command: commandOf(session, seed)
  })
  return Effect.catch(
    SimFindings.report(session, repeated, firstFailure?.violation),
    Effect.succeed
  )
}

const summarize = (session: Session, wallMillis: number): Effect.Effect<void> => {
  const { options, tally } = session
  return print(
    session,
    options.json
      ? SimTally.toJson(tally, wallMillis)
      : SimText.summary(tally, wallMillis, required(session))
  )
}

/**
 * The coverage marks that the seeds of this command must hit. There are none if the seeds are few,
 * if `--nodes` is given, or for another application than `cache`.
 */
const required = ({ environment, options, settings, tally }: Session): ReadonlyArray<string> => {
  const isBroad = options.job._tag === "Soak" && settings.nodes === undefined &&
    (settings.application ?? "cache") === "cache"
  return isBroad && tally.seeds >= SEEDS_FOR_ALL_MARKS ? environment.engine.requiredMarks : []
}

const failureMessage = (session: Session): string | undefined => {
  const { firstFailure, failed, seeds } = session.tally
  if (firstFailure !== undefined) {
    const many = seeds === 1 ? "" : `${failed} of ${seeds} seeds failed; `
    const command = commandOf(session, firstFailure.seed)
    // Repeat only the first line: the others were printed when the seed failed.
    const [firstLine] = SimText.failure(firstFailure).split("\n", 1)
    return `${many}${firstLine}\nrun it again: ${command}`
  }
  const missing = SimTally.missing(session.tally, required(session))
  if (missing.length === 0) return undefined
  return [
    `${seeds} seeds never hit these coverage marks:`,
    ...missing.map((mark) => `  ${mark}`),
    "The events that these marks count never happened, so they were not tested. To test them, " +
    "make the necessary faults more likely in src/sim/faults/Swarm.ts, or fix what prevents " +
    "the events."
  ].join("\n")
}
