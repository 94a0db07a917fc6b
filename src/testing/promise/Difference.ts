/** Describes where two runs of a seed begin to differ, for the option `twice`. */
import { quote } from "../../kv/CommandText.ts"
import { eventLine } from "../FailureReport.ts"
import type { Line } from "./History.ts"

/** Number of equal events that are shown before the difference. */
const CONTEXT_EVENTS = 3

/** Number of bytes that are shown on each side of the first byte that differs. */
const CONTEXT_BYTES = 30

const UNSEEN = "The runs differ at or before the last of these events. The event log does not " +
  "show the difference, which may be the time at which a connection was opened."

/** Ways to show a line. The first one that tells it from the other line is used. */
const VIEWS: ReadonlyArray<(line: Line, other: Line) => string> = [
  (line) => eventLine(line),
  (line, other) => {
    const { sent } = line
    let at = 0
    while (at < sent.length && sent[at] === other.sent[at]) at++
    const bytes = quote(sent.slice(Math.max(0, at - CONTEXT_BYTES), at + CONTEXT_BYTES))
    return `${eventLine(line)}\n  The data sent since the previous event has: ${bytes}`
  },
  (line) => `${eventLine(line)}\n  The exact time is ${line.atMicros} microseconds.`
]

/** Undefined if the runs are equal. Their texts are not compared: they may show real figures. */
export const of = (first: ReadonlyArray<Line>, second: ReadonlyArray<Line>): string | undefined => {
  const at = first.findIndex(({ atMicros, digest }, at) =>
    atMicros !== second[at]?.atMicros || digest !== second[at].digest
  )
  if (at === -1) return undefined
  const [one, other = { ...one, text: "(no further event)" }] = [first[at]!, second[at]]
  const view = VIEWS.find((each) => each(one, other) !== each(other, one))
  return [
    "Both runs:",
    ...first.slice(Math.max(0, at - CONTEXT_EVENTS), at).map((line) => eventLine(line)),
    ...view === undefined
      ? [eventLine(one), UNSEEN]
      : ["Then, in the first run:", view(one, other), "But in the second run:", view(other, one)]
  ].join("\n")
}
