/**
 * Everything that `raftcache sim` needs from the simulator. The command and its threads use only
 * this interface, so that their tests need no simulator.
 */
import type { Result } from "effect"
import type { DecisionLog } from "../../sim/engine/DecisionLog.ts"
import type { ApplicationName, Scenario } from "../../sim/faults/Scenario.ts"
import type { Report } from "../../sim/report/Report.ts"
import type { Progress, Shrunk } from "../../sim/report/Shrink.ts"

export interface RunOptions {
  /** The random choices to repeat. If `undefined`, new ones are drawn from the scenario's seed. */
  readonly decisions?: DecisionLog
  readonly record?: "nothing" | "everything"
}

/** The content of a replay file. */
export interface Replay {
  readonly scenario: Scenario
  readonly decisions: DecisionLog
  /** The invariant that the recorded run has violated. Undefined if it has violated none. */
  readonly oracle: string | undefined
}

/**
 * The functions of the simulator. All are synchronous, and throw only if the simulator has a
 * defect.
 */
export interface Engine {
  readonly draw: (
    seed: number,
    overrides?: { readonly nodes?: number },
    application?: ApplicationName
  ) => Scenario
  readonly run: (scenario: Scenario, options?: RunOptions) => Report
  /**
   * Runs the scenario twice. `divergence` describes the first event that differs; `undefined` if
   * the runs are the same.
   */
  readonly runTwice: (
    scenario: Scenario
  ) => { readonly report: Report; readonly divergence: string | undefined }
  readonly shrink: (report: Report, onProgress: (progress: Progress) => void) => Shrunk
  readonly encode: (report: Report) => string
  readonly decode: (text: string) => Result.Result<Replay, string>
  readonly describe: (report: Report) => string
  readonly render: (
    report: Report,
    options: { readonly title: string; readonly command: string }
  ) => string
  /** Events (sim/engine/Marks.ts) that must occur if `raftcache sim` runs many seeds. */
  readonly requiredMarks: ReadonlyArray<string>
}
