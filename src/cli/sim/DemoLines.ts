/**
 * Describes the recorded events of a simulation as lines of text for `raftcache demo`: elections,
 * faults, requests and replies, truncated entries. DemoStory.ts summarizes what was replicated.
 */
import type { NodeState, TraceEvent } from "../../sim/engine/Trace.ts"
import type { Operation } from "../../sim/faults/Scenario.ts"
import * as SimText from "./SimText.ts"

export interface Line {
  readonly atMicros: number
  /** The number of the event that the line describes. */
  readonly number: number
  readonly text: string
  /**
   * The nodes to which the text applies, printed after the text. Consecutive lines with the same
   * text are merged into one that lists all their nodes.
   */
  readonly nodes: ReadonlyArray<string>
  /**
   * The id of the client operation whose request or reply the line describes. A request and its
   * reply are merged if their lines are adjacent.
   */
  readonly operation: number | undefined
}

type Event<Tag extends TraceEvent["_tag"]> = Extract<TraceEvent, { readonly _tag: Tag }>

export const millis = (micros: number): string => `${SimText.count(Math.round(micros / 1_000))} ms`

/** Returns the lines in the order of the events. */
export const of = (
  trace: ReadonlyArray<TraceEvent>,
  operations: ReadonlyArray<Operation>
): ReadonlyArray<Line> => {
  const narrator = new Narrator(operations)
  return trace.reduce<ReadonlyArray<Line>>((lines, event) => {
    const { atMicros, number } = event
    const operation = "operation" in event ? event.operation : undefined
    const more = narrator.textsOf(event).map(([text, ...nodes]): Line => ({
      atMicros,
      number,
      text,
      nodes,
      operation
    }))
    return more.reduce(join, lines)
  }, [])
}

const join = (lines: ReadonlyArray<Line>, line: Line): ReadonlyArray<Line> => {
  const last = lines.at(-1)
  if (last === undefined) return [line]
  const instead = (more: Partial<Line>): ReadonlyArray<Line> => [
    ...lines.slice(0, -1),
    { ...last, ...more }
  ]
  if (line.operation !== undefined && last.operation === line.operation) {
    return instead({ text: `${last.text}; ${line.text}` })
  }
  if (line.nodes.length === 0 || last.text !== line.text) return [...lines, line]
  return instead({ atMicros: line.atMicros, nodes: [...last.nodes, ...line.nodes] })
}

type Text = readonly [text: string, ...nodes: ReadonlyArray<string>]

class Narrator {
  readonly #reads: ReadonlySet<number>
  readonly #states = new Map<string, NodeState>()
  /** The last message that each node has logged. */
  readonly #logs = new Map<string, string>()
  readonly #requests = new Map<number, Event<"Invoked">>()
  /**
   * The nodes for which the start of a pre-vote was printed, each with its term. Further pre-votes
   * of the same node in the same term are not printed.
   */
  readonly #reportedMissing = new Set<string>()

  constructor(operations: ReadonlyArray<Operation>) {
    const reads = operations.filter(({ request }) => request.kind === "read")
    this.#reads = new Set(reads.map(({ id }) => id))
  }

  textsOf(event: TraceEvent): ReadonlyArray<Text> {
    switch (event._tag) {
      case "Sent":
      case "Delivered":
      case "Lost":
      case "Ran":
        return []
      case "State": {
        const before = this.#states.get(event.node)
        this.#states.set(event.node, event.state)
        return before === undefined ? [] : this.#changes(event, before)
      }
      case "Process":
        return event.why === "starts"
          ? []
          : [[event.why === "is up" ? "running:" : `${event.why}:`, event.node]]
      case "Fault": {
        const names = event.nodes.join(", ")
        return [[event.phase === "begins" ? event.text : `${names} is connected again`]]
      }
      case "Invoked":
        this.#requests.set(event.operation, event)
        // Print no line when a read starts. If the read succeeds, its reply line shows the request.
        return this.#reads.has(event.operation) ? [] : [[requestText(event)]]
      case "Answered":
        return [this.#answer(event)]
      case "Log":
        this.#logs.set(event.node, event.text)
        return []
      case "Phase":
        return [[event.text]]
      case "Violation":
        return [[`INVARIANT VIOLATED: ${event.oracle}: ${event.text}`]]
    }
  }

  #changes({ node, state }: Event<"State">, before: NodeState): ReadonlyArray<Text> {
    const { leader, role, term } = state
    const texts: Array<Text> = []
    const isNew = term !== before.term
    if (before.role === "Leader" && (role !== "Leader" || isNew)) {
      const why = this.#logs.get(node)?.replace(/^is no longer the leader/, "") ?? ""
      texts.push([`${node} no longer leads term ${before.term}${why}`])
    }
    const missingKey = `${node} ${term}`
    if (role === "PreCandidate" && !this.#reportedMissing.has(missingKey)) {
      this.#reportedMissing.add(missingKey)
      texts.push([`${node} has no leader, and starts a pre-vote`])
    }
    if (role === "Candidate" && (isNew || before.role !== role)) {
      texts.push([`${node} starts an election in term ${term}`])
    }
    if (role === "Leader" && (isNew || before.role !== role)) {
      texts.push([`${node} is elected: it leads term ${term}`])
    }
    if (leader !== undefined && leader !== node && (isNew || before.leader !== leader)) {
      texts.push([`followers of ${leader} in term ${term}:`, node])
    }
    const firstDropped = firstDifference(before.terms, state.terms)
    if (firstDropped <= before.last) {
      const which = firstDropped === before.last
        ? `entry ${firstDropped}`
        : `entries ${firstDropped} to ${before.last}`
      const were = before.commit < firstDropped ? "never committed" : "partly committed"
      texts.push([`${node} drops ${which} of its log, ${were}`])
    }
    return texts
  }

  #answer({ atMicros, client, node, operation, outcome, text }: Event<"Answered">): Text {
    const request = this.#requests.get(operation)
    const after = millis(atMicros - (request?.atMicros ?? atMicros))
    switch (outcome) {
      case "done": {
        if (request !== undefined && request.node !== node) {
          return [
            `client ${client} tried ${request.node} first, then ${node}, which answers ` +
            `${request.text}: ${text} (after ${after})`
          ]
        }
        return this.#reads.has(operation)
          ? [`${request?.text}: ${text}, answered by`, node]
          : [`${node} answers client ${client}: ${text} (after ${after})`]
      }
      case "refused":
        return [`${node} refuses client ${client}: ${text} (after ${after})`]
      case "unknown":
      case "lost":
        return [`client ${client} is told by ${node}: ${text} (after ${after})`]
      case "abandoned":
        return [`client ${client} no longer waits for ${node} (after ${after})`]
    }
  }
}

const requestText = ({ client, node, text }: Event<"Invoked">): string =>
  `client ${client} asks ${node}: ${text}`

/** The first index at which the logs differ; if there is none, the length of `one` plus 1. */
const firstDifference = (one: NodeState["terms"], other: NodeState["terms"]): number => {
  const [left, right] = [one, other].map((runs) =>
    runs.flatMap(([term, count]) => Array.from({ length: count }, () => term))
  )
  let index = 1
  while (index <= left!.length && left![index - 1] === right![index - 1]) index++
  return index
}
