/** The data that is embedded in the trace page as JSON: facts about the run, and its trace. */
import type { Report } from "../Report.ts"
import type { EventRows } from "./EventRows.ts"

type Facts =
  | "simulatedMicros"
  | "ackedWrites"
  | "ackedReads"
  | "marks"
  | "traceHash"

export interface PageData extends Pick<Report, Facts>, EventRows {
  readonly title: string
  /** The command that repeats the run. */
  readonly command: string
  /**
   * The scenario, for people to read. Its bytes are converted to text, so it cannot be run again.
   */
  readonly scenario: unknown
  readonly violation?: Report["violation"]
  /** The ids of the cluster's nodes in their order, then any others that occur in the trace. */
  readonly nodes: ReadonlyArray<string>
}
