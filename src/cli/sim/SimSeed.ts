/**
 * Runs the simulation of one seed, and returns a summary that is short enough for a worker thread
 * to send back.
 */
import type { ApplicationName, Scenario } from "../../sim/faults/Scenario.ts"
import type { Report, Violation } from "../../sim/report/Report.ts"
import type { Engine } from "./SimEngine.ts"

/** The settings for all seeds of one `raftcache sim` command. */
export interface Settings {
  /** Default `cache`. */
  readonly application?: ApplicationName | undefined
  /** The number of nodes. If `undefined`, each seed chooses it at random. */
  readonly nodes: number | undefined
  /** Runs each seed twice; the seed fails if the two runs differ. */
  readonly twice: boolean
}

export interface Summary {
  readonly seed: number
  readonly violation: Violation | undefined
  readonly events: number
  readonly simulatedMicros: number
  readonly ackedWrites: number
  readonly marks: Readonly<Record<string, number>>
  /** The hash of all events of the run; empty if the simulator itself failed. */
  readonly traceHash: string
}

/** The value of `Violation.oracle` if two runs of a seed differ. */
export const DIVERGENCE = "determinism"
/** The value of `Violation.oracle` if the simulator, or the thread it ran in, failed. */
export const DEFECT = "defect"

export const scenario = (
  engine: Engine,
  { application, nodes }: Settings,
  seed: number
): Scenario => engine.draw(seed, nodes === undefined ? {} : { nodes }, application)

/**
 * Runs the simulation of a seed and summarizes the result. If the simulator itself fails, the
 * summary reports that as a violation.
 */
export const run = (engine: Engine, settings: Settings, seed: number): Summary =>
  attempt(seed, () => {
    const drawn = scenario(engine, settings, seed)
    if (!settings.twice) return summarize(engine.run(drawn))
    const { divergence, report } = engine.runTwice(drawn)
    const summary = summarize(report)
    if (divergence === undefined) return summary
    const { events, simulatedMicros } = report
    const violation = { oracle: DIVERGENCE, message: divergence, event: events }
    return { ...summary, violation: { ...violation, atMicros: simulatedMicros } }
  })

export const attempt = (seed: number, simulate: () => Summary): Summary => {
  try {
    return simulate()
  } catch (defect) {
    return crashed(seed, defect)
  }
}

export const summarize = (report: Report): Summary => ({
  seed: report.scenario.seed,
  violation: report.violation,
  events: report.events,
  simulatedMicros: report.simulatedMicros,
  ackedWrites: report.ackedWrites,
  marks: report.marks,
  traceHash: report.traceHash
})

/** The summary of a seed for which the simulator failed. */
export const crashed = (seed: number, defect: unknown): Summary => {
  const message = defect instanceof Error ? defect.stack ?? defect.message : String(defect)
  return {
    seed,
    violation: { oracle: DEFECT, message, atMicros: 0, event: 0 },
    events: 0,
    simulatedMicros: 0,
    ackedWrites: 0,
    marks: {},
    traceHash: ""
  }
}
