/**
 * The RESP push messages of a connection, in order. They are numbered, so that a pending reply can
 * say how many of them must be written before it.
 */
import type { Writer } from "../../wire/RespReply.js"
import type { WriteReply } from "../commands/Command.js"

export class PushQueue {
  /**
   * The queued messages. The array is emptied only when all are written. `#removed` counts the
   * messages that have left it.
   */
  #messages: Array<WriteReply> = []
  #removed = 0
  #written = 0

  get written(): number {
    return this.#written
  }

  /** Number of messages ever added, written or not. */
  get count(): number {
    return this.#removed + this.#messages.length
  }

  add(message: WriteReply): void {
    this.#messages.push(message)
  }

  /** Writes the messages that are not written yet, up to message number `upTo`. */
  write(upTo: number, out: Writer): void {
    if (upTo <= this.#written || this.#messages.length === 0) return
    const unwritten = this.#messages.slice(this.#written - this.#removed, upTo - this.#removed)
    for (const writeMessage of unwritten) {
      writeMessage(out)
      this.#written++
    }
    if (this.#written < this.count) return
    this.#removed = this.#written
    this.#messages = []
  }

  /** Discards all messages, because the connection is closed. */
  clear(): void {
    this.#messages = []
  }
}
