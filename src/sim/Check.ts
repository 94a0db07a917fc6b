/**
 * Runs the simulator in a test, once for each seed. Throws an error with all details if a run
 * violates an invariant.
 */
import * as OptionNames from "../api/OptionNames.ts"
import type { Application } from "./Application.ts"
import type { Scenario } from "./faults/Scenario.ts"
import * as Replay from "./report/Replay.ts"
import type { Report } from "./report/Report.ts"
import * as Shrink from "./report/Shrink.ts"
import * as Story from "./report/Story.ts"
import * as Simulation from "./Simulation.ts"

/** What to run. */
export interface Options {
  /** The seeds to run: `100` means 1 to 100, and `[5, 9]` means 5 to 9. */
  readonly seeds: number | readonly [from: number, to: number]
  /** Number of initial members, 1 to 7. By default it is drawn from the seed. */
  readonly nodes?: number
  /** The state machine that the cluster replicates. Default the cache. */
  readonly application?: Application
  /**
   * Changes the scenario that was drawn from the seed, for example its faults, timeouts or
   * requests.
   */
  readonly adjust?: (drawn: Scenario) => Scenario
  /**
   * Maximum number of additional runs to find a smaller run that fails in the same way. 0 turns
   * this search off. Default `Shrink.RUNS_LIMIT`.
   */
  readonly shrinkRuns?: number
}

const NAMES = ["seeds", "nodes", "application", "adjust", "shrinkRuns"]

/** The totals of all runs. */
export interface Summary {
  readonly seeds: number
  readonly events: number
  readonly simulatedMillis: number
  readonly ackedWrites: number
  /** How often each noteworthy event happened (engine/Marks.ts). */
  readonly marks: Readonly<Record<string, number>>
}

/**
 * Thrown if a run violates an invariant. The message describes a smaller run with that violation.
 *
 * ```ts
 * try {
 *   Check.check({ seeds: 100 })
 * } catch (error) {
 *   if (error instanceof Check.CheckFailure) console.log(`seed ${error.seed}: ${error.oracle}`)
 * }
 * ```
 */
export class CheckFailure extends Error {
  override readonly name = "CheckFailure"
  readonly seed: number
  /** The name of the failed simulator check (sim/oracles) or application invariant. */
  readonly oracle: string

  constructor(message: string, seed: number, oracle: string) {
    super(message)
    this.seed = seed
    this.oracle = oracle
  }
}

/**
 * Runs the seeds. Throws a `CheckFailure` for the first one that fails, and a `RangeError` if there
 * are no seeds. `howToRepeat` replaces the end of the failure's message.
 *
 * ```ts
 * const { seeds } = Check.check({ seeds: 100 })
 * ```
 */
export const check = (options: Options, howToRepeat?: (seed: number) => string): Summary => {
  const mistake = OptionNames.mistakeIn("Check.check", options, NAMES)
  if (mistake !== undefined) throw new TypeError(mistake)
  const { seeds, shrinkRuns: _, ...how } = options
  const [from, to] = typeof seeds === "number" ? [1, seeds] as const : seeds
  if (!Number.isInteger(from) || !Number.isInteger(to) || from > to) {
    throw new RangeError(
      `there are no seeds from ${from} to ${to}. The option "seeds" must be a positive ` +
        "integer, or a pair of integers [first, last]."
    )
  }
  const marks: Record<string, number> = {}
  let [events, simulatedMicros, ackedWrites] = [0, 0, 0]
  for (let seed = from; seed <= to; seed++) {
    const report = Simulation.simulate({ ...how, seed })
    if (report.violation !== undefined) throw failure(report, options, howToRepeat?.(seed))
    events += report.events
    simulatedMicros += report.simulatedMicros
    ackedWrites += report.ackedWrites
    for (const [mark, times] of Object.entries(report.marks)) {
      marks[mark] = (marks[mark] ?? 0) + times
    }
  }
  const simulatedMillis = Math.floor(simulatedMicros / 1_000)
  return { seeds: to - from + 1, events, simulatedMillis, ackedWrites, marks }
}

const failure = (
  found: Report,
  { application, nodes, shrinkRuns, ...options }: Options,
  howToRepeat: string | undefined
) => {
  const replicated = application === undefined ? {} : { application }
  const { report, runs } = Shrink.shrink(found, {
    ...replicated,
    runsLimit: shrinkRuns ?? Shrink.RUNS_LIMIT
  })
  const { seed } = found.scenario
  const { message: wrong, oracle } = report.violation!
  const given = [
    `seed: ${seed}`,
    ...(nodes === undefined ? [] : [`nodes: ${nodes}`]),
    ...(application === undefined ? [] : ["application"]),
    ...(options.adjust === undefined ? [] : ["adjust"])
  ].join(", ")
  const beside = ["decisions", ...Object.keys(replicated)].join(", ")
  const end = howToRepeat ?? [
    "To repeat the original run of this seed:",
    `  Simulation.simulate({ ${given}, record: "everything" })`,
    `To repeat the reduced run described above (found in ${runs} runs), save the JSON at the end ` +
    "of this message as replay.json, and run:",
    `  const { decisions, scenario } = Result.getOrThrow(`,
    `    Replay.decode(readFileSync("replay.json", "utf8"))`,
    "  )",
    `  Simulation.run(scenario, { ${beside}, record: "everything" })`,
    "",
    Replay.encode(report)
  ].join("\n")
  const story = Story.describe(report, application)
  const message = `seed ${seed} failed: ${oracle}: ${wrong}\n\n${story}\n${end}`
  return new CheckFailure(message, seed, oracle)
}
