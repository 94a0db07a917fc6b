/**
 * Everything in a run that lasts for some time, derived from the events that begin and end it: the
 * status and the log of each node, messages on their way, requests of clients, faults and phases.
 */
import type { Role } from "../../../raft/State.ts"
import type { NodeState, TraceEvent } from "../../engine/Trace.ts"
import type { Span } from "./Spans.ts"
import * as Spans from "./Spans.ts"

export type Event<Tag extends TraceEvent["_tag"]> = Extract<TraceEvent, { readonly _tag: Tag }>

/** A stretch of time in which a value did not change. */
export interface Valued<A> extends Span {
  readonly value: A
}

export interface NodeStatus {
  readonly status: Event<"Process">["status"]
  /** Undefined until the node has reported a state. */
  readonly state: { readonly role: Role; readonly term: number } | undefined
}

export interface LogLength {
  readonly last: number
  readonly commit: number
  /** The term of the last entry. 0 for an empty log. */
  readonly lastTerm: number
}

export type Purpose = "election" | "replication" | "heartbeat" | "read" | "snapshot" | "other"

/** The first word of a message's description (sim/network/Payload.ts) says what it is for. */
const wordsByPurpose: Readonly<Record<Purpose, ReadonlyArray<string>>> = {
  election: ["pre-vote", "pre-voted", "vote", "voted", "timeout"],
  replication: ["append", "accepted", "rejected"],
  heartbeat: ["heartbeat"],
  read: ["read-index", "granted"],
  snapshot: ["chunk", "stored"],
  other: []
}

export const purposes = Object.keys(wordsByPurpose) as ReadonlyArray<Purpose>

export interface Message extends Span {
  readonly event: Event<"Sent" | "Delivered" | "Lost">
  readonly fate: "Delivered" | "Lost" | "InFlight"
  readonly purpose: Purpose
  /**
   * Index of the event in which the message was sent, and of the event in which it arrived or was
   * lost.
   */
  readonly sentIndex: number | undefined
  readonly endIndex: number | undefined
}

export interface Request extends Span {
  readonly event: Event<"Invoked">
  readonly outcome: Event<"Answered">["outcome"] | "open"
}

export interface Fault extends Span {
  readonly event: Event<"Fault">
  /**
   * The row on the timeline, from 0. Faults that overlap in time are in different rows, as long as
   * there are enough rows.
   */
  readonly row: number
}

interface Change<A> {
  readonly atMicros: number
  readonly value: A
}

const successive = <A>(
  changes: ReadonlyArray<Change<A>>,
  endMicros: number,
  isSame: (one: A, other: A) => boolean
): Spans.Spans<Valued<A>> => {
  const starts = changes.filter(({ value }, at) =>
    at === 0 || !isSame(changes[at - 1]!.value, value)
  )
  return Spans.make(starts.map(({ atMicros, value }, at) => ({
    startMicros: atMicros,
    endMicros: starts[at + 1]?.atMicros ?? endMicros,
    value
  })))
}

const stateOf = ({ role, term }: NodeState) => ({ role, term })

/** The status of a node over time. `events` are the events of this node. */
export const statuses = (events: ReadonlyArray<TraceEvent>, endMicros: number) => {
  let value: NodeStatus = { status: "Running", state: undefined }
  const changes = events.flatMap((event): ReadonlyArray<Change<NodeStatus>> => {
    if (event._tag === "Process") value = { ...value, status: event.status }
    else if (event._tag === "State") value = { ...value, state: stateOf(event.state) }
    else return []
    return [{ atMicros: event.atMicros, value }]
  })
  return successive(
    changes,
    endMicros,
    (one, other) =>
      one.status === other.status && one.state?.role === other.state?.role &&
      one.state?.term === other.state?.term
  )
}

/** The length of a node's log over time. `events` are the events of this node. */
export const logs = (events: ReadonlyArray<TraceEvent>, endMicros: number) => {
  const changes = events.flatMap((event): ReadonlyArray<Change<LogLength>> => {
    if (event._tag !== "State") return []
    const { atMicros, state: { commit, last, terms } } = event
    return [{ atMicros, value: { last, commit, lastTerm: terms.at(-1)?.[0] ?? 0 } }]
  })
  return successive(
    changes,
    endMicros,
    (one, other) =>
      one.last === other.last && one.commit === other.commit && one.lastTerm === other.lastTerm
  )
}

export const phases = (events: ReadonlyArray<TraceEvent>, endMicros: number) =>
  successive(
    events.flatMap((event) =>
      event._tag === "Phase" ? [{ atMicros: event.atMicros, value: event.text }] : []
    ),
    endMicros,
    () => false
  )

export const purposeOf = (text: string): Purpose => {
  const word = /^[\w-]+/.exec(text)?.[0] ?? ""
  return purposes.find((purpose) => wordsByPurpose[purpose].includes(word)) ?? "other"
}

export const messages = (
  events: ReadonlyArray<TraceEvent>,
  endMicros: number
): ReadonlyArray<Message> => {
  const sentAt = new Map<number, number>()
  const ended = new Set<number>()
  const found: Array<Message> = []
  for (const [index, event] of events.entries()) {
    if (event._tag === "Sent") sentAt.set(event.id, index)
    if (event._tag !== "Delivered" && event._tag !== "Lost") continue
    ended.add(event.id)
    const sentIndex = sentAt.get(event.id)
    const startMicros = event._tag === "Delivered"
      ? event.sentMicros
      : events[sentIndex ?? index]!.atMicros
    found.push({
      startMicros,
      endMicros: event.atMicros,
      event,
      fate: event._tag,
      purpose: purposeOf(event.text),
      sentIndex,
      endIndex: index
    })
  }
  for (const [id, sentIndex] of sentAt) {
    const event = events[sentIndex]!
    if (ended.has(id) || event._tag !== "Sent") continue
    found.push({
      startMicros: event.atMicros,
      endMicros,
      event,
      fate: "InFlight",
      purpose: purposeOf(event.text),
      sentIndex,
      endIndex: undefined
    })
  }
  return found
}

export const requests = (
  events: ReadonlyArray<TraceEvent>,
  endMicros: number
): Spans.Spans<Request> => {
  const answers = new Map<number, Event<"Answered">>()
  for (const event of events) if (event._tag === "Answered") answers.set(event.operation, event)
  return Spans.make(events.flatMap((event) => {
    if (event._tag !== "Invoked") return []
    const answer = answers.get(event.operation)
    return {
      startMicros: event.atMicros,
      endMicros: answer?.atMicros ?? endMicros,
      event,
      outcome: answer?.outcome ?? "open"
    }
  }))
}

/**
 * Assigns each span to the first row that is free when the span begins. If all `rowsMax` rows are
 * taken, assigns it to the last one.
 */
const withRows = <A extends Span>(spans: ReadonlyArray<A>, rowsMax: number) => {
  const freeMicros: Array<number> = []
  return spans.map((span) => {
    const free = freeMicros.findIndex((instant) => instant <= span.startMicros)
    const row = free === -1 ? Math.min(freeMicros.length, rowsMax - 1) : free
    freeMicros[row] = span.endMicros
    return { ...span, row }
  })
}

export const faults = (
  events: ReadonlyArray<TraceEvent>,
  endMicros: number,
  rowsMax: number
): Spans.Spans<Fault> => {
  const found: Array<{ startMicros: number; endMicros: number; event: Event<"Fault"> }> = []
  const open = new Map<string, typeof found>()
  for (const event of events) {
    if (event._tag !== "Fault") continue
    const name = `${event.nodes.join()} ${event.text}`
    if (event.phase === "begins") {
      const fault = { startMicros: event.atMicros, endMicros, event }
      found.push(fault)
      open.set(name, [...open.get(name) ?? [], fault])
    } else {
      const begun = open.get(name)?.shift()
      if (begun !== undefined) begun.endMicros = event.atMicros
      // The fault began before the recorded part of the run.
      else found.unshift({ startMicros: events[0]!.atMicros, endMicros: event.atMicros, event })
    }
  }
  return Spans.make(withRows(found, rowsMax))
}
