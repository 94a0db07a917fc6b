/** Measures for how long the disk has kept a write of the log, or its fsync, waiting. */
import * as Configurations from "../../raft/Configuration.ts"
import type { State } from "../../raft/State.ts"
import type { Storage } from "../../service/Storage.ts"
import * as Ticker from "../Ticker.ts"

/**
 * The core does not see a deferred fsync. Its wait counts from the first call after the write. The
 * time behind earlier writes does not count, because a slow disk that works may have a long queue.
 */
export const make = ({ watchSync }: Storage["Service"]): (state: State) => number => {
  let isSynced: (() => boolean) | undefined
  let since = 0
  let last = { persistedSeq: 0, now: 0 }
  /** A write has ended after this tick. */
  let workedAt = 0
  return ({ configuration, now, persistedSeq, writes }) => {
    if (persistedSeq !== last.persistedSeq) workedAt = last.now
    last = { persistedSeq, now }
    if (isSynced?.() !== false) {
      isSynced = Configurations.syncMode(configuration) === "always" ? undefined : watchSync?.()
      since = now
    }
    const writeSince = Math.max(writes[0]?.since ?? now, workedAt)
    return (now - Math.min(since, writeSince)) * Ticker.TICK_MILLIS
  }
}
