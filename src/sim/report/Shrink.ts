/**
 * Shrinks a simulated run that violates an invariant. The result is a smaller run that violates the
 * same invariant, with fewer nodes, requests and faults, simpler conditions and shorter times.
 * Shrinking works by trial and error: it edits the smallest failing run so far, and runs the
 * result. If this violates the same invariant, it is the next run to edit. So the result is always
 * a run that took place.
 *
 * The edits are repeated, first with large parts and then with smaller ones, until nothing gets
 * smaller or the budget is used up. The budget counts runs and their events, not time, so that the
 * same failure shrinks to the same result everywhere.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Application } from "../Application.ts"
import type { Decision, DecisionLog } from "../engine/DecisionLog.ts"
import * as Decisions from "../engine/DecisionLog.ts"
import { Recorder } from "../engine/Recorder.ts"
import * as Damage from "../faults/Damage.ts"
import type { Scenario } from "../faults/Scenario.ts"
import * as Simulation from "../Simulation.ts"
import { ddmin } from "./Ddmin.ts"
import type { Report, Violation } from "./Report.ts"
import * as ScenarioEdits from "./ScenarioEdits.ts"

/** The size of the smallest failing run so far. */
export interface Progress {
  /** Number of runs so far. */
  readonly runs: number
  readonly nodes: number
  readonly faults: number
  readonly operations: number
  /** Number of random choices in the run that differ from the default (engine/DecisionLog.ts). */
  readonly choices: number
}

/** How much work shrinking may do, and which application to run. */
export interface Options {
  /** The application of the report's run. Default: the cache. */
  readonly application?: Application
  readonly runsLimit?: number
  /** Maximum number of events in all runs together. When it is reached, no further run starts. */
  readonly eventsLimit?: number
  /** Called after every run. */
  readonly onProgress?: (progress: Progress) => void
}

/** A smaller run that fails in the same way. */
export interface Shrunk {
  /**
   * The report of the smaller run. Running its scenario with its decisions repeats the run event by
   * event.
   */
  readonly report: Report
  /** Number of runs that shrinking took. */
  readonly runs: number
}

/** Default maximum number of runs. */
export const RUNS_LIMIT = 800

/** Default maximum number of events in all runs together. */
export const EVENTS_LIMIT = 4_000_000

/**
 * How often the first pass of `shrink` halves a list, such as the faults (Ddmin.ts). With 3, it
 * tries to remove the whole list, then halves, quarters and eighths. Each further pass halves
 * `MORE_HALVINGS` more times.
 */
const FIRST_HALVINGS = 3
const MORE_HALVINGS = 2

/**
 * `Search.edit` first runs a scenario with default random choices. It stops trying the defaults
 * after this many such runs in a row have not reproduced the failure.
 */
const DEFAULT_FAILURES_LIMIT = 8

/** `editWithRotations` replays the recorded random choices from this many starting points. */
const ROTATIONS = 6

/**
 * Shrinks the run of a report. Returns the report unchanged if it has no violation, or if running
 * it again does not reproduce the violation.
 *
 * ```ts
 * const report = Simulation.simulate({ seed: 7 })
 * const { report: smallest } = Shrink.shrink(report)
 * ```
 */
export const shrink = (report: Report, options: Options = {}): Shrunk => {
  const { violation } = report
  if (violation === undefined) return { report, runs: 0 }
  const search = new Search(report, violation, options)
  if (!search.attempt(report.scenario, report.decisions)) return { report, runs: search.runs }
  removeAfterViolation(search)
  removeLargeParts(search)
  for (let halvings = FIRST_HALVINGS;; halvings += MORE_HALVINGS) {
    const before = search.best
    removeAfterViolation(search)
    simplify(search, halvings)
    removeNodes(search)
    removeOperations(search, halvings)
    removeFaults(search, halvings)
    for (const stream of Decisions.streams) resetChoices(search, stream, halvings)
    shorten(search)
    if (search.isExhausted || (search.best === before && 2 ** halvings >= search.longest)) break
  }
  return { report: search.best, runs: search.runs }
}

class Search {
  readonly #oracle: string
  readonly #options: Options
  /** Hashes of the candidates that were run. Running one again would give the same result. */
  readonly #tried = new Set<string>()
  #best: Report
  #violation: Violation
  #runs = 0
  #events = 0
  #choices: number
  #defaultFailures = 0

  constructor(report: Report, violation: Violation, options: Options) {
    this.#options = options
    this.#oracle = violation.oracle
    this.#best = report
    this.#violation = violation
    this.#choices = choicesIn(report)
  }

  get best(): Report {
    return this.#best
  }

  get violation(): Violation {
    return this.#violation
  }

  get runs(): number {
    return this.#runs
  }

  get isExhausted(): boolean {
    const { eventsLimit = EVENTS_LIMIT, runsLimit = RUNS_LIMIT } = this.#options
    return this.#runs >= runsLimit || this.#events >= eventsLimit
  }

  /** Length of the longest list that is being shortened: of faults, requests or random choices. */
  get longest(): number {
    const { faults, operations } = this.#best.scenario
    return Math.max(faults.length, operations.length, this.#choices)
  }

  /**
   * Tries a scenario with the default result of every random choice. If the failure does not occur,
   * tries it with the choices of the smallest failing run so far, where they still apply. Returns
   * whether the failure has occurred.
   */
  edit(scenario: Scenario): boolean {
    if (!Damage.isSurvivable(scenario)) return false
    if (this.#choices > 0 && this.#defaultFailures < DEFAULT_FAILURES_LIMIT) {
      if (this.attempt(scenario, Decisions.make())) {
        this.#defaultFailures = 0
        return true
      }
      this.#defaultFailures += 1
    }
    return this.attempt(scenario, this.#best.decisions)
  }

  /** Runs a candidate, and keeps it if it violates the same invariant. Returns whether it does. */
  attempt(scenario: Scenario, decisions: DecisionLog): boolean {
    const key = hashOf(scenario, decisions)
    if (this.isExhausted || this.#tried.has(key)) return false
    this.#tried.add(key)
    const { application } = this.#options
    const report = Simulation.run(scenario, {
      decisions,
      ...(application === undefined ? {} : { application })
    })
    this.#runs += 1
    this.#events += report.events
    const { violation } = report
    const isSame = violation?.oracle === this.#oracle
    if (isSame) {
      this.#best = report
      this.#violation = violation
      this.#choices = choicesIn(report)
    }
    this.#reportProgress()
    return isSame
  }

  #reportProgress(): void {
    const { faults, nodes, operations } = this.#best.scenario
    this.#options.onProgress?.({
      runs: this.#runs,
      nodes,
      faults: faults.length,
      operations: operations.length,
      choices: this.#choices
    })
  }
}

const choicesIn = ({ decisions }: Report): number =>
  Decisions.decisions(decisions).filter(({ index }) => index !== 0).length

const hashOf = (scenario: Scenario, decisions: DecisionLog): string => {
  const recorder = new Recorder(undefined)
  recorder.mixBytes(Latin1.encode(JSON.stringify(scenario)))
  recorder.mixBytes(Latin1.encode(Decisions.toText(decisions)))
  return recorder.hash
}

const removeAfterViolation = (search: Search): void => {
  for (const cut of ScenarioEdits.truncations(search.best.scenario, search.violation)) {
    if (search.edit(cut)) return
  }
}

const simplify = (search: Search, halvings: number): void => {
  const { scenario } = search.best
  const simplifications = ScenarioEdits.simplifications(scenario)
  // `ddmin` shortens a list, but the goal is to apply many edits. So its list, `kept`, holds the
  // edits that are not applied.
  ddmin(simplifications, halvings, (kept) => {
    const chosen = simplifications.filter((edit) => !kept.includes(edit))
    return search.edit(chosen.reduce((simplified, edit) => edit(simplified), scenario))
  })
}

/**
 * Removes large parts of the scenario. Such an edit changes the course of the run, so the failure
 * can only recur by chance. The chance is small once most random choices are reset to their
 * defaults. So this step comes before `resetChoices`.
 */
const removeLargeParts = (search: Search): void => {
  const { nodes } = search.best.scenario
  for (let size = 1; size < nodes; size++) {
    if (editWithRotations(search, ScenarioEdits.onlyNodes(search.best.scenario, range(size)))) break
  }
  for (const list of ["operations", "faults"] as const) {
    const halve = (): boolean => {
      const { scenario } = search.best
      const all: ReadonlyArray<unknown> = scenario[list]
      const middle = all.length >> 1
      return all.length > 1 &&
        [all.slice(0, middle), all.slice(middle)].some((half) =>
          editWithRotations(search, { ...scenario, [list]: half })
        )
    }
    while (halve());
  }
}

/**
 * Tries to reproduce the failure in `scenario`, and returns whether it could. If `search.edit` does
 * not reproduce it, replays the recorded random choices from several other starting points, which
 * is as good as making new choices.
 */
const editWithRotations = (search: Search, scenario: Scenario): boolean => {
  if (search.edit(scenario)) return true
  if (!Damage.isSurvivable(scenario)) return false
  const all = Decisions.decisions(search.best.decisions)
  for (let rotation = 1; rotation < ROTATIONS; rotation++) {
    const at = Math.floor(all.length * rotation / ROTATIONS)
    const rotated = Decisions.fromDecisions([...all.slice(at), ...all.slice(0, at)])
    if (search.attempt(scenario, rotated)) return true
  }
  return false
}

const range = (count: number): ReadonlyArray<number> => Array.from({ length: count }, (_, at) => at)

const removeNodes = (search: Search): void => {
  const all = (): ReadonlyArray<number> => range(search.best.scenario.nodes)
  for (let size = 1; size < all().length; size++) {
    if (search.edit(ScenarioEdits.onlyNodes(search.best.scenario, all().slice(0, size)))) return
  }
  for (let node = all().length - 2; node >= 0 && all().length > 1; node--) {
    const others = all().filter((each) => each !== node)
    search.edit(ScenarioEdits.onlyNodes(search.best.scenario, others))
  }
}

const removeOperations = (search: Search, halvings: number): void => {
  const { scenario } = search.best
  ddmin(scenario.operations, halvings, (operations) => search.edit({ ...scenario, operations }))
}

const removeFaults = (search: Search, halvings: number): void => {
  const { scenario } = search.best
  ddmin(scenario.faults, halvings, (faults) => search.edit({ ...scenario, faults }))
}

/**
 * Resets as many random choices as possible to the default, 0. Depending on the choice, 0 means the
 * first queued event, no delay, or no fault.
 */
const resetChoices = (search: Search, stream: Decision["stream"], halvings: number): void => {
  const { scenario } = search.best
  const all = Decisions.decisions(search.best.decisions)
  const nonDefault = all.filter((each) => each.stream === stream && each.index !== 0)
  ddmin(nonDefault, halvings, (kept) => {
    const isKept = new Set(kept)
    const edited = all.map((each) =>
      each.stream === stream && !isKept.has(each) ? { stream, index: 0 } : each
    )
    return search.attempt(scenario, Decisions.fromDecisions(edited))
  })
}

const shorten = (search: Search): void => {
  for (const shortening of ScenarioEdits.shortenings) {
    while (search.edit(shortening(search.best.scenario)));
  }
}
