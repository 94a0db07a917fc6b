/** A write of this node that has a sequence number, and is not applied yet (Writes.ts). */
import type { Before } from "../Node.js"
import type { Waiting } from "./WaitingWrites.js"

export interface Sent extends Pick<Waiting, "bytes" | "deadlineAt" | "priority" | "sender"> {
  readonly sequence: number
  proposal: Uint8Array
  /** Undefined once the client has been told that the outcome is unknown. */
  answer: Waiting["answer"] | undefined
  /**
   * Called just before the write is applied. It is kept even when the outcome is reported as
   * unknown, because the write may still be applied.
   */
  before: Before | undefined
  /** Whether it may have a later deadline than the writes behind it. */
  readonly isOutOfTurn: boolean
  /** When it got its number, and what was under way then, including this write. */
  readonly sentAt: number
  readonly aheadBytes: number
}
