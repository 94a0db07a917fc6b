/**
 * A connection of a simulated client that sends requests without waiting for earlier answers. It
 * uses node/requests/Pipeline.ts as the Redis server does. The client gets the answers in the order
 * of its requests, even if the node responds in another order. Each request must take effect after
 * the previous ones.
 */
import type { Node, ReadMode, ReadOutcome, WriteOutcome } from "../../node/Node.ts"
import { Pipeline } from "../../node/requests/Pipeline.ts"
import type { Request } from "../Application.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"
import type { Host } from "./Host.ts"
import type { Replica } from "./ReplicaWatch.ts"

/** The answer to a read, and the index of the last log entry that was applied when it was read. */
export interface ReadResult {
  readonly answer: Uint8Array
  readonly index: number
  /** The node's time, by which it has hidden expired keys; undefined if it went by the log's. */
  readonly nowMillis?: number | undefined
}

export type Outcome =
  | ReadResult
  | Exclude<ReadOutcome | WriteOutcome, { readonly _tag: "Readable" }>

interface PipelinedRequest {
  readonly isRead: boolean
  readonly isStale: boolean
  readonly request: Request
  readonly answer: (outcome: Outcome) => void
  response: ReadOutcome | WriteOutcome | undefined
  /** The result of a read that was executed before all earlier requests had been answered. */
  result: ReadResult | undefined
}

/**
 * Interval between two checks whether the node has finished applying a log entry. While an entry is
 * applied only in part, the client gets no answers.
 */
const RETRY_MICROS = 1_000

const BEHIND: ReadOutcome = { _tag: "Refused", reason: "Behind" }

interface Server {
  readonly id: string
  readonly node: Node["Service"]
  readonly replica: Replica
}

/** Connects to a node. Returns undefined if the node is not running. */
export const connect = (
  world: World,
  { id, node, replica, status }: Host
): ClientPipeline | undefined =>
  status !== "Running" || node === undefined || replica === undefined
    ? undefined
    : new ClientPipeline(world, { id, node, replica })

export class ClientPipeline {
  readonly #world: World
  readonly #server: Server
  readonly #pipeline = new Pipeline<PipelinedRequest>()
  /** The index of the last log entry whose effect the client has seen. */
  #seenIndex = 0

  constructor(world: World, server: Server) {
    this.#world = world
    this.#server = server
  }

  /**
   * Sends a request. Calls `onResponse` for every response of the node, even for a duplicate, which
   * is a bug. `onResponse` must call `accept`, or the response is ignored. `answer` gets the
   * outcome, in the order of the requests.
   */
  send(
    request: Request,
    mode: ReadMode | undefined,
    onResponse: (accept: () => void) => void,
    answer: (outcome: Outcome) => void
  ): void {
    const isRead = request.kind === "read"
    const waiting: PipelinedRequest = {
      isRead,
      isStale: mode === "stale",
      request,
      answer,
      response: undefined,
      result: undefined
    }
    const settle = (outcome: ReadOutcome | WriteOutcome): void =>
      onResponse(() => {
        waiting.response ??= outcome
        this.#answer()
      })
    const { node } = this.#server
    if (isRead) node.read(settle, mode)
    else {
      const before = this.#pipeline.before((read, isNow) => this.#readEarly(read, isNow))
      node.write(request.bytes, settle, before)
    }
    this.#pipeline.add(waiting)
  }

  /**
   * Ends the connection, because the process of the node has ended: refuses the pending reads, and
   * answers the pending writes with an unknown outcome.
   */
  disconnect(): void {
    const lost = this.#pipeline.all()
    this.#pipeline.clear()
    for (const { answer, isRead } of lost) {
      answer(isRead ? { _tag: "Refused", reason: "Stopping" } : { _tag: "UnknownOutcome" })
    }
  }

  #readEarly(read: PipelinedRequest, isNow: boolean): void {
    if (read.response?._tag === "Refused") return
    if (!isNow) {
      read.response = BEHIND
      return
    }
    this.#world.marks.hit("pipelined read executed before its turn")
    read.result = this.#read(read)
  }

  #read({ request }: PipelinedRequest, nowMillis?: number): ReadResult {
    const { machine, appliedIndex } = this.#server.replica
    return { answer: machine.read(request.bytes, nowMillis), index: appliedIndex, nowMillis }
  }

  /** Repeats a granted read as a timed one if it meets an overdue key. Returns whether it does. */
  #awaitsTime(read: PipelinedRequest): boolean {
    const { isStale, request, response, result } = read
    const { node, replica: { machine } } = this.#server
    if (isStale || result !== undefined || response?._tag !== "Readable") return false
    if (machine.meetsOverdue?.(request.bytes, response.nowMillis) !== true) return false
    read.response = undefined
    node.read((outcome) => {
      read.response ??= outcome
      this.#answer()
    }, "timed")
    return true
  }

  #answer(): void {
    const { first } = this.#pipeline
    if (first === undefined || (first.result === undefined && first.response === undefined)) return
    if (this.#server.replica.isChanging) {
      this.#world.timeline.after(RETRY_MICROS, NO_NODE, "client's turn", () => this.#answer())
      return
    }
    if (this.#awaitsTime(first)) return
    const { response, result } = first
    const outcome = result ??
      (response!._tag === "Readable" ? this.#read(first, response!.nowMillis) : response!)
    if ("index" in outcome) this.#checkOrder(outcome.index, first.isRead)
    this.#pipeline.shift()
    first.answer(outcome)
    this.#answer()
  }

  /**
   * Checks that the answer reflects every log entry whose effect the client has seen. The entry of
   * a write must come after these entries.
   */
  #checkOrder(index: number, isRead: boolean): void {
    if (index < this.#seenIndex || (!isRead && index === this.#seenIndex)) {
      this.#world.violate(
        "pipeline-order",
        `${this.#server.id} answered a ${isRead ? "read" : "write"} as of entry ${index}, ` +
          `although an earlier request of the connection had seen entry ${this.#seenIndex}`
      )
    }
    this.#seenIndex = index
  }
}
