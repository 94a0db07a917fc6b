/**
 * Checks that a run is deterministic, by comparing two runs. If they differ, something in them
 * depends on the real clock, on real randomness or on state from an earlier run. To find the cause,
 * the checkpoints of the two runs (Recorder.ts) are compared. They show in which window of events
 * the runs diverge. Both runs are then repeated, and the events in that window are recorded.
 */
import type { Scenario } from "../faults/Scenario.ts"
import type { Report } from "../report/Report.ts"
import * as Simulation from "../Simulation.ts"
import type { Range } from "./Recorder.ts"
import { CHECKPOINT_EVENTS } from "./Recorder.ts"
import type { TraceEvent } from "./Trace.ts"

/** Runs the scenario once, and records the events of the range. */
export type Runner = (record: Range | "nothing") => Report

export interface Comparison {
  /** The report of the first run. */
  readonly report: Report
  /** Describes where and how the second run differs from the first; undefined if it does not. */
  readonly divergence: string | undefined
}

export const runTwice = (
  scenario: Scenario,
  options: Omit<Simulation.Options, "record"> = {}
): Comparison => {
  const run: Runner = (record) => Simulation.run(scenario, { ...options, record })
  return compare(run, run)
}

export const compare = (first: Runner, second: Runner): Comparison => {
  const [one, other] = [first("nothing"), second("nothing")]
  if (signature(one) === signature(other)) return { report: one, divergence: undefined }
  const window = windowOf(one, other)
  const [oneTrace, otherTrace] = [first(window).trace, second(window).trace]
  const end = window.to === Infinity ? "the end" : `event ${window.to}`
  const divergence = [
    `Two runs of seed ${one.scenario.seed} are not the same: they diverge between event ` +
    `${window.from} and ${end}.`,
    ...difference(oneTrace, otherTrace),
    `  first run as a whole:  ${signature(one)}`,
    `  second run as a whole: ${signature(other)}`,
    "Something in the simulated code depends on real time, real randomness or an earlier run."
  ]
  return { report: one, divergence: divergence.join("\n") }
}

const signature = ({ decisions, events, simulatedMicros, traceHash, violation }: Report): string =>
  `trace hash ${traceHash}, ${events} events in ${simulatedMicros} us, ` +
  `${decisions.count} choices, ` +
  (violation === undefined ? "no violation" : `${violation.oracle}: ${violation.message}`)

/**
 * Returns the window of events in which the runs diverge. It begins at the last checkpoint at which
 * both had the same hash, and ends at the next checkpoint.
 */
const windowOf = (one: Report, other: Report): Range => {
  // The runs differ in something that is not hashed, so checkpoints do not help: use all events.
  if (one.traceHash === other.traceHash) return { from: 0, to: Infinity }
  const { checkpoints } = one
  const { checkpoints: others } = other
  const firstDifferent = checkpoints.findIndex(({ hash }, at) => hash !== others[at]?.hash)
  const at = firstDifferent === -1 ? checkpoints.length : firstDifferent
  const from = checkpoints[at - 1]?.event ?? 0
  const isClosed = checkpoints[at] !== undefined && others[at] !== undefined
  return { from, to: isClosed ? from + CHECKPOINT_EVENTS : Infinity }
}

const difference = (
  one: ReadonlyArray<TraceEvent>,
  other: ReadonlyArray<TraceEvent>
): ReadonlyArray<string> => {
  const length = Math.max(one.length, other.length)
  for (let at = 0; at < length; at++) {
    const [left, right] = [describe(one[at]), describe(other[at])]
    if (left === right) continue
    return [
      ...(at === 0 ? [] : [`  last common event:     ${describe(one[at - 1])}`]),
      `  first run, then:       ${left}`,
      `  second run, then:      ${right}`
    ]
  }
  return [
    `  When repeated, both runs recorded the same ${length} trace events.`,
    "  Either the trace omits the data that differs, or the difference does not occur every time."
  ]
}

/**
 * Describes an event without its number. The number counts only recorded events, so it says nothing
 * about the position in the run.
 */
const describe = (event: TraceEvent | undefined): string => {
  if (event === undefined) return "nothing"
  const { atMicros, number: _number, _tag, ...details } = event
  return `${_tag} at ${atMicros} us ${JSON.stringify(details)}`
}
