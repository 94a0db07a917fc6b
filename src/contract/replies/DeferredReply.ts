/**
 * Replies of a transaction that are written after the transaction was applied. Only the client that
 * sent the transaction needs them, so writing them must not delay later log entries. Applying the
 * transaction only saves the value to return, or a frozen view of the store. Later, the client's
 * connection writes the reply in steps (Steps.ts). Each reply shows the store as its command saw
 * it.
 */
import type { Steps } from "../../base/Steps.ts"
import type { Reply } from "./Reply.ts"

/** Estimated heap of a frozen view, most of which is its list of the tables of the index. */
export const VIEW_BYTES = 40 * 1024

/** A read that is executed when its reply is written. */
export interface DeferredRead {
  readonly reply: (reply: Reply) => Steps | void
  /**
   * Releases the frozen view of the store. Must be called when the reply has been written, or when
   * it is not needed.
   */
  readonly end: () => void
}

/** Either a bulk string or a `DeferredRead`. */
export type DeferredReply = Uint8Array | DeferredRead

export const isRead = (deferred: DeferredReply): deferred is DeferredRead =>
  !ArrayBuffer.isView(deferred)

/** The length of the distinct values. Views have a share of their own. */
export const valueBytes = (deferred: ReadonlyArray<DeferredReply> | undefined): number =>
  deferred === undefined || deferred.length === 0
    ? 0
    : [...new Set(deferred)].reduce((sum, each) => sum + (isRead(each) ? 0 : each.length), 0)

/** Releases deferred replies that no client waits for. */
export const endAll = (deferred: ReadonlyArray<DeferredReply> = []): void => {
  for (const each of deferred) if (isRead(each)) each.end()
}
