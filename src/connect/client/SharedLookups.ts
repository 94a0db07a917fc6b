/**
 * Joins the lookups that follow each other on one connection to one message. It leaves at the end
 * of the turn of the event loop, or before any other message, so the order of the link stays that
 * of the calls.
 */
import type { AfterIo } from "../../base/ReadSlices.ts"
import type { Key } from "../../contract/Key.ts"
import type { Asked, Lookups } from "../Protocol.ts"
import { LOOKUP_KEYS, SHARED_LOOKUPS } from "../Protocol.ts"

/** A message takes no further lookup once its keys have this size. */
const KEYS_BYTES = 64 * 1024

interface Open extends Lookups {
  readonly id: number
  readonly lookups: Array<ReadonlyArray<Key>>
  seen: number
  bytes: number
}

/** With `isDue`, the message must not wait for the end of the turn. */
type Send = (id: number, asked: Asked, isDue: boolean) => void

export class SharedLookups {
  readonly #send: Send
  readonly #afterIo: AfterIo
  #open: Open | undefined
  #isPlanned = false

  constructor(send: Send, afterIo: AfterIo) {
    this.#send = send
    this.#afterIo = afterIo
  }

  /** Returns false for any request but a plain lookup. `id` must follow that of the last one. */
  add(id: number, asked: Asked): boolean {
    if (asked._tag !== "Read" || asked.query._tag !== "Fetch") return false
    const { isCurrent, mode, query: { keys, lease, purpose }, seen, withTags } = asked
    if (isCurrent || withTags || lease !== undefined || keys.length > LOOKUP_KEYS) return false
    // In this mode, a node judges and counts each read by its own keys.
    if (mode === "local") return false
    if (this.#open?.mode !== mode || this.#open.purpose !== purpose) this.flush()
    const open = this.#open ??= { _tag: "Lookups", id, lookups: [], purpose, mode, seen, bytes: 0 }
    open.seen = seen
    for (const { length } of keys) open.bytes += length
    // The node works on a full message while the application makes the next calls.
    if (open.lookups.push(keys) === SHARED_LOOKUPS || open.bytes >= KEYS_BYTES) this.flush(true)
    else this.#plan()
    return true
  }

  /** Must precede each other message. */
  flush(isDue = false): void {
    const open = this.#open
    this.#open = undefined
    if (open !== undefined) this.#send(open.id, open, isDue)
  }

  #plan(): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    this.#afterIo(() => {
      this.#isPlanned = false
      this.flush(true)
    })
  }
}
