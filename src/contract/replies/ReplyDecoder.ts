/**
 * Decodes the reply of a transaction (EncodedReply.ts) one command at a time, and inserts the
 * deferred replies (DeferredReply.ts). A list may have a million items, so it is written in steps
 * (Steps.ts) as it is decoded.
 */
import * as VarInt from "../../base/bytes/VarInt.ts"
import type { Steps } from "../../base/Steps.ts"
import { STEP_BYTES, VISIT_BYTES } from "../../base/Steps.ts"
import type { DeferredReply } from "./DeferredReply.ts"
import * as EncodedReply from "./EncodedReply.ts"
import type { Reply } from "./Reply.ts"

export class ReplyDecoder {
  readonly #cursor: VarInt.Cursor
  readonly #deferred: Iterator<DeferredReply, undefined>

  /** `encoded` must be a list. */
  constructor(encoded: Uint8Array, deferred: ReadonlyArray<DeferredReply> = []) {
    this.#cursor = { bytes: encoded, at: 1 }
    this.#deferred = deferred.values()
    VarInt.read(this.#cursor)
  }

  /**
   * Returns the next encoded reply. Returns undefined if the next reply is a list or deferred: then
   * `rest` must be called to write it.
   */
  take(): Uint8Array | undefined {
    const { at, bytes } = this.#cursor
    const length = VarInt.read(this.#cursor) ?? 0
    if (length === EncodedReply.LIST_INSIDE) {
      this.#cursor.at = at
      return undefined
    }
    return bytes.subarray(this.#cursor.at, this.#cursor.at += length)
  }

  /** Writes the next reply, which is a list or deferred. */
  *rest(reply: Reply): Steps {
    VarInt.read(this.#cursor)
    yield* this.#list(reply)
  }

  /** Writes the replies of all commands to `reply`, as one list. */
  *all(reply: Reply): Steps {
    this.#cursor.at = 0
    yield* this.#list(reply)
  }

  *#list(reply: Reply): Steps {
    const cursor = this.#cursor
    const kind = cursor.bytes[cursor.at++]!
    if (kind === EncodedReply.DEFERRED) return yield* this.#replyDeferred(reply)
    const count = VarInt.read(cursor) ?? 0
    EncodedReply.begin(kind, count, reply)
    let bytes = 0
    for (let item = 0; item < count; item++) {
      const from = cursor.at
      EncodedReply.beginItem(kind, item, reply)
      const encoded = this.take()
      if (encoded === undefined) yield* this.rest(reply)
      else EncodedReply.writeTo(encoded, reply)
      bytes += VISIT_BYTES + cursor.at - from
      if (bytes < STEP_BYTES) continue
      yield
      bytes = 0
    }
  }

  /**
   * Writes the next deferred reply, and then yields. If the reply is long, the connection can wait
   * until the client has read it, and only then continue.
   */
  *#replyDeferred(reply: Reply): Steps {
    const { value } = this.#deferred.next()
    // This does not happen, because a node that decodes a reply also has all its deferred replies.
    if (value === undefined) return reply.error(EncodedReply.UNREADABLE)
    if (ArrayBuffer.isView(value)) reply.bulk(value)
    else {
      try {
        yield* value.reply(reply) ?? []
      } finally {
        value.end()
      }
    }
    yield
  }
}
