/** Measures for how long the disk has kept a write of the log, or its fsync, waiting. */
import * as Configurations from "../../raft/Configuration.js"
import type { State } from "../../raft/State.js"
import type { Storage } from "../../service/Storage.js"
import * as Ticker from "../Ticker.js"

/** The core does not see a deferred fsync. Its wait counts from the first call after the write. */
export const make = ({ watchSync }: Storage["Type"]): (state: State) => number => {
  let isSynced: (() => boolean) | undefined
  let since = 0
  return ({ configuration, now, writes }) => {
    if (isSynced?.() !== false) {
      isSynced = Configurations.syncMode(configuration) === "always" ? undefined : watchSync?.()
      since = now
    }
    return (now - Math.min(since, writes[0]?.since ?? now)) * Ticker.TICK_MILLIS
  }
}
