/**
 * The recorded events of a run, in a readable form. They are used to describe a failed run
 * (report/Story.ts), to show a run on a page (report/TracePage.ts), and to find where two runs
 * differ (Determinism.ts).
 */
import type { Role } from "../../raft/State.ts"

interface Base {
  /** The number of the event, from 1 on. */
  readonly number: number
  readonly atMicros: number
}

/** The state of a node after an event. */
export interface NodeState {
  readonly role: Role
  readonly term: number
  readonly leader: string | undefined
  readonly last: number
  readonly commit: number
  readonly applied: number
  /** The term of each entry, run-length encoded: `[term, count]`, from index 1 on. */
  readonly terms: ReadonlyArray<readonly [term: number, count: number]>
  /** Index up to which the log is compacted. */
  readonly base: number
  /** Index of the last entry in the latest snapshot. */
  readonly snapshot: number
}

/** One event of a recorded run. */
export type TraceEvent =
  /**
   * A message was sent. `text` describes it. The later `Delivered` or `Lost` event of the message
   * has the same `id`.
   */
  | Base & {
    readonly _tag: "Sent"
    readonly from: string
    readonly to: string
    readonly id: number
    readonly text: string
  }
  | Base & {
    readonly _tag: "Delivered"
    readonly from: string
    readonly to: string
    readonly id: number
    readonly sentMicros: number
    readonly text: string
  }
  | Base & {
    readonly _tag: "Lost"
    readonly from: string
    readonly to: string
    readonly id: number
    readonly text: string
  }
  /** The node ran because of `why`, such as a timer or a completed disk operation. */
  | Base & { readonly _tag: "Ran"; readonly node: string; readonly why: string }
  | Base & { readonly _tag: "State"; readonly node: string; readonly state: NodeState }
  /** The process has started, crashed, stopped, refused to start, paused or resumed. */
  | Base & {
    readonly _tag: "Process"
    readonly node: string
    readonly status: "Running" | "Down" | "Stopping" | "Paused" | "Failed"
    readonly why: string
  }
  | Base & {
    readonly _tag: "Fault"
    readonly phase: "begins" | "ends"
    readonly nodes: ReadonlyArray<string>
    readonly text: string
  }
  | Base & {
    readonly _tag: "Invoked"
    readonly operation: number
    readonly client: number
    readonly node: string
    readonly text: string
  }
  | Base & {
    readonly _tag: "Answered"
    readonly operation: number
    readonly client: number
    readonly node: string
    readonly outcome: "done" | "refused" | "unknown" | "abandoned" | "lost"
    readonly text: string
  }
  /** The node has printed a log message. */
  | Base & { readonly _tag: "Log"; readonly node: string; readonly text: string }
  | Base & { readonly _tag: "Phase"; readonly text: string }
  | Base & { readonly _tag: "Violation"; readonly oracle: string; readonly text: string }
