/**
 * After a drop of the state, such as by FLUSHALL, automatic snapshots wait. Until one covers the
 * drop, `recover --before` can take it back.
 */
import type { SnapshotHold } from "../raft/Event.js"
import type { Limits } from "../raft/Limits.js"
import { LOG_SHARE } from "../raft/Limits.js"
import type { Drop } from "../service/StateMachine.js"
import { WORK_BYTES_PER_MICRO } from "./ApplySteps.js"
import * as Ticker from "./Ticker.js"

export const HOLD_MILLIS = 10 * 60_000

/**
 * After a drop, applications may write so many times what it has removed. That much is reserved for
 * each part that remains, so that the FLUSHDB of one database takes nothing from the others.
 */
const WRITES_PER_DATA = 2

/**
 * Regular flushes extend a hold for ever, so it also ends when a restart would replay for so many
 * times its length. A single hold cannot reach that.
 */
const REPLAY_HOLDS = 2

/** A node whose log is all in memory has nothing to recover from, and does not wait. */
export const after = (
  { fromBytes, isLarge, keptBytes }: Drop,
  limits: Limits,
  millis: number = HOLD_MILLIS
): SnapshotHold => ({
  ticks: limits.tailBytes === Infinity ? 0 : Ticker.toTicks(millis),
  logBytes: LOG_SHARE.ofData * fromBytes + LOG_SHARE.ofSnapshotBytes * limits.snapshotBytes,
  reservedBytes: keptBytes.map((bytes) => WRITES_PER_DATA * bytes),
  workBytes: REPLAY_HOLDS * millis * 1_000 * WORK_BYTES_PER_MICRO,
  isWantedAfter: isLarge
})
