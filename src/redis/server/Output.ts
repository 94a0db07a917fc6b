/**
 * The output of one connection: replies in order, with push messages between them.
 *
 * A reply that may take long is written in steps (base/Steps.ts), as fast as the client
 * reads, and in time slices that leave time for other connections (TimeSlices.ts). Push messages
 * that arrive meanwhile are written after that reply.
 */
import * as Slab from "../../base/bytes/Slab.ts"
import type { Steps } from "../../base/Steps.ts"
import type { Socket } from "../../service/Socket.ts"
import * as RespReply from "../../wire/RespReply.ts"
import type { WriteReply } from "../commands/Command.ts"
import { PushQueue } from "./PushQueue.ts"
import type { Shared } from "./ServerContext.ts"
import { OUTPUT_LIMIT_BYTES, PUSHED_LIMIT_BYTES } from "./ServerContext.ts"

/** About what V8 takes for a push message in the queue, and for a write that waits in a socket. */
const PUSH_BYTES = 100
const PART_BYTES = 400

const UNREAD = `more than ${PUSHED_LIMIT_BYTES} bytes of messages wait in its output buffer`

export class Output {
  readonly #socket: Socket
  readonly #shared: Shared
  readonly #evict: (why: string) => void
  readonly #pushes = new PushQueue()
  /** The remaining steps of the reply that is being written; undefined between two replies. */
  #steps: Steps | undefined
  /** Push messages to be written after the current reply. */
  #afterReply: RespReply.Writer | undefined
  /** Number of push messages that had been written when `flush` last returned. */
  #writtenBefore = 0
  #holdsPushes = false
  /** What was written to the socket since it was last found empty. */
  #backlogParts = 0
  #backlogBytes = 0

  constructor(socket: Socket, shared: Shared, evict: (why: string) => void) {
    this.#socket = socket
    this.#shared = shared
    this.#evict = evict
  }

  /** Whether more may be written: the unsent output is below `OUTPUT_LIMIT_BYTES`. */
  get hasRoom(): boolean {
    return this.#shared.out.length + this.#socket.waitingBytes < OUTPUT_LIMIT_BYTES
  }

  get isWithinReply(): boolean {
    return this.#steps !== undefined
  }

  get memoryBytes(): number {
    const { waitingBytes } = this.#socket
    const parts = waitingBytes && Math.ceil(this.#backlogParts * waitingBytes / this.#backlogBytes)
    return waitingBytes + PART_BYTES * parts + PUSH_BYTES * this.#pushes.unwritten +
      (this.#afterReply?.length ?? 0)
  }

  /** Whether output waits that holds more than `memoryBytes` knows, such as a frozen view. */
  isBehind(hasReplies: boolean): boolean {
    return this.isWithinReply || (this.#holdsPushes && this.#pushes.unwritten > 0) ||
      (hasReplies && this.#socket.waitingBytes >= OUTPUT_LIMIT_BYTES)
  }

  /** Number of push messages ever queued, written or not. */
  get pushes(): number {
    return this.#pushes.count
  }

  push(message: WriteReply): void {
    this.#pushes.add(message)
  }

  /** Writes the push messages that are not written yet, up to message number `upTo`. */
  writePushes(upTo: number): void {
    if (this.#pushes.unwritten === 0) return
    const { out } = this.#shared
    const writer = this.#steps === undefined ? out : this.#afterReply ??= new RespReply.Writer()
    writer.protocol = out.protocol
    if (!this.#pushes.write(upTo, writer)) this.#evict(UNREAD)
  }

  /** Sets the remaining steps of the reply that was just started, if there are any. */
  begin(steps: Steps | void): void {
    if (steps !== undefined) this.#steps = steps
  }

  /** Continues the current reply as far as possible. Returns whether it is complete. */
  resume(): boolean {
    const { slices } = this.#shared
    while (this.#steps !== undefined && this.hasRoom) {
      if (this.#steps.next().done === true) this.#end()
      else if (slices.isOver(this.#shared.loop.monotonicMillis())) break
    }
    return this.#steps === undefined
  }

  send(): void {
    const { out } = this.#shared
    if (out.length === 0) return
    this.#write(out)
    // Reuse the buffer only if the operating system has taken all output. Otherwise the socket
    // still needs the buffer.
    out.clear(this.#socket.waitingBytes > 0)
  }

  /**
   * Called at the end of `Connection.turn`. Writes all push messages, whether or not replies
   * are pending, and sends the output. Evicts a client that reads push messages too slowly.
   * `holdsPushes`: the messages wait, because an entry is partly applied, and replies that must
   * precede them may be waiting for it.
   */
  flush(holdsPushes: boolean): void {
    this.#holdsPushes = holdsPushes
    if (!holdsPushes) this.writePushes(Infinity)
    this.send()
    const { written } = this.#pushes
    if (written === this.#writtenBefore) return
    this.#writtenBefore = written
    const unreadBytes = this.#socket.waitingBytes + (this.#afterReply?.length ?? 0)
    if (unreadBytes > PUSHED_LIMIT_BYTES) this.#evict(UNREAD)
  }

  /** Discards all output, because the connection is closed. */
  close(): void {
    this.#pushes.clear()
    // Ends the frozen view of the reply, without waiting for the garbage collector.
    this.#steps?.return?.()
    this.#steps = undefined
    this.#afterReply = undefined
  }

  #end(): void {
    this.#steps = undefined
    if (this.#afterReply === undefined) return
    this.send()
    this.#write(this.#afterReply)
    this.#afterReply = undefined
  }

  #write(writer: RespReply.Writer): void {
    const { totals } = this.#shared.server
    totals.outputBytes += writer.length
    totals.outputs++
    const parts = writer.written()
    const isEmpty = this.#socket.waitingBytes === 0
    this.#backlogParts = (isEmpty ? 0 : this.#backlogParts) + parts.length
    this.#backlogBytes = (isEmpty ? 0 : this.#backlogBytes) + writer.length
    // A short message that waits would keep the whole buffer that it shares with other clients.
    this.#socket.writeAll(isEmpty ? parts : parts.map(Slab.own))
  }
}
