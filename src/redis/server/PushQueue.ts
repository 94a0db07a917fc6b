/**
 * The RESP push messages of a connection, in order. They are numbered, so that a pending reply can
 * say how many of them must be written before it.
 */
import type { Writer } from "../../wire/RespReply.ts"
import type { WriteReply } from "../commands/Command.ts"
import { PUSHED_LIMIT_BYTES } from "./ServerContext.ts"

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

  get unwritten(): number {
    return this.count - this.#written
  }

  add(message: WriteReply): void {
    this.#messages.push(message)
  }

  /**
   * Writes the messages that are not written yet, up to message number `upTo`. Returns false if it
   * has stopped at the limit, which one message exceeds if it matches enough patterns.
   */
  write(upTo: number, out: Writer): boolean {
    if (upTo <= this.#written || this.#messages.length === 0) return true
    const unwritten = this.#messages.slice(this.#written - this.#removed, upTo - this.#removed)
    for (const writeMessage of unwritten) {
      if (out.length > PUSHED_LIMIT_BYTES) return false
      writeMessage(out)
      this.#written++
    }
    if (this.#written < this.count) return true
    this.#removed = this.#written
    this.#messages = []
    return true
  }

  /** Discards all messages, because the connection is closed. */
  clear(): void {
    this.#messages = []
  }
}
