/**
 * Limits to the cost of one command or transaction. They must be the same on all replicas, so they
 * are constants. Only the simulator and tests use other limits, which are so low that a few small
 * keys reach them.
 */
import { STEP_BYTES } from "../base/Steps.ts"
import * as Reply from "../contract/replies/Reply.ts"

/** Limits for the writes of one log entry, in bytes as commands/CommandCost.ts counts them. */
export interface Sum {
  /** Maximum cost of the most expensive write. */
  readonly one: number
  /** Maximum total cost of all writes except the most expensive write. */
  readonly others: number
}

/** Lower limits for work that is done in batches, so that a few keys leave a backlog. */
export interface Batches {
  /** Replaces `REMOVALS_LIMIT` (store/Expiry.ts). */
  readonly removals?: number
  /** Replaces `EVICTIONS_LIMIT` (store/Eviction.ts). */
  readonly evictions?: number
  /** Replaces `SETTLED_AT_ONCE` (store/Undo.ts). */
  readonly settledAtOnce?: number
}

export interface Limits extends Batches {
  /** Maximum total size of the names and values in the reply to one read command. */
  readonly repliedBytes: number
  /**
   * Maximum cost of a read that is executed while its transaction is applied, in bytes
   * (commands/CommandCost.ts). A more expensive read is deferred: only the node that received the
   * request executes the read, while sending the reply (replies/DeferredReply.ts).
   */
  readonly lookedAtOnceBytes: number
  /**
   * Maximum cost of all reads of one log entry together. A read that is deferred, because it costs
   * more than `lookedAtOnceBytes`, counts as `lookedAtOnceBytes`.
   */
  readonly lookedBytes: number
  /**
   * If a string would make the encoded reply of a transaction longer than this, the string is
   * deferred: the client's connection adds it while writing the reply (replies/DeferredReply.ts).
   */
  readonly gatheredBytes: number
  /** Number of requests after which a transaction yields to other work. */
  readonly callsAtOnce: number
  /**
   * If a write copies or adds more bytes than this, the node pauses applying the log entry, so that
   * other work can run.
   */
  readonly copiedAtOnceBytes: number
  /**
   * How many bytes the writes of one log entry may copy or add, besides the bytes of the entry
   * itself.
   */
  readonly copied: Sum
  /** How far one entry may take the store beyond its memory limit (commands/Growth.ts). */
  readonly excessBytes: number
  /**
   * Maximum total size of the leases that applications hold or wait for (leases/Leases.ts). Each
   * counts as the length of its name plus `REQUEST_BYTES`. This bounds the work of a log entry that
   * ends all leases.
   */
  readonly leaseBytes: number
  /** Maximum number of scripts from EVAL. Some programs generate a new text for each request. */
  readonly recentScripts: number
  /** The work from which a script is on trial (scripts/Trial.ts): some milliseconds. */
  readonly trialBytes: number
}

const MIB = 1024 * 1024

export const standard: Limits = {
  repliedBytes: Reply.LIMIT_BYTES,
  lookedAtOnceBytes: STEP_BYTES,
  lookedBytes: 1024 * STEP_BYTES,
  gatheredBytes: 64 * 1024,
  callsAtOnce: 2_000,
  copiedAtOnceBytes: MIB,
  copied: { one: 128 * MIB, others: 64 * MIB },
  excessBytes: 16 * MIB,
  leaseBytes: 4 * MIB,
  recentScripts: 500,
  trialBytes: 2 * MIB
}
