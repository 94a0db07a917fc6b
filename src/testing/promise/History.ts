/**
 * What has happened in a run, in words: its faults, and the requests of its processes. It explains
 * a failure without a second run, which the state of a module could make differ.
 */
import type { EventDetails } from "../../sim/engine/Recorder.js"
import type { World } from "../../sim/engine/World.js"
import { eventLine, EVENTS_LIMIT } from "../FailureReport.js"

interface Line {
  readonly atMicros: number
  readonly text: string
  /** The hash of the run up to here. */
  readonly digest: string
}

/** Maximum number of faults in the description of a failure. */
const FAULTS_LIMIT = 40

/** Number of equal events that are shown before the first difference of two runs. */
const CONTEXT_EVENTS = 3

const section = (title: string, lines: ReadonlyArray<Line>): string =>
  [title, ...lines.map(eventLine)].join("\n")

export class History {
  readonly #world: World
  readonly #isComplete: boolean
  readonly #nameOf: (machine: number) => string
  readonly #faults: Array<Line> = []
  readonly #events: Array<Line> = []

  /** Only a complete history can be compared. Any other keeps the last events. */
  constructor(world: World, isComplete: boolean, nameOf: (machine: number) => string) {
    this.#world = world
    this.#isComplete = isComplete
    this.#nameOf = nameOf
    world.observer = (details) => this.#observe(details)
  }

  get lastMicros(): number {
    return this.#events.at(-1)?.atMicros ?? 0
  }

  get hasFaults(): boolean {
    return this.#faults.length > 0
  }

  add(text: string): void {
    const { nowMicros, recorder } = this.#world
    const count = this.#events.push({ atMicros: nowMicros, text, digest: recorder.hash })
    if (!this.#isComplete && count > 2 * EVENTS_LIMIT) this.#events.splice(0, EVENTS_LIMIT)
  }

  addFault(text: string): void {
    this.add(text)
    this.#faults.push(this.#events.at(-1)!)
  }

  describe(): ReadonlyArray<string> {
    const { length } = this.#faults
    const title = length > FAULTS_LIMIT
      ? `The last ${FAULTS_LIMIT} of ${length} faults:`
      : "Faults:"
    return [
      length === 0 ? "There was no fault." : section(title, this.#faults.slice(-FAULTS_LIMIT)),
      section("The last events:", this.#events.slice(-EVENTS_LIMIT))
    ]
  }

  /** Describes the first difference; undefined if there is none. Texts may show real figures. */
  difference(other: History): string | undefined {
    const [first, second] = [this.#events, other.#events]
    const at = first.findIndex(({ atMicros, digest }, at) =>
      atMicros !== second[at]?.atMicros || digest !== second[at].digest
    )
    if (at === -1) return undefined
    return [
      section("Both runs:", first.slice(Math.max(0, at - CONTEXT_EVENTS), at)),
      section("Then, in the first run:", first.slice(at, at + 1)),
      section("But in the second run:", second.slice(at, at + 1))
    ].join("\n")
  }

  #observe(event: EventDetails): void {
    switch (event._tag) {
      case "Fault": {
        // Partitions have a line of their own, which also names the machines without a node.
        if (event.nodes.length !== 1) return
        const text = event.text.replace("the leader", `the leader ${event.nodes[0]}`)
        return this.addFault(event.phase === "begins" ? text : `ended: ${text}`)
      }
      case "Invoked": {
        // The number under which the cluster knows a client would only confuse beside its name.
        const text = event.text.replace(/^write \d+ of client \d+: /, "")
        return this.add(`${this.#nameOf(event.client - 1)} asks ${event.node}: ${text}`)
      }
      case "Answered": {
        const verb = event.outcome === "refused" ? "refuses" : "answers"
        return this.add(`${event.node} ${verb} ${this.#nameOf(event.client - 1)}: ${event.text}`)
      }
      case "Log":
        if (event.text.endsWith("is now the leader")) this.add(`${event.node} ${event.text}`)
        return
      default:
        return
    }
  }
}
