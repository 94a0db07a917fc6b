/**
 * What requests of a client connection wait for before they are answered: the outcome of a write,
 * the result of a task (Command.ts), or the node's confirmation that its state is current
 * enough for a read. Reads that wait for the same confirmation share one pending reply.
 */
import type { Steps } from "../../base/Steps.ts"
import type { DeferredReply } from "../../contract/replies/DeferredReply.ts"
import type { ScriptReads } from "../../kv/store/ScriptReads.ts"
import type { ReadMode, ReadOutcome, WriteOutcome } from "../../node/Node.ts"
import type { Writer } from "../../wire/RespReply.ts"

export interface PendingReply {
  /** Undefined while the reply is pending. */
  outcome: Outcome | undefined
  /** For a completed write: number of clients that received each message that it published. */
  receivers: ReadonlyArray<number> | undefined
  /**
   * For a completed transaction or an early read: the long replies, which are not encoded yet
   * (contract/replies/DeferredReply.ts).
   */
  deferred: ReadonlyArray<DeferredReply> | undefined
  /** For a completed write of a client that may cache: what its scripts have read. */
  scriptReads: ScriptReads | undefined
  /**
   * Number of push messages queued before the outcome became known. They are written before the
   * reply.
   */
  pushes: number
  /** For reads: the mode in which they were asked for. */
  mode: ReadMode
}

/**
 * The result of a task (Command.ts), or of a read that was executed early. A read runs early
 * so that it does not show a later write of the same client (UnansweredRequests.ts).
 */
export interface Computed {
  readonly _tag: "Computed"
  readonly write: (out: Writer) => Steps | void
}

export type Outcome = WriteOutcome | ReadOutcome | Computed

/** Creates a pending reply. All have the same object shape, so that V8 reads them faster. */
export const pendingReply = (outcome: Outcome | undefined, pushes = 0): PendingReply => ({
  outcome,
  receivers: undefined,
  deferred: undefined,
  scriptReads: undefined,
  pushes,
  mode: "linearizable"
})

/** The pending reply of requests that do not have to wait. */
const IMMEDIATE: PendingReply = pendingReply({ _tag: "Readable" })

/** A reply that is ready at once. The `pushes` messages that are queued precede it. */
export const immediate = (pushes: number): PendingReply =>
  pushes === 0 ? IMMEDIATE : pendingReply(IMMEDIATE.outcome, pushes)

export const STOPPING: Outcome = { _tag: "Refused", reason: "Stopping" }
