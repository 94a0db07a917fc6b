/**
 * The faults of a run, each with the requests before and after it. The cause of a failure is mostly
 * there, and long before the last events.
 */
import { eventLine } from "../FailureReport.ts"
import type { Line } from "./History.ts"

/** Maximum number of faults. Half are the first of the run, and half the last. */
const FAULTS_LIMIT = 40

/** Number of requests and replies on each side of a fault. */
const NEAR_LINES = 4

/** To stay within this number of lines, each fault gets fewer, but at least one on each side. */
const LINES_LIMIT = 60

interface Fault {
  readonly line: Line
  readonly victims: ReadonlyArray<string>
  readonly before: ReadonlyArray<Line>
  readonly after: Array<Line>
}

export class FaultStory {
  count = 0
  readonly #faults: Array<Fault> = []
  /** The last requests and replies of each machine. */
  readonly #recent = new Map<string, ReadonlyArray<Line>>()

  addRequest(line: Line, machines: ReadonlyArray<string>): void {
    for (const name of new Set(machines)) {
      this.#recent.set(name, [...this.#recent.get(name) ?? [], line].slice(-NEAR_LINES))
    }
    for (const { after, victims } of this.#faults) {
      if (after.length < NEAR_LINES && victims.some((it) => machines.includes(it))) after.push(line)
    }
  }

  addFault(line: Line, victims: ReadonlyArray<string>): void {
    const before = inOrder(victims.flatMap((name) => this.#recent.get(name) ?? []))
    this.#faults.push({ line, victims, before, after: [] })
    if (++this.count > FAULTS_LIMIT) this.#faults.splice(FAULTS_LIMIT / 2, 1)
  }

  describe(near = NEAR_LINES): string {
    if (this.count === 0) return "There was no fault."
    const lines = inOrder(this.#faults.flatMap(
      ({ after, before, line }) => [...before.slice(-near), line, ...after.slice(0, near)]
    ))
    if (lines.length > LINES_LIMIT && near > 1) return this.describe(near - 1)
    const faults = new Set(this.#faults.map(({ line }) => line))
    const title = this.count > FAULTS_LIMIT
      ? `The first and the last ${FAULTS_LIMIT / 2} of ${this.count} faults:`
      : "Faults:"
    return [title, ...lines.map((it) => eventLine(it, { indent: faults.has(it) ? "" : "  " }))]
      .join("\n")
  }
}

const inOrder = (lines: ReadonlyArray<Line>): ReadonlyArray<Line> =>
  [...new Set(lines)].sort((one, other) => one.number - other.number)
