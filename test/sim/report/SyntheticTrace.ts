/**
 * Made-up traces of any length, with everything that a trace page has to show: elections, writes,
 * lost messages, isolated nodes, crashes and a violation.
 */
import * as DecisionLog from "../../../src/sim/engine/DecisionLog.ts"
import type { NodeState, TraceEvent } from "../../../src/sim/engine/Trace.ts"
import type { Report } from "../../../src/sim/report/Report.ts"
import * as Scenarios from "../Scenarios.ts"

const NODES = ["n1", "n2", "n3", "n4", "n5"]
export const ROUND_MICROS = 20_000
export const ROUNDS_A_TERM = 60

type Unnumbered = TraceEvent extends infer Event ? Event extends TraceEvent ? Omit<Event, "number">
  : never
  : never

/** Generates a trace that looks like that of a cluster. */
class Synthetic {
  readonly events: Array<Unnumbered> = []
  readonly states = new Map<string, NodeState>()
  message = 0
  random = 1

  /** A random number from 0 to `below - 1`. */
  draw(below: number): number {
    this.random = (Math.imul(this.random, 1_103_515_245) + 12_345) >>> 0
    return (this.random >>> 8) % below
  }

  change(atMicros: number, node: string, change: Partial<NodeState>): void {
    const before = this.states.get(node) ??
      {
        role: "Follower",
        term: 0,
        leader: undefined,
        last: 0,
        commit: 0,
        applied: 0,
        terms: [],
        base: 0,
        snapshot: 0
      }
    const state: NodeState = { ...before, ...change }
    this.states.set(node, state)
    this.events.push({ _tag: "State", atMicros, node, state })
  }

  /** Returns the time of arrival, or undefined if the message is lost. */
  send(atMicros: number, from: string, to: string, text: string, isCut: boolean) {
    const id = this.message++
    this.events.push({ _tag: "Sent", atMicros, from, to, id, text })
    if (isCut || this.draw(40) === 0) {
      this.events.push({ _tag: "Lost", atMicros, from, to, id, text })
      return undefined
    }
    const arrival = atMicros + 1_000 + this.draw(4_000)
    const sentMicros = atMicros
    this.events.push({ _tag: "Delivered", atMicros: arrival, from, to, id, sentMicros, text })
    return arrival
  }

  elect(atMicros: number, term: number, leader: string, cut: string | undefined): void {
    this.change(atMicros, leader, { role: "PreCandidate", leader: undefined })
    this.change(atMicros + 2_000, leader, { role: "Candidate", term })
    for (const node of NODES.filter((each) => each !== leader)) {
      const ask = `vote: for me in term ${term}?`
      const arrival = this.send(atMicros + 2_000, leader, node, ask, node === cut)
      if (arrival === undefined) continue
      this.change(arrival, node, { role: "Follower", term, leader })
      this.send(arrival + 100, node, leader, `voted: yes, in term ${term}`, false)
    }
    this.change(atMicros + 12_000, leader, { role: "Leader", leader })
  }

  write(atMicros: number, round: number, leader: string, cut: string | undefined): void {
    const at = { atMicros, node: leader, operation: round, client: round % 4 }
    this.events.push({ _tag: "Invoked", ...at, text: `SET key:${this.draw(9)} ${round}` })
    const { commit, last, term, terms } = this.states.get(leader)!
    const longer = grown(terms, term)
    const appended = { last: last + 1, terms: longer }
    this.change(atMicros, leader, appended)
    for (const node of NODES.filter((each) => each !== leader)) {
      const text = `append: entry ${last + 1}; term ${term}`
      const arrival = this.send(atMicros, leader, node, text, node === cut)
      if (arrival === undefined) continue
      this.events.push({ _tag: "Ran", atMicros: arrival, node, why: "the disk has synced" })
      this.change(arrival, node, { ...appended, leader, term, commit, applied: commit })
      this.send(arrival + 300, node, leader, `accepted: all up to ${last + 1}`, false)
    }
    const done = atMicros + 11_000
    this.change(done, leader, { commit: last + 1, applied: last + 1 })
    this.events.push({ _tag: "Answered", ...at, atMicros: done, ...answer(round) })
  }

  run(count: number): ReadonlyArray<TraceEvent> {
    this.events.push({ _tag: "Phase", atMicros: 0, text: "safety under faults" })
    for (const node of NODES) {
      const why = "it was started"
      this.events.push({ _tag: "Process", atMicros: 0, node, status: "Running", why })
      this.change(0, node, {})
    }
    for (let round = 0; this.events.length < count * 1.2 + 40; round++) this.round(round)
    return finished(this.events, count)
  }

  round(round: number): void {
    const term = Math.floor(round / ROUNDS_A_TERM) + 1
    const leader = NODES[term % NODES.length]!
    const cut = term % 2 === 0 ? NODES[(term - 1) % NODES.length]! : undefined
    const atMicros = 200_000 + round * ROUND_MICROS
    if (round % ROUNDS_A_TERM === 0) {
      if (cut !== undefined) this.isolate(atMicros, cut)
      const former = NODES[(term - 1) % NODES.length]!
      if (cut === undefined) this.change(atMicros, former, { role: "Follower" })
      this.elect(atMicros, term, leader, cut)
    } else this.write(atMicros, round, leader, cut)
  }

  isolate(atMicros: number, node: string): void {
    const end = atMicros + ROUNDS_A_TERM * ROUND_MICROS
    const fault = { _tag: "Fault" as const, nodes: [node], text: `Isolate ${node}` }
    this.events.push({ ...fault, atMicros, phase: "begins" })
    this.events.push({ ...fault, atMicros: end, phase: "ends" })
    const at = { _tag: "Process" as const, node: NODES[(this.message + 2) % NODES.length]! }
    const middle = atMicros + 15 * ROUND_MICROS
    this.events.push({ ...at, atMicros: middle, status: "Down", why: "the power went" })
    const text = "storage: the last record is torn, 1 entry is dropped"
    this.events.push({ _tag: "Log", atMicros: end - 400_000, node: at.node, text })
    this.events.push({ ...at, atMicros: end - 400_000, status: "Running", why: "restarted" })
  }
}

const grown = (terms: NodeState["terms"], term: number): NodeState["terms"] => {
  const [lastTerm, count] = terms.at(-1) ?? [0, 0]
  return lastTerm === term ? [...terms.slice(0, -1), [term, count + 1]] : [...terms, [term, 1]]
}

const answer = (round: number) =>
  round % 11 === 7
    ? { outcome: "refused" as const, text: "there is no leader" }
    : round % 17 === 9
    ? { outcome: "unknown" as const, text: "the leader changed" }
    : { outcome: "done" as const, text: "OK" }

export const violationText =
  "n3 committed entry 2 of term 2, and n1 had committed entry 2 of term 1"

const finished = (events: Array<Unnumbered>, count: number): ReadonlyArray<TraceEvent> => {
  const kept = events.sort((one, other) => one.atMicros - other.atMicros).slice(0, count - 1)
  const atMicros = kept.at(-1)?.atMicros ?? 0
  kept.push({ _tag: "Violation", atMicros, oracle: "committed-is-for-ever", text: violationText })
  return kept.map((event, at) => ({ ...event, number: at + 1 }) as TraceEvent)
}

const scenario = Scenarios.scenario({
  seed: 42,
  nodes: NODES.length,
  operations: [{
    id: 1,
    client: 0,
    atMicros: 10,
    node: 0,
    request: { kind: "write", bytes: Uint8Array.of(0x53, 0x45, 0x54, 0x00) },
    patienceMicros: undefined
  }]
})

export const reportOf = (trace: ReadonlyArray<TraceEvent>): Report => {
  const last = trace.at(-1)
  return {
    scenario,
    decisions: DecisionLog.make(),
    violation: last?._tag !== "Violation" ? undefined : {
      oracle: last.oracle,
      message: last.text,
      atMicros: last.atMicros,
      event: last.number
    },
    events: trace.length,
    simulatedMicros: last?.atMicros ?? 0,
    ackedWrites: trace.filter((event) => event._tag === "Answered").length,
    ackedReads: 0,
    marks: { "leader change": 3 },
    traceHash: "0123456789abcdef",
    checkpoints: [],
    trace
  }
}

/** The last of the `count` events is a violation. */
export const report = (count: number) => reportOf(new Synthetic().run(count))
