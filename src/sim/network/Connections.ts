/**
 * The connections of a simulated network, one for each direction between two nodes. Messages on a
 * connection arrive in order if `isOrdered` is set. If the connection breaks, the messages in
 * transit are lost, and the sender is notified some time later.
 */
import type { Timeline } from "../engine/Timeline.ts"
import type { Message } from "./SimHandshake.ts"

/** The messages in transit on one connection. */
interface Stream {
  readonly waiting: Array<Message>
  /** Arrival time of the last message. */
  lastMicros: number
  /** Whether the connection is lost and the sender is not notified yet. */
  isDead: boolean
}

const open = (): Stream => ({ waiting: [], lastMicros: 0, isDead: false })

export interface Handlers {
  readonly deliver: (message: Message) => void
  readonly lose: (message: Message) => void
}

export class Connections {
  readonly #timeline: Timeline
  readonly #handlers: Handlers
  /** One stream per link. A link is one direction between two nodes. */
  readonly #streams: Array<Stream>
  /** By link: 1 while a call that `notifyLater` has scheduled is pending. */
  readonly #isNotifying: Uint8Array

  constructor(timeline: Timeline, links: number, handlers: Handlers) {
    this.#timeline = timeline
    this.#handlers = handlers
    this.#streams = Array.from({ length: links }, open)
    this.#isNotifying = new Uint8Array(links)
  }

  send(link: number, message: Message, atMicros: number, isOrdered: boolean): void {
    const stream = this.#streams[link]!
    if (stream.isDead) return this.#handlers.lose(message)
    const { waiting } = stream
    waiting.push(message)
    const arrival = isOrdered ? Math.max(atMicros, stream.lastMicros) : atMicros
    if (isOrdered) stream.lastMicros = arrival
    this.#timeline.at(arrival, message.to, "message", () => {
      // If messages are ordered, deliver the one that was sent first, whichever timer fires first.
      const [arrived] = waiting.splice(isOrdered ? 0 : waiting.indexOf(message), 1)
      if (arrived !== undefined) this.#handlers.deliver(arrived)
    })
  }

  /**
   * Breaks a connection. Drops the messages in transit, and all that are sent before the sender is
   * notified.
   */
  reset(link: number, sender: number, notifyAfterMicros: number, notify: () => void): void {
    const lost = this.#streams[link]!
    if (lost.isDead) return
    const dead = { ...open(), isDead: true }
    this.#streams[link] = dead
    for (const message of lost.waiting.splice(0)) this.#handlers.lose(message)
    this.#timeline.after(notifyAfterMicros, sender, "connection lost", () => {
      dead.isDead = false
      notify()
    })
  }

  /** Calls `notify` after `micros`. Further calls for the same link have no effect until then. */
  notifyLater(link: number, sender: number, micros: number, notify: () => void): void {
    if (this.#isNotifying[link] === 1) return
    this.#isNotifying[link] = 1
    this.#timeline.after(micros, sender, "connection lost", () => {
      this.#isNotifying[link] = 0
      notify()
    })
  }
}
