/**
 * A client's requests that change nothing. Each is made again on every new connection, until it is
 * answered or its deadline has passed.
 */
import type { Failure } from "../../access/Access.js"
import { SequenceMap } from "../../base/SequenceMap.js"
import type { ClientLimits } from "../Limits.js"
import type { Asked, Told } from "../Protocol.js"
import type { Failover } from "./Failover.js"

/** Maximum number of reads that wait for an answer. Further ones are refused. */
export const PENDING_READS = 65_536

/** Maximum number of reads that a node has not answered. Further ones wait in the client. */
const WINDOW = 1_024

export interface Read {
  /** `seen` is `Failover.seen` at the time of sending. */
  readonly asked: (seen: number) => Asked
  readonly answer: (told: Told) => void
  readonly deadlineAtMillis: number
}

export class Reads {
  readonly #failover: Pick<Failover, "connection" | "seen">
  /** By numbers in the order of the calls, which is also that of the deadlines. */
  readonly #pending = new SequenceMap<Read & { readonly number: number }>()
  #lastNumber = 0
  /** The last number that the current connection has been given. */
  #lastSent = 0
  #inFlight = 0
  readonly #window: number
  readonly #pendingLimit: number

  constructor(failover: Pick<Failover, "connection" | "seen">, limits?: ClientLimits) {
    this.#window = limits?.windowReads ?? WINDOW
    this.#pendingLimit = limits?.pendingReads ?? PENDING_READS
    this.#failover = failover
  }

  get size(): number {
    return this.#pending.size
  }

  get hasRoom(): boolean {
    return this.size < this.#pendingLimit
  }

  add({ answer, asked, deadlineAtMillis }: Read): void {
    const number = ++this.#lastNumber
    this.#pending.add(number, { number, asked, answer, deadlineAtMillis })
    this.send()
  }

  send(): void {
    const { connection, seen } = this.#failover
    if (connection === undefined) return
    while (this.#lastSent < this.#lastNumber && this.#inFlight < this.#window) {
      const number = ++this.#lastSent
      const read = this.#pending.get(number)
      if (read === undefined) continue
      this.#inFlight++
      connection.ask(read.asked(seen), (told) => {
        this.#inFlight--
        if (told._tag !== "Refused") this.#pending.take(number)?.answer(told)
        this.send()
      })
    }
  }

  lost(): void {
    this.#inFlight = 0
    this.#lastSent = (this.#pending.values().next().value?.number ?? this.#lastNumber + 1) - 1
  }

  /** Fails the reads whose deadline has passed. Returns the next deadline. */
  expire(nowMillis: number, failure: Failure): number {
    for (const { answer, deadlineAtMillis, number } of this.#pending.values()) {
      if (deadlineAtMillis > nowMillis) return deadlineAtMillis
      this.#pending.take(number)
      answer(failure)
    }
    return Infinity
  }
}
