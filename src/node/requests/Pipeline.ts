/**
 * The unanswered requests of one client, in order. Requests are passed to the node before earlier
 * ones are answered, and yet each read shows all earlier writes of the client and none of the later
 * ones:
 *
 * - A read is executed when the node has confirmed that its state is current enough (`Node.read`)
 *   and all earlier requests of the client have been answered. By then the node has applied each
 *   earlier write that was acknowledged.
 * - If the node is about to apply a write of the client while earlier reads still wait, it executes
 *   these reads first. This is safe: the write entered the log after the reads arrived. So the node
 *   has applied all writes that were acknowledged before the reads arrived.
 *
 * A read needs the confirmation even if it follows a write that this node has just applied. This
 * node may lag: the leader may have committed later writes of other clients, and the read must show
 * those writes, too.
 */
import type { Before } from "../Node.ts"

/**
 * Answered requests stay at the start of `#all` until there are this many, and are then removed
 * together.
 */
const ANSWERED_LIMIT = 1024

export class Pipeline<A extends { readonly isRead: boolean }> {
  #all: Array<A> = []
  /** Number of answered requests at the start of `#all`. */
  #answered = 0
  /** Number of requests that have been removed from the start of `#all`. */
  #removed = 0
  /** Number of unanswered reads. */
  #reads = 0
  /**
   * All reads before this position were passed to `execute`. Positions count from the first request
   * that was ever added.
   */
  #readUpTo = 0

  get length(): number {
    return this.#all.length - this.#answered
  }

  get reads(): number {
    return this.#reads
  }

  get first(): A | undefined {
    return this.#all[this.#answered]
  }

  /** The unanswered request at this distance from the first. */
  at(offset: number): A | undefined {
    return offset < 0 ? undefined : this.#all[this.#answered + offset]
  }

  add(request: A): void {
    this.#all.push(request)
    if (request.isRead) this.#reads++
  }

  /** Marks the first unanswered request as answered. */
  shift(): void {
    const { first } = this
    if (first === undefined) throw new Error("a pipeline has more answers than requests")
    if (first.isRead) this.#reads--
    this.#answered++
    if (this.length > 0 && this.#answered < ANSWERED_LIMIT) return
    this.#removed += this.#answered
    if (this.length === 0) this.#all = []
    else this.#all.splice(0, this.#answered)
    this.#answered = 0
  }

  all(): ReadonlyArray<A> {
    return this.#all.slice(this.#answered)
  }

  clear(): void {
    this.#removed += this.#all.length
    this.#all = []
    this.#answered = 0
    this.#reads = 0
  }

  /**
   * Returns the `Before` callback (Node.ts) for the write that is added next; undefined if no read
   * is waiting. The callback calls `execute` for each earlier read that has not been executed yet.
   * `isNow` is true if the write is applied next. It is false if the write has already taken
   * effect, because the node has loaded a snapshot: then it is too late to execute the reads.
   */
  before(execute: (read: A, isNow: boolean) => void): Before | undefined {
    if (this.#reads === 0) return undefined
    const end = this.#removed + this.#all.length
    return (isNow) => {
      const from = Math.max(this.#removed + this.#answered, this.#readUpTo)
      for (let at = from; at < end; at++) {
        const request = this.#all[at - this.#removed]
        if (request?.isRead === true) execute(request, isNow)
      }
      this.#readUpTo = Math.max(this.#readUpTo, end)
    }
  }
}
