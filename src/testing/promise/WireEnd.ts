/** One end of a connection between two processes of the application, as its kernel has it. */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import { Pipe } from "../../sim/clients/Pipe.ts"
import type { ClusterCore } from "../ClusterCore.ts"
import type { History } from "./History.ts"
import type { SimProcess } from "./SimProcess.ts"
import type { Wire, WireHandlers } from "./Wire.ts"

/** Number of bytes that the other end has not read, at which a writer waits. */
const WINDOW_BYTES = 1024 * 1024

/** The history shows the beginning of each write, without the headers of HTTP. */
const HEAD_BYTES = 8_192
const HEADERS = /(\r\n[\w-]+: .*)+\r\n\r\n/

export interface Dependencies {
  readonly core: ClusterCore
  readonly history: History
  readonly delayMicros: () => number
  /** Has each end until it is closed. */
  readonly ends: Set<WireEnd>
}

export class WireEnd implements Wire {
  readonly process: SimProcess
  readonly other: WireEnd
  /** Undefined until a server has accepted the connection. */
  handlers: WireHandlers | undefined
  readonly #deps: Dependencies
  readonly #pipe: Pipe
  #hasEnded = false
  #isPaused = false
  /** Of what this end has written: the bytes that are on their way, and those that lie unread. */
  #sentBytes = 0
  #unreadBytes = 0
  #taken: (() => void) | undefined

  /** Also makes the other end. */
  constructor(deps: Dependencies, process: SimProcess, peer: SimProcess, other?: WireEnd) {
    const { faults, world } = deps.core
    const isOpen = (): boolean => faults.areNear(process.host, peer.host)
    this.process = process
    this.#deps = deps
    this.#pipe = new Pipe(world.timeline, isOpen, () => undefined, Infinity)
    this.other = other ?? new WireEnd(deps, peer, process, this)
    deps.ends.add(this)
    process.finalizers.add(this.#processEnded)
  }

  /** `arrive` runs in the other kernel, also while its process is paused. */
  send(arrive: () => void): void {
    this.#pipe.send(this.#deps.delayMicros(), arrive)
  }

  tell(work: (handlers: WireHandlers) => void): void {
    this.process.post(() => this.handlers && work(this.handlers))
  }

  readonly write: Wire["write"] = (text, taken) => {
    const [{ ends, history }, { other, process }] = [this.#deps, this]
    if (!process.isAlive || text === "") return taken()
    history.send(Latin1.encode(text))
    const line = text.slice(0, HEAD_BYTES).replace(HEADERS, " ").replaceAll(/[^ -~]+/g, " ")
    history.add(
      `${process.name} to ${other.process.name}: ${line.trim()}`,
      process.name,
      other.process.name
    )
    this.#sentBytes += text.length
    this.send(() => {
      if (!ends.has(other)) return other.#reset()
      other.tell(({ received }) => {
        this.#sentBytes -= text.length
        this.#unreadBytes += text.length
        received(text)
        other.setPaused(other.#isPaused)
      })
    })
    if (this.#hasRoom()) taken()
    else this.#taken = taken
  }

  readonly setPaused = (isPaused: boolean): void => {
    const { other } = this
    this.#isPaused = isPaused
    if (!isPaused) other.#unreadBytes = 0
    if (other.#taken === undefined || !other.#hasRoom()) return
    other.process.post(other.#taken)
    other.#taken = undefined
  }

  readonly end = (): void => {
    if (!this.#hasEnded) this.send(() => this.other.tell(({ ended }) => ended()))
    this.#hasEnded = true
  }

  readonly close = (isReset: boolean): void => {
    if (!this.#deps.ends.delete(this)) return
    this.process.finalizers.delete(this.#processEnded)
    // A writer that waits would wait for ever.
    if (isReset || this.other.#taken !== undefined) this.#reset()
    else this.end()
  }

  #hasRoom(): boolean {
    return this.#sentBytes + this.#unreadBytes < WINDOW_BYTES
  }

  #reset(): void {
    this.send(() => this.other.tell(({ failed }) => failed("read", "ECONNRESET")))
  }

  readonly #processEnded = (): void => this.close(!this.process.isLeaving)
}
