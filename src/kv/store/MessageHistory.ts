/**
 * The latest messages of PUBLISH, so that a subscription can go on through another node. They are
 * not part of the replicated state: a node has those of the entries that it has applied itself.
 */
import * as MemoryShares from "../../base/MemoryShares.ts"
import type { Message } from "./Events.ts"

/** About what a message takes in V8 besides its channel and its payload. */
export const OVERHEAD_BYTES = 400

/** A place among a channel's messages: after the first `count` of the log entry `index`. */
export interface Position {
  readonly index: number
  readonly count: number
}

const sizeOf = ({ channel, payload }: Message): number =>
  OVERHEAD_BYTES + channel.length + payload.length

export const isOn = ({ channel, reach }: Message, wanted: Uint8Array): boolean =>
  reach === "channel" && channel.length === wanted.length &&
  channel.every((byte, at) => byte === wanted[at])

export class MessageHistory {
  /** Limit for the messages of all channels together. */
  limitBytes = MemoryShares.ample.messagesBytes
  /** The oldest is at `#first`. The places before it are empty. */
  #messages: Array<Message | undefined> = []
  #first = 0
  #bytes = 0
  /** Messages of this entry and of earlier ones may be missing. */
  #forgottenIndex = 0

  add(message: Message): void {
    if (message.reach !== "channel") return
    // Views would keep the whole batch of entries.
    const [channel, payload] = [message.channel.slice(), message.payload.slice()]
    this.#messages.push({ reach: "channel", channel, payload, index: message.index })
    this.#bytes += sizeOf(message)
    while (this.#bytes > this.limitBytes) {
      const oldest = this.#messages[this.#first]!
      this.#messages[this.#first++] = undefined
      this.#bytes -= sizeOf(oldest)
      this.#forgottenIndex = oldest.index
    }
    if (this.#first > this.#messages.length / 2) {
      this.#messages = this.#messages.slice(this.#first)
      this.#first = 0
    }
  }

  /** A snapshot has taken the place of the entries up to `index`. */
  skipTo(index: number): void {
    this.#messages = []
    this.#first = this.#bytes = 0
    this.#forgottenIndex = index
  }

  /** Undefined if some may be missing. */
  after(channel: Uint8Array, { count, index }: Position): ReadonlyArray<Message> | undefined {
    if (index <= this.#forgottenIndex) return undefined
    const from = this.#messages.findLastIndex((each) => (each?.index ?? 0) < index) + 1
    const since = this.#messages.slice(from) as Array<Message>
    return since.filter((message) => isOn(message, channel)).slice(count)
  }
}
