/**
 * The writes of a node that have no sequence number yet (Writes.ts), and the order in which they
 * get one. Most of them stand in line. Some pass the line, and patient ones step aside from its
 * head, so that a bulk load cannot hold up the others for long.
 */
import { ENTRY_BYTES } from "../../base/Admission.js"
import { Queue } from "../../base/Queue.js"
import type { Before, WriteOutcome } from "../Node.js"
import type { Sender } from "./Sender.js"

export interface Waiting {
  /** Undefined for a log entry without a command. */
  readonly command: Uint8Array | undefined
  readonly bytes: number
  readonly answer: (outcome: WriteOutcome) => void
  readonly before: Before | undefined
  /** When to give up the write, in ticks. */
  readonly deadlineAt: number
  readonly sender: Sender | undefined
  /** Why it passes the line, if it does. */
  readonly priority: "Urgent" | "Light" | "Late" | undefined
}

type Lane = "passing" | "aside" | "line"

export class WaitingWrites {
  readonly #lanes: Readonly<Record<Lane, Queue<Waiting>>> = {
    passing: new Queue(),
    aside: new Queue(),
    line: new Queue()
  }
  /** By how much the writes that stand aside are ahead of their half of the capacity. */
  #leadBytes = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  get hasPassing(): boolean {
    return !this.#lanes.passing.isEmpty
  }

  all(): ReadonlyArray<Waiting> {
    return Object.values(this.#lanes).flatMap((lane) => lane.all())
  }

  add(write: Waiting): void {
    this.#size++
    if (write.priority !== undefined) return this.#lanes.passing.add(write)
    if (write.sender !== undefined) write.sender.inLine++
    this.#lanes.line.add(write)
  }

  /** Removes the write whose turn it is. There must be one. */
  take(): Waiting {
    const { aside, line } = this.#lanes
    if (this.hasPassing) return this.#take("passing")
    if (aside.isEmpty) return this.#take("line")
    // A patient write must not pass the writes of its sender that have stepped aside.
    this.#stepAside()
    if (line.isEmpty) return this.#take("aside")
    const isAside = this.#leadBytes <= 0
    const write = this.#take(isAside ? "aside" : "line")
    this.#leadBytes += (isAside ? 1 : -1) * (write.bytes + ENTRY_BYTES)
    return write
  }

  /** Removes the first writes of a lane while they are due. Patient writes step aside instead. */
  remove(lane: Lane, isDue: (write: Waiting) => boolean, end: (write: Waiting) => void): void {
    while (true) {
      if (lane === "line") this.#stepAside()
      const { first } = this.#lanes[lane]
      if (first === undefined || !isDue(first)) return
      end(this.#take(lane))
    }
  }

  /** Looks at a whole lane in order, and hands each write to the function that is chosen for it. */
  sift(lane: Lane, choose: (write: Waiting) => ((write: Waiting) => void) | undefined): void {
    const queue = this.#lanes[lane]
    for (let left = queue.size; left > 0; left--) {
      const end = choose(queue.first!)
      if (end === undefined) queue.add(queue.take()!)
      else end(this.#take(lane))
    }
  }

  #stepAside(): void {
    const { aside, line } = this.#lanes
    while (line.first?.sender?.isPatient === true) aside.add(line.take()!)
  }

  #take(lane: Lane): Waiting {
    const write = this.#lanes[lane].take()!
    this.#size--
    if (lane !== "passing" && write.sender !== undefined) write.sender.inLine--
    return write
  }
}
