/**
 * Converts the report of a simulated run to the data that is embedded in its trace page
 * (TracePage.ts).
 */
import { nodeId } from "../faults/Scenario.ts"
import * as EventRows from "./page/EventRows.ts"
import type { PageData } from "./page/PageData.ts"
import type { Report } from "./Report.ts"

const namesOf = (event: Report["trace"][number]): ReadonlyArray<string> => {
  if ("nodes" in event) return event.nodes
  if ("from" in event) return [event.from, event.to]
  return "node" in event ? [event.node] : []
}

const nodesOf = ({ scenario, trace }: Report): ReadonlyArray<string> => {
  const names = new Set(Array.from({ length: scenario.nodes }, (_, node) => nodeId(node)))
  for (const event of trace) for (const name of namesOf(event)) names.add(name)
  return [...names]
}

/** Bytes as text. Those that are not printable ASCII are escaped, as in `\x00`. */
const legible = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) =>
    byte >= 0x20 && byte < 0x7f
      ? String.fromCharCode(byte)
      : `\\x${byte.toString(16).padStart(2, "0")}`).join("")

/** Returns JSON that can be embedded in a `<script>`: it contains no `<`. */
export const encode = (report: Report, texts: { title: string; command: string }): string => {
  const { ackedReads, ackedWrites, marks, scenario, simulatedMicros, traceHash } = report
  const data: PageData = {
    ...texts,
    ackedReads,
    ackedWrites,
    marks,
    scenario,
    simulatedMicros,
    traceHash,
    violation: report.violation,
    nodes: nodesOf(report),
    ...EventRows.encode(report.trace)
  }
  const json = JSON.stringify(
    data,
    (_, value: unknown) => ArrayBuffer.isView(value) ? legible(value as Uint8Array) : value
  )
  return json.replaceAll("<", "\\u003c")
}
