/**
 * The text that `raftcache demo` prints. It is derived only from the recorded events, so it is
 * correct even if the run takes an unexpected course.
 */
import type { NodeState, TraceEvent } from "../../sim/engine/Trace.ts"
import { nodeId } from "../../sim/faults/Scenario.ts"
import type { Report } from "../../sim/report/Report.ts"
import type { Line } from "./DemoLines.ts"
import * as DemoLines from "./DemoLines.ts"
import * as SimText from "./SimText.ts"

export const COLUMNS_LIMIT = 100

/**
 * Names of the simulator's invariants that are checked after every event. `AT_THE_END` has those
 * that are checked when the run has ended.
 */
export const ALWAYS = [
  "one-leader-per-term",
  "one-vote-per-term",
  "log-matching",
  "leader-completeness",
  "one-commit-per-index",
  "durable-majority",
  "promise-before-durable",
  "applied-in-order",
  "same-answers",
  "same-events",
  "never-back",
  "answered-once"
] as const

export const AT_THE_END = [
  "log-order",
  "exactly-once",
  "linearizable",
  "right-answers",
  "right-events",
  "liveness",
  "convergence"
] as const

/**
 * Describes a run of `raftcache demo` as text. `digests` has, for each node, the digest of its
 * final state. `command` repeats the run.
 */
export const describe = (
  report: Report,
  digests: ReadonlyMap<string, string>,
  command: string
): string => {
  const { scenario, trace } = report
  const { electionTimeoutMillis, heartbeatMillis, network, nodes, seed } = scenario
  const lines = DemoLines.of(trace, scenario.operations)
  return [
    `Seed ${seed}: ${nodes} nodes, messages take ${DemoLines.millis(network.delay.leastMicros)}, ` +
    `election timeout ${electionTimeoutMillis} ms, heartbeat ${heartbeatMillis} ms.`,
    ...sections(report).flatMap(({ events, hides = () => false, summary, title }) => {
      const numbers = new Set(events.map(({ number }) => number))
      const shown = lines.filter((line) => numbers.has(line.number) && !hides(line))
      return ["", title, ...shown.flatMap(lineText), ...summary.flatMap((sum) => wrap(sum, INDENT))]
    }),
    "",
    ...checks(report),
    "",
    ...states(report, digests),
    "",
    `Repeat exactly this run: ${command}   (trace hash ${report.traceHash})`,
    ""
  ].join("\n")
}

/** A section of the text: a part of the run, the lines to leave out, and a summary. */
interface Section {
  readonly title: string
  readonly events: ReadonlyArray<TraceEvent>
  readonly hides?: (line: Line) => boolean
  readonly summary: ReadonlyArray<string>
}

const sections = (report: Report): ReadonlyArray<Section> => {
  const { trace } = report
  const from = (start: number, isMatch: (event: TraceEvent) => boolean): number => {
    const at = trace.findIndex((event, index) => index >= start && isMatch(event))
    return at === -1 ? trace.length : at
  }
  const firstRequest = from(0, ({ _tag }) => _tag === "Invoked")
  const cut = from(firstRequest, (event) => event._tag === "Fault" && event.phase === "begins")
  const healed = from(cut, (event) => event._tag === "Fault" && event.phase === "ends")
  const ending = from(healed, ({ _tag }) => _tag === "Phase")
  return [
    { title: "Elect a leader", events: trace.slice(0, firstRequest), summary: [] },
    {
      title: "Replicate",
      events: trace.slice(firstRequest, cut),
      summary: replicated(report, cut)
    },
    {
      title: "Partition the leader",
      events: trace.slice(cut, healed),
      summary: partitioned(report, trace.slice(cut, healed), statesAt(report, cut))
    },
    {
      title: "Heal",
      events: trace.slice(healed, ending),
      summary: replicated(report, ending)
    },
    {
      title: "Ask every node for one more write and one more read",
      events: trace.slice(ending + 1),
      hides: ({ operation }) => operation !== undefined,
      summary: lastRequests(report, trace.slice(ending))
    }
  ]
}

/** The state of every node just before the event at position `end` of the trace. */
const statesAt = ({ trace }: Report, end: number): ReadonlyMap<string, NodeState> => {
  const states = new Map<string, NodeState>()
  for (const event of trace.slice(0, end)) {
    if (event._tag === "State") states.set(event.node, event.state)
  }
  return states
}

const namesOf = ({ scenario }: Report): ReadonlyArray<string> =>
  Array.from({ length: scenario.nodes }, (_, node) => nodeId(node))

const replicated = (report: Report, end: number): ReadonlyArray<string> => {
  const states = statesAt(report, end)
  const names = namesOf(report)
  const all = names.map((name) => states.get(name)?.applied ?? 0)
  const logs = new Set(names.map((name) => JSON.stringify(states.get(name)?.terms)))
  const most = Math.max(...all)
  const isBehind = names.some((name, at) => all[at] !== most || states.get(name)?.last !== most)
  if (logs.size > 1 || isBehind) {
    const each = names.map((name, at) => `${name} ${all[at]}`)
    return [`=> not all logs are equal; entries applied: ${each.join(", ")}`]
  }
  const since = DemoLines.millis(appliedSince(report, end))
  return [`=> all nodes have the same log; by ${since}, all had applied its ${most} entries`]
}

/** When a node last applied an entry, in microseconds. Reads the trace up to position `end`. */
const appliedSince = ({ trace }: Report, end: number): number => {
  const applied = new Map<string, number>()
  let sinceMicros = 0
  for (const event of trace.slice(0, end)) {
    if (event._tag !== "State" || applied.get(event.node) === event.state.applied) continue
    applied.set(event.node, event.state.applied)
    sinceMicros = event.atMicros
  }
  return sinceMicros
}

/** Describes what each side of the partition could do. */
const partitioned = (
  { scenario }: Report,
  events: ReadonlyArray<TraceEvent>,
  before: ReadonlyMap<string, NodeState>
): ReadonlyArray<string> => {
  const [fault] = events
  if (fault?._tag !== "Fault") return ["=> nothing was cut off"]
  const [alone = ""] = fault.nodes
  const after = (event: TraceEvent): string =>
    `after ${DemoLines.millis(event.atMicros - fault.atMicros)}`
  const writes = new Set(
    scenario.operations.flatMap(({ id, request }) => request.kind === "write" ? [id] : [])
  )
  const done = events.flatMap((event) =>
    event._tag === "Answered" && event.outcome === "done" ? [event] : []
  )
  const here = done.filter(({ node }) => node === alone).length
  const leader = events.find((event) =>
    event._tag === "State" && event.node !== alone && event.state.role === "Leader"
  )
  const write = done.find(({ node, operation }) => node !== alone && writes.has(operation))
  const waiting = unanswered(events)
  return [
    ...(before.get(alone)?.role === "Leader"
      ? []
      : [`=> ${alone} did not lead when it was cut off`]),
    `=> ${alone}, cut off, answered ${here === 0 ? "no write and no read" : `${here} requests`}` +
    (waiting.length === 0 ? "" : `; still waiting: ${waiting.join(", ")}`),
    leader === undefined
      ? "=> the other nodes elected no leader"
      : `=> the other nodes had a leader ${after(leader)}, and ` +
        (write === undefined ? "acknowledged no write" : `acknowledged a write ${after(write)}`)
  ]
}

/** The requests in `events` whose replies are not in `events`. */
const unanswered = (events: ReadonlyArray<TraceEvent>): ReadonlyArray<string> => {
  const open = new Map<number, string>()
  for (const event of events) {
    if (event._tag === "Invoked") open.set(event.operation, event.text)
    if (event._tag === "Answered") open.delete(event.operation)
  }
  return [...open.values()]
}

const lastRequests = (
  { simulatedMicros }: Report,
  events: ReadonlyArray<TraceEvent>
): ReadonlyArray<string> => {
  const requests = events.filter(({ _tag }) => _tag === "Invoked")
  const answered = events.filter((event) => event._tag === "Answered" && event.outcome === "done")
  const elections = events.filter((event) =>
    event._tag === "State" && event.state.role === "Candidate"
  )
  const last = answered.at(-1)
  const quiet = simulatedMicros - (last?.atMicros ?? simulatedMicros)
  return [
    `=> ${answered.length} of ${requests.length} requests are done; then ` +
    `${DemoLines.millis(quiet)} of quiet, with ${elections.length || "no"} elections`
  ]
}

const checks = ({ events, violation }: Report): ReadonlyArray<string> => {
  if (violation !== undefined) {
    const { event, message, oracle } = violation
    return wrap(`Invariant violated at event ${SimText.count(event)}: ${oracle}: ${message}`, "")
  }
  return [
    ...wrap(
      `These invariants held after each of ${SimText.count(events)} events: ${ALWAYS.join(", ")}.`,
      ""
    ),
    ...wrap(
      `These invariants held at the end, for the whole history: ${AT_THE_END.join(", ")}.`,
      ""
    )
  ]
}

const states = (report: Report, digests: ReadonlyMap<string, string>): ReadonlyArray<string> => {
  const last = statesAt(report, report.trace.length)
  return namesOf(report).flatMap((name) => {
    const state = last.get(name)
    if (state === undefined) return [`${name}  never ran`]
    const { applied, commit, role, term, terms } = state
    const log = terms.map(([of, count]) => `${count} of term ${of}`).join(", ")
    return wrap(
      `${name}  ${role.toLowerCase().padEnd(8)}  term ${term}  log: ${log}  commit ${commit}  ` +
        `applied ${applied}  state ${digests.get(name) ?? "lost"}`,
      ""
    )
  })
}

const TIME_COLUMNS = 8
const INDENT = " ".repeat(TIME_COLUMNS + 2)

const lineText = ({ atMicros, nodes, text }: Line): ReadonlyArray<string> => {
  const [first, ...more] = wrap([text, ...nodes.slice(0, 1)].join(" ") + rest(nodes), INDENT)
  return [DemoLines.millis(atMicros).padStart(TIME_COLUMNS) + first!.slice(TIME_COLUMNS), ...more]
}

const rest = ([, ...others]: ReadonlyArray<string>): string =>
  others.map((node) => `, ${node}`).join("")

/** Breaks a text at spaces into lines that begin with `indent`. */
const wrap = (text: string, indent: string): ReadonlyArray<string> => {
  const lines: Array<string> = []
  for (const word of text.split(" ")) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > COLUMNS_LIMIT) {
      lines.push(indent + word)
    } else {
      lines[lines.length - 1] = `${last} ${word}`
    }
  }
  return lines
}
