/** The result of a simulated run. */
import type { DecisionLog } from "../engine/DecisionLog.ts"
import type { TraceEvent } from "../engine/Trace.ts"
import type { Scenario } from "../faults/Scenario.ts"

/** A violation of an invariant. */
export interface Violation {
  /**
   * The name of the invariant, such as `one-leader-per-term`. It does not change between versions.
   * The search for a smaller failing run (Shrink.ts) looks for a violation of the same invariant.
   */
  readonly oracle: string
  /** What is wrong, with the values involved. */
  readonly message: string
  readonly atMicros: number
  /** Number of events up to the violation. */
  readonly event: number
}

/**
 * The trace hash after the first `event` events. Comparing the checkpoints of two runs shows where
 * they begin to differ.
 */
export interface Checkpoint {
  readonly event: number
  readonly hash: string
}

/** The result of a run. */
export interface Report {
  readonly scenario: Scenario
  readonly decisions: DecisionLog
  readonly violation: Violation | undefined
  readonly events: number
  readonly simulatedMicros: number
  readonly ackedWrites: number
  readonly ackedReads: number
  /** How often each noteworthy event happened (engine/Marks.ts). */
  readonly marks: Readonly<Record<string, number>>
  /**
   * The hash of everything that happened, as 16 hex digits. Two runs with the same scenario and
   * decisions have the same hash.
   */
  readonly traceHash: string
  readonly checkpoints: ReadonlyArray<Checkpoint>
  /** The recorded events. Empty unless the run was recorded. */
  readonly trace: ReadonlyArray<TraceEvent>
}
