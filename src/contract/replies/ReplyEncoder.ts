/**
 * Encodes the replies of commands (EncodedReply.ts). A long value is copied only once, by `take`.
 *
 * The replies of a transaction may be far larger than its requests. So long values that would make
 * the encoded reply longer than a limit are deferred (DeferredReply.ts). A list that would hold
 * more memory than `limitBytes` is dropped as a whole, which its commands do not notice.
 */
import { ByteBuilder } from "../../base/bytes/ByteBuilder.ts"
import type { Integer } from "../../base/bytes/Integer.ts"
import type { Slab } from "../../base/bytes/Slab.ts"
import * as Steps from "../../base/Steps.ts"
import type { DeferredRead, DeferredReply } from "./DeferredReply.ts"
import { endAll, VIEW_BYTES } from "./DeferredReply.ts"
import * as EncodedReply from "./EncodedReply.ts"
import { DROPPED } from "./ErrorTexts.ts"
import type { Reply } from "./Reply.ts"
import { ReplyDecoder } from "./ReplyDecoder.ts"

const dropped = EncodedReply.error(DROPPED)

/**
 * Values up to this fraction of `gatheredBytes` are copied and never deferred: as an object, each
 * would take some hundred bytes of the heap.
 */
const COPIED = 1 / 16

export class ReplyEncoder implements Reply {
  limitBytes = Infinity
  /** The latest argument of `error`, also if the reply was dropped. */
  lastError: string | undefined
  /** The encoded reply, if it is neither a list nor a bulk string. */
  #encoded: Uint8Array = EncodedReply.nil
  /** The encoded reply, if it is a list or a bulk string. */
  readonly #pieces = new ByteBuilder()
  #isList = false
  /**
   * The deferred replies. Undefined if replies cannot be deferred, because `transaction` was not
   * called.
   */
  #deferred: Array<DeferredReply> | undefined
  #gatheredBytes = 0
  /** The memory of the deferred replies. A value that is replied many times counts once. */
  #deferredBytes = 0
  #buffers: Set<ArrayBufferLike> | undefined
  #isDropped = false

  /**
   * Returns what was replied since the last call of `take` or `forget`. A caller that does not keep
   * the result for long can pass a `slab` for its memory.
   */
  take(slab?: Slab): Uint8Array {
    const encoded = this.#pieces.lengthBytes > 0 ? this.#pieces.join(slab) : this.#encoded
    this.forget()
    return encoded
  }

  /** The length of what `take` would return. */
  get lengthBytes(): number {
    return this.#pieces.lengthBytes > 0 ? this.#pieces.lengthBytes : this.#encoded.length
  }

  /** The memory of the reply so far, with its deferred parts. */
  get heldBytes(): number {
    return this.#pieces.lengthBytes + this.#deferredBytes
  }

  /** Whether `take` would return the error `DROPPED`. */
  get isDropped(): boolean {
    return this.#isDropped
  }

  /** Discards what was replied since the last call of `take` or `forget`. */
  forget(): void {
    this.#encoded = EncodedReply.nil
    this.#pieces.clear()
    this.#isList = this.#isDropped = false
    this.#deferred = this.#buffers = undefined
    this.#deferredBytes = 0
  }

  /**
   * Begins the reply of a transaction of `count` commands. Long values that would make the encoded
   * reply longer than `gatheredBytes` are added to `deferred` instead.
   */
  transaction(count: number, gatheredBytes: number, deferred: Array<DeferredReply>): void {
    this.array(count)
    this.#gatheredBytes = gatheredBytes
    this.#deferred = deferred
  }

  /**
   * Adds the reply of a read. After a call of `transaction` the read is deferred, otherwise it is
   * executed at once.
   */
  deferRead(read: DeferredRead): void {
    if (!this.#hasRoom(VIEW_BYTES)) return read.end()
    if (this.#deferred !== undefined) return this.#defer(read, VIEW_BYTES)
    Steps.finish(read.reply(this))
    read.end()
  }

  /** Adds a reply that is already encoded. It must not be a list. */
  encoded(reply: Uint8Array): void {
    this.#add(reply)
  }

  simple(value: string): void {
    this.#add(value === "OK" ? EncodedReply.ok : EncodedReply.simple(value))
  }

  error(message: string): void {
    this.lastError = message
    this.#add(EncodedReply.error(message))
  }

  integer(value: Integer): void {
    this.#add(EncodedReply.integer(value))
  }

  bulk(value: Uint8Array): void {
    if (this.#isDeferred(value)) return this.#deferValue(value)
    if (!this.#hasRoom(value.length)) return
    if (this.#isList) this.#pieces.number(1 + value.length)
    this.#pieces.byte(EncodedReply.BULK)
    this.#pieces.bytes(value)
  }

  text(value: string): void {
    if (!this.#hasRoom(value.length)) return
    if (this.#isList) this.#pieces.number(1 + value.length)
    this.#pieces.byte(EncodedReply.BULK)
    this.#pieces.text(value)
  }

  double(value: string): void {
    this.#add(EncodedReply.double(value))
  }

  boolean(value: boolean): void {
    this.#add(EncodedReply.boolean(value))
  }

  bigNumber(digits: string): void {
    this.#add(EncodedReply.bigNumber(digits))
  }

  verbatim(value: string, format: string): void {
    this.#add(EncodedReply.verbatim(value, format))
  }

  nil(): void {
    this.#add(EncodedReply.nil)
  }

  nilArray(): void {
    this.#add(EncodedReply.nilArray)
  }

  array(count: number): void {
    this.#begin(EncodedReply.ARRAY, count)
  }

  set(count: number): void {
    this.#begin(EncodedReply.SET, count)
  }

  map(count: number): void {
    this.#begin(EncodedReply.MAP, 2 * count)
  }

  pairs(count: number): void {
    this.#begin(EncodedReply.PAIRS, 2 * count)
  }

  pair(): void {}

  keyed(count: number): void {
    this.#begin(EncodedReply.KEYED, 2 * count)
  }

  keyedPair(): void {}

  #begin(kind: number, count: number): void {
    if (!this.#hasRoom(0)) return
    if (this.#isList) this.#pieces.byte(EncodedReply.LIST_INSIDE)
    this.#isList = true
    this.#pieces.byte(kind)
    this.#pieces.number(count)
  }

  #add(encoded: Uint8Array): void {
    if (!this.#isList) {
      this.#encoded = encoded
      return
    }
    if (!this.#hasRoom(encoded.length)) return
    this.#pieces.number(encoded.length)
    this.#pieces.bytes(encoded)
  }

  /** Drops the reply if it is a list that has no room for another `bytes`. */
  #hasRoom(bytes: number): boolean {
    if (this.#isDropped) return false
    if (!this.#isList || this.heldBytes + bytes <= this.limitBytes) return true
    if (this.#deferred !== undefined) endAll(this.#deferred.splice(0))
    this.forget()
    this.#isList = this.#isDropped = true
    this.#encoded = dropped
    return false
  }

  #isDeferred({ length }: Uint8Array): boolean {
    return this.#deferred !== undefined && length > COPIED * this.#gatheredBytes &&
      this.#pieces.lengthBytes + length > this.#gatheredBytes
  }

  #deferValue(value: Uint8Array): void {
    const buffers = this.#buffers ??= new Set()
    const { buffer, length } = value
    // A short buffer may be a copy that only this part of it keeps alive.
    const heldBytes = buffer.byteLength <= this.#gatheredBytes ? buffer.byteLength : length
    const bytes = buffers.has(buffer) ? 0 : heldBytes
    buffers.add(buffer)
    if (this.#hasRoom(bytes)) this.#defer(value, bytes)
  }

  #defer(reply: DeferredReply, bytes: number): void {
    this.#pieces.byte(EncodedReply.LIST_INSIDE)
    this.#pieces.byte(EncodedReply.DEFERRED)
    this.#deferred!.push(reply)
    this.#deferredBytes += bytes
  }
}

/** The encoded reply of a transaction, with all deferred replies inserted. */
export const complete = (
  encoded: Uint8Array,
  deferred: ReadonlyArray<DeferredReply>
): Uint8Array => {
  if (deferred.length === 0) return encoded
  const writer = new ReplyEncoder()
  Steps.finish(new ReplyDecoder(encoded, deferred).all(writer))
  return writer.take()
}
