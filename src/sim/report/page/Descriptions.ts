/** Describes events, times and the status of nodes in words. */
import type { Role } from "../../../raft/State.ts"
import type { NodeState, TraceEvent } from "../../engine/Trace.ts"
import * as Run from "./Run.ts"
import type { Event, NodeStatus, Request } from "./RunSpans.ts"

export const roles: Readonly<Record<Role, { readonly name: string; readonly letter: string }>> = {
  Leader: { name: "leader", letter: "L" },
  Candidate: { name: "candidate", letter: "C" },
  PreCandidate: { name: "pre-candidate", letter: "P" },
  Follower: { name: "follower", letter: "F" }
}

export const outcomeSigns: Readonly<Record<Request["outcome"], string>> = {
  done: "✓",
  refused: "✗",
  unknown: "?",
  abandoned: "…",
  lost: "?",
  open: "→"
}

const statusTexts: Readonly<Record<NodeStatus["status"], string>> = {
  Running: "is running",
  Down: "is down",
  Stopping: "is stopping",
  Paused: "is paused",
  Failed: "has failed"
}

/** A time since the start of the run, in seconds. */
export const seconds = (micros: number): string => `${(micros / 1e6).toFixed(6)} s`

export const duration = (micros: number): string => {
  if (micros < 1e3) return `${micros} µs`
  return micros < 1e6 ? `${(micros / 1e3).toFixed(1)} ms` : `${(micros / 1e6).toFixed(2)} s`
}

/** Formats a number with commas between the thousands. */
export const count = (value: number): string => String(value).replace(/\B(?=(\d{3})+$)/g, ",")

const change = (
  name: string,
  before: string | number | undefined,
  after: string | number
): ReadonlyArray<string> => {
  if (before === after) return []
  return [before === undefined ? `${name} ${after}` : `${name} ${before} → ${after}`]
}

const stateChange = (before: NodeState | undefined, after: NodeState): string => {
  const changes = [
    ...change("role", before && roles[before.role].name, roles[after.role].name),
    ...change("term", before?.term, after.term),
    ...change("leader", before && (before.leader ?? "unknown"), after.leader ?? "unknown"),
    ...change("last entry", before?.last, after.last),
    ...change("committed", before?.commit, after.commit),
    ...change("applied", before?.applied, after.applied),
    ...change("snapshot up to", before?.snapshot ?? 0, after.snapshot),
    ...change("log compacted up to", before?.base ?? 0, after.base)
  ]
  if (changes.length === 0) return "entries were replaced"
  const isTruncated = before !== undefined && after.last < before.last
  return changes.join(", ") + (isTruncated ? " (entries truncated)" : "")
}

const answer = ({ client, node, operation, outcome, text }: Event<"Answered">): string => {
  const request = `request ${operation}`
  const details = text === "" ? "" : `: ${text}`
  switch (outcome) {
    case "done":
      return `${node} answers ${request} of client ${client}${details}`
    case "refused":
      return `${node} refuses ${request} of client ${client}${details}`
    case "abandoned":
      return `client ${client} stops waiting for ${node} to answer ${request}${details}`
    case "unknown":
    case "lost":
      return `client ${client} does not learn the outcome of ${request}${details}`
  }
}

export const event = (run: Run.Run, index: number): string =>
  describe(run, run.events[index]!, index)

const describe = (run: Run.Run, event: TraceEvent, index: number): string => {
  switch (event._tag) {
    case "Sent":
      return `${event.from} sends to ${event.to}: ${event.text}`
    case "Delivered":
      return `${event.to} receives from ${event.from}, after ` +
        `${duration(event.atMicros - event.sentMicros)}: ${event.text}`
    case "Lost":
      return `message from ${event.from} to ${event.to} is lost: ${event.text}`
    case "Ran":
      return `${event.node} runs: ${event.why}`
    case "State":
      return `${event.node}: ${
        stateChange(Run.stateAfter(run, event.node, index - 1), event.state)
      }`
    case "Process":
      return `${event.node} ${statusTexts[event.status]}${event.why === "" ? "" : `: ${event.why}`}`
    case "Fault":
      return `fault ${event.phase}: ${event.text}` +
        (event.nodes.length === 0 ? "" : ` (${event.nodes.join(", ")})`)
    case "Invoked":
      return `client ${event.client} sends request ${event.operation} to ${event.node}: ` +
        event.text
    case "Answered":
      return answer(event)
    case "Log":
      return `${event.node} logs: ${event.text}`
    case "Phase":
      return `phase: ${event.text}`
    case "Violation":
      return `violation of ${event.oracle}: ${event.text}`
  }
}

/** The status of a node, as a long text and as a short one for where there is little room. */
export const nodeStatus = (
  { state, status }: NodeStatus
): { readonly long: string; readonly short: string } => {
  if (status === "Down") return { long: "down", short: "↓" }
  if (status === "Failed") return { long: "failed", short: "✗" }
  const long = state === undefined ? "starting" : `${roles[state.role].name} · term ${state.term}`
  const short = state === undefined ? "" : `${roles[state.role].letter}${state.term}`
  if (status === "Running") return { long, short }
  const sign = status === "Paused" ? "‖" : "■"
  return { long: `${status.toLowerCase()} · ${long}`, short: `${sign}${short}` }
}
