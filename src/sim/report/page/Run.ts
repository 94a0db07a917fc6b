/** A recorded run, with indexes for everything that the trace page looks up in it. */
import type { NodeState, TraceEvent } from "../../engine/Trace.ts"
import * as RunSpans from "./RunSpans.ts"
import * as Spans from "./Spans.ts"

const FAULT_ROWS_MAX = 6

/** Positions in `Run.events`, ascending. */
export type Indexes = ReadonlyArray<number>

export interface Run {
  readonly events: ReadonlyArray<TraceEvent>
  readonly startMicros: number
  /** Always later than `startMicros`, even if the run has no events. */
  readonly endMicros: number
  /** The node ids, in the order in which the page shows them. */
  readonly nodes: ReadonlyArray<string>
  readonly clients: ReadonlyArray<number>
  /** The events of each lane (row of the timeline). See `laneOf`. */
  readonly lanes: ReadonlyMap<string, Indexes>
  /**
   * By node: the events that change its Raft state, and those that change the status of its
   * process.
   */
  readonly stateChanges: ReadonlyMap<string, Indexes>
  readonly processChanges: ReadonlyMap<string, Indexes>
  /** Each node's status and Raft log length over time, in the order of `nodes`. */
  readonly statuses: ReadonlyArray<Spans.Spans<RunSpans.Valued<RunSpans.NodeStatus>>>
  readonly logs: ReadonlyArray<Spans.Spans<RunSpans.Valued<RunSpans.LogLength>>>
  readonly phases: Spans.Spans<RunSpans.Valued<string>>
  readonly faults: Spans.Spans<RunSpans.Fault>
  readonly requests: Spans.Spans<RunSpans.Request>
  readonly messages: Spans.Spans<RunSpans.Message>
  /** The message that was sent, arrived or was lost in the event with this index. */
  readonly messageAt: ReadonlyMap<number, RunSpans.Message>
  readonly violationIndex: number | undefined
}

/** The timeline row of an event: a node id, a client (`client 1`), or `faults` if cluster-wide. */
export const laneOf = (event: TraceEvent): string => {
  switch (event._tag) {
    case "Invoked":
    case "Answered":
      return `client ${event.client}`
    case "Delivered":
      return event.to
    case "Sent":
    case "Lost":
      return event.from
    case "Fault":
    case "Phase":
    case "Violation":
      return "faults"
    default:
      return event.node
  }
}

const indexesBy = (
  events: ReadonlyArray<TraceEvent>,
  keyOf: (event: TraceEvent) => string | undefined
): ReadonlyMap<string, Indexes> => {
  const groups = new Map<string, Array<number>>()
  for (const [index, event] of events.entries()) {
    const key = keyOf(event)
    if (key === undefined) continue
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [index])
    else group.push(index)
  }
  return groups
}

/**
 * The event of the violation. If the trace has none, for example because it ends before the
 * violation, this is the last event up to `violatedMicros`.
 */
const violationIndexOf = (
  events: ReadonlyArray<TraceEvent>,
  violatedMicros: number | undefined
): number | undefined => {
  const index = events.findIndex(({ _tag }) => _tag === "Violation")
  if (index !== -1) return index
  if (violatedMicros === undefined || events.length === 0) return undefined
  const after = Spans.firstIndex(events.length, (at) => events[at]!.atMicros > violatedMicros)
  return Math.max(0, after - 1)
}

export const make = (
  events: ReadonlyArray<TraceEvent>,
  nodes: ReadonlyArray<string>,
  violatedMicros?: number
): Run => {
  const startMicros = events[0]?.atMicros ?? 0
  const endMicros = Math.max(events.at(-1)?.atMicros ?? 0, startMicros + 1)
  const clients = new Set(events.flatMap((event) => event._tag === "Invoked" ? event.client : []))
  const lanes = indexesBy(events, laneOf)
  const eventsOf = (node: string) => (lanes.get(node) ?? []).map((index) => events[index]!)
  const messages = RunSpans.messages(events, endMicros)
  const messageAt = new Map<number, RunSpans.Message>()
  for (const message of messages) {
    for (const index of [message.sentIndex, message.endIndex]) {
      if (index !== undefined) messageAt.set(index, message)
    }
  }
  return {
    events,
    startMicros,
    endMicros,
    nodes,
    clients: [...clients].sort((one, other) => one - other),
    lanes,
    stateChanges: indexesBy(events, (event) => event._tag === "State" ? event.node : undefined),
    processChanges: indexesBy(events, (event) => event._tag === "Process" ? event.node : undefined),
    statuses: nodes.map((node) => RunSpans.statuses(eventsOf(node), endMicros)),
    logs: nodes.map((node) => RunSpans.logs(eventsOf(node), endMicros)),
    phases: RunSpans.phases(events, endMicros),
    faults: RunSpans.faults(events, endMicros, FAULT_ROWS_MAX),
    requests: RunSpans.requests(events, endMicros),
    messages: Spans.make(messages),
    messageAt,
    violationIndex: violationIndexOf(events, violatedMicros)
  }
}

/** The last event in `indexes` up to and including the event at `index`. */
const latest = (
  run: Run,
  indexes: Indexes | undefined,
  index: number
): TraceEvent | undefined => {
  if (indexes === undefined) return undefined
  const after = Spans.firstIndex(indexes.length, (at) => indexes[at]! > index)
  return run.events[indexes[after - 1] ?? -1]
}

/** The state of a node after the event at `index`. Undefined if none was reported until then. */
export const stateAfter = (run: Run, node: string, index: number): NodeState | undefined => {
  const event = latest(run, run.stateChanges.get(node), index)
  return event?._tag === "State" ? event.state : undefined
}

/**
 * The status of a node's process after the event at `index`. Undefined if the node has reported
 * nothing until then.
 */
export const statusAfter = (
  run: Run,
  node: string,
  index: number
): RunSpans.NodeStatus["status"] | undefined => {
  const event = latest(run, run.processChanges.get(node), index)
  if (event?._tag === "Process") return event.status
  return stateAfter(run, node, index) === undefined ? undefined : "Running"
}
