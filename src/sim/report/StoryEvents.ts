/**
 * Selects the events for the text summary of a run (Story.ts), and describes them in words. The
 * summary shows only the effects of timers and messages. The exception is the last delivered
 * message, which is shown itself.
 */
import type { Role } from "../../raft/State.ts"
import type { NodeState, TraceEvent } from "../engine/Trace.ts"

export interface StoryEvent {
  readonly atMicros: number
  readonly nodes: ReadonlyArray<string>
  readonly text: string
  /** How important the event is. 0 is the least important. */
  readonly weight: number
}

export const roleText = (role: Role): string =>
  role === "PreCandidate" ? "pre-candidate" : role.toLowerCase()

/**
 * Matches the lines that nodes log about elections. The summary of a run omits them, because it
 * already shows how the roles of the nodes change.
 */
const KNOWN_LOG = /^(is now the leader$|accepts .* as leader$)/

export const untilViolation = (trace: ReadonlyArray<TraceEvent>): ReadonlyArray<TraceEvent> => {
  const end = trace.findIndex(({ _tag }) => _tag === "Violation")
  return end === -1 ? trace : trace.slice(0, end + 1)
}

/** The events to describe, in the order of the trace. */
export const of = (trace: ReadonlyArray<TraceEvent>): ReadonlyArray<StoryEvent> => {
  const states = new Map<string, NodeState>()
  const lastMessage = trace.findLast(({ _tag }) => _tag === "Delivered")
  return trace.flatMap((event, at): ReadonlyArray<StoryEvent> => {
    switch (event._tag) {
      case "Sent":
      case "Lost":
      case "Ran":
        return []
      case "Delivered":
        if (event !== lastMessage) return []
        return [storyEvent(
          event,
          [event.to, event.from],
          4,
          `${event.to} gets from ${event.from}: "${event.text}"`
        )]
      case "State": {
        const before = states.get(event.node)
        states.set(event.node, event.state)
        return changes(event.node, before, event.state)
          .map(([weight, text]) => storyEvent(event, [event.node], weight, `${event.node} ${text}`))
      }
      case "Process":
        if (event.status === "Down" || event.status === "Failed") states.delete(event.node)
        // Leave out the start of a process, because the event "is up" implies it. Also leave out an
        // event if the next one is a fault with the same description.
        if (event.why === "starts" || isFault(trace[at + 1], processText(event))) return []
        return [storyEvent(event, [event.node], event.atMicros === 0 ? 0 : 3, processText(event))]
      case "Fault": {
        const text = event.phase === "begins" ? event.text : `ended: ${event.text}`
        return [storyEvent(event, event.nodes, event.phase === "begins" ? 4 : 2, `fault: ${text}`)]
      }
      case "Invoked":
        return [storyEvent(
          event,
          [event.node],
          2,
          `client ${event.client} asks ${event.node} (request ${event.operation}): ${event.text}`
        )]
      case "Answered":
        return [storyEvent(event, [event.node], 2, answerText(event))]
      case "Log":
        if (KNOWN_LOG.test(event.text)) return []
        return [storyEvent(event, [event.node], 0, `${event.node} logs: ${event.text}`)]
      case "Phase":
        return [storyEvent(event, [], 5, event.text)]
      case "Violation":
        return [storyEvent(event, [], 6, `invariant violated: ${event.oracle}`)]
    }
  })
}

const isFault = (event: TraceEvent | undefined, text: string): boolean =>
  event?._tag === "Fault" && event.phase === "begins" && event.text === text

const storyEvent = (
  { atMicros }: TraceEvent,
  nodes: ReadonlyArray<string>,
  weight: number,
  text: string
): StoryEvent => ({ atMicros, nodes, weight, text })

const processText = (
  { node, status, why }: Extract<TraceEvent, { readonly _tag: "Process" }>
): string => status === "Failed" ? `${node} cannot go on: ${why}` : `${node} ${why}`

const answerText = (
  { client, node, operation, outcome, text }: Extract<TraceEvent, { readonly _tag: "Answered" }>
): string => {
  const what = `request ${operation}`
  switch (outcome) {
    case "done":
      return `${node} answers client ${client} (${what}): ${text}`
    case "refused":
      return `${node} refuses client ${client} (${what}): ${text}`
    case "unknown":
    case "lost":
      return `client ${client} does not learn the outcome of ${what}: ${text}`
    case "abandoned":
      return `client ${client} no longer waits for ${node} (${what})`
  }
}

/** Describes how a node's state has changed, with the weight of each change. */
const changes = (
  node: string,
  before: NodeState | undefined,
  { base, commit, last, leader, role, snapshot, term, terms }: NodeState
): ReadonlyArray<readonly [weight: number, text: string]> => {
  const texts: Array<readonly [number, string]> = []
  const isNew = before === undefined || before.term !== term
  if (role !== before?.role || isNew) {
    if (role === "Leader") texts.push([5, `leads term ${term}`])
    else if (role === "Candidate") texts.push([3, `starts an election in term ${term}`])
    else if (before?.role === "Leader") texts.push([4, `no longer leads term ${before.term}`])
  }
  if (leader !== undefined && leader !== node && (isNew || before.leader !== leader)) {
    texts.push([1, `follows ${leader} in term ${term}`])
  }
  const kept = before === undefined ? 0 : shared(before.terms, terms)
  if (before !== undefined && kept < before.last) {
    texts.push([5, `drops its entries ${kept + 1} to ${before.last}`])
  }
  if (before === undefined ? last > 0 : last > kept) {
    texts.push([role === "Leader" ? 1 : 0, `writes its log up to entry ${last}`])
  }
  if (before !== undefined && commit > before.commit) {
    texts.push([role === "Leader" ? 1 : 0, `knows that the entries up to ${commit} are committed`])
  }
  if (before !== undefined && snapshot > before.snapshot) {
    const how = snapshot > before.last || base === snapshot && before.commit < snapshot
      ? "restores a snapshot"
      : "has a snapshot"
    texts.push([2, `${how} up to entry ${snapshot}`])
  }
  if (before !== undefined && base > before.base) {
    texts.push([1, `compacts its log up to entry ${base}`])
  }
  return texts
}

/** How many leading entries two logs have in common, judging by their terms. */
const shared = (one: NodeState["terms"], other: NodeState["terms"]): number => {
  let count = 0
  for (const [at, [term, length]] of one.entries()) {
    const [otherTerm, otherLength = 0] = other[at] ?? []
    if (otherTerm !== term) return count
    count += Math.min(length, otherLength)
    if (otherLength !== length) return count
  }
  return count
}
