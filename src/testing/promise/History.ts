/**
 * What has happened in a run, in words: its faults, and the requests of its processes. It explains
 * a failure without a second run, which the state of a module could make differ.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { EventDetails } from "../../sim/engine/Recorder.ts"
import type { World } from "../../sim/engine/World.ts"
import { eventLine, EVENTS_LIMIT } from "../FailureReport.ts"
import * as Difference from "./Difference.ts"
import { FaultStory } from "./FaultStory.ts"
import { TEST } from "./SimProcess.ts"

export interface Line {
  readonly number: number
  readonly atMicros: number
  readonly text: string
  /** The hash of the run up to here. */
  readonly digest: string
  /** The bytes that processes have sent since the previous line, if the run is compared. */
  readonly sent: string
}

/** The victim of a fault that can concern the requests of any machine. */
export const CLUSTER = "the cluster"

/** With this environment variable, a failure shows all events. */
const VARIABLE = "RAFTCACHE_HISTORY"

/** What a whole history keeps at most: events, characters of each, and bytes that were sent. */
const WHOLE_EVENTS = 200_000
const TEXT_CHARACTERS = 1_000
const SENT_BYTES = 32 * 1024 * 1024

/** Maximum number of requests and replies that are remembered, to recognize a repetition. */
const KNOWN_LIMIT = 1_000

export class History {
  testRequestMicros = 0
  readonly #world: World
  readonly #isCompared: boolean
  readonly #isShownWhole = process.env[VARIABLE] === "1"
  readonly #nameOf: (machine: number) => string
  readonly #faults = new FaultStory()
  readonly #whole: Array<Line> = []
  readonly #last: Array<Line> = []
  readonly #known = new Set<string>()
  readonly #progressMicros = new Map<string, number>()
  /** The machines whose next reply is the number of a new client, which explains nothing. */
  readonly #opening = new Set<string>()
  #count = 0
  #sent = ""
  #sentBytes = 0

  constructor(world: World, isCompared: boolean, nameOf: (machine: number) => string) {
    this.#world = world
    this.#isCompared = isCompared
    this.#nameOf = nameOf
    world.observer = (details) => this.#observe(details)
  }

  get lastMicros(): number {
    return this.#last.at(-1)?.atMicros ?? 0
  }

  get hasFaults(): boolean {
    return this.#faults.count > 0
  }

  /** When one of these machines, by default any, last had a request or reply that was new. */
  progressMicros(machines = [...this.#progressMicros.keys()]): number {
    return Math.max(0, ...machines.map((name) => this.#progressMicros.get(name) ?? 0))
  }

  /** A process sends these bytes, which makes them part of the run's hash. */
  send(bytes: Uint8Array): void {
    this.#world.recorder.mixBytes(bytes)
    if (!this.#isCompared || (this.#sentBytes += bytes.length) > SENT_BYTES) return
    this.#sent += Latin1.decode(bytes, 0, bytes.length)
  }

  /** A request or a reply names the `machines` whose programs send or receive it. */
  add(text: string, ...machines: ReadonlyArray<string>): void {
    const line = this.#append(text)
    if (machines.length === 0) return
    const isNew = !this.#known.has(line.text)
    if (this.#known.add(line.text).size > KNOWN_LIMIT) this.#known.clear()
    if (isNew) { for (const name of machines) this.#progressMicros.set(name, line.atMicros) }
    const isOfTest = machines.includes(TEST)
    if (isOfTest) this.testRequestMicros = line.atMicros
    // The polls of the test would displace the requests that explain something.
    this.#faults.addRequest(line, isOfTest && !isNew ? machines : [...machines, CLUSTER])
  }

  /** The requests of the `victims` are shown around the fault. */
  addFault(text: string, ...victims: ReadonlyArray<string>): void {
    this.#faults.addFault(this.#append(text), victims)
  }

  describe(): ReadonlyArray<string> {
    const title = this.#count > WHOLE_EVENTS ? `The first ${WHOLE_EVENTS} events:` : "All events:"
    return [
      this.#faults.describe(),
      this.#isShownWhole
        ? [title, ...this.#whole.map((it) => eventLine(it, { columns: Infinity }))].join("\n")
        : `To see all events, in longer lines, also set ${VARIABLE}=1.`,
      ["The last events:", ...this.#last.map((it) => eventLine(it))].join("\n")
    ]
  }

  /** The last line has the hash of the whole run, also of a run that is too long to keep. */
  difference(other: History): string | undefined {
    return Difference.of(this.#whole, other.#whole) ?? Difference.of(this.#last, other.#last)
  }

  #append(text: string): Line {
    const line: Line = {
      number: this.#count++,
      atMicros: this.#world.nowMicros,
      text: text.slice(0, TEXT_CHARACTERS),
      digest: this.#world.recorder.hash,
      sent: this.#sent
    }
    this.#sent = ""
    if (this.#last.push(line) > EVENTS_LIMIT) this.#last.shift()
    const isKept = this.#isCompared || this.#isShownWhole
    if (isKept && line.number < WHOLE_EVENTS) this.#whole.push(line)
    return line
  }

  #observe(event: EventDetails): void {
    switch (event._tag) {
      case "Fault": {
        // Partitions have a line of their own, which also names the machines without a node.
        if (event.nodes.length !== 1) return
        const text = event.text.replace("the leader", `the leader ${event.nodes[0]}`)
        return event.phase === "begins"
          ? this.addFault(text, CLUSTER)
          : this.addFault(`ended: ${text}`)
      }
      case "Invoked": {
        // The number under which the cluster knows a client would only confuse beside its name.
        const text = event.text.replace(/^write \d+ of client \d+: /, "")
        const name = this.#nameOf(event.client - 1)
        const isOpening = text === "open client"
        if (isOpening) this.#opening.add(name)
        return this.add(`${name} asks ${event.node}: ${text}`, ...isOpening ? [] : [name])
      }
      case "Answered": {
        const verb = event.outcome === "refused" ? "refuses" : "answers"
        const name = this.#nameOf(event.client - 1)
        const isRoutine = this.#opening.delete(name) || event.text === "granted"
        return this.add(`${event.node} ${verb} ${name}: ${event.text}`, ...isRoutine ? [] : [name])
      }
      case "Log":
        if (event.text.endsWith("is now the leader")) this.add(`${event.node} ${event.text}`)
        return
      default:
        return
    }
  }
}
