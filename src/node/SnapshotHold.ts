/**
 * After a drop of the state, such as by FLUSHALL, automatic snapshots wait. Until one covers the
 * drop, `recover --before` can take it back.
 */
import type { SnapshotHold } from "../raft/Event.ts"
import type { Limits } from "../raft/Limits.ts"
import { LOG_SHARE } from "../raft/Limits.ts"
import type { Drop } from "../service/StateMachine.ts"
import { WORK_BYTES_PER_MICRO } from "./ApplySteps.ts"
import * as Ticker from "./Ticker.ts"

export const HOLD_MILLIS = 10 * 60_000

/**
 * Bytes that applications may write after a drop, as a multiple of the bytes that it has removed.
 * The same multiple of each remaining part is reserved, so that the FLUSHDB of one database takes
 * nothing from the others.
 */
const WRITES_PER_DATA = 2

/**
 * Maximum time for which a restart would replay the log, as a multiple of a hold's length. A hold
 * ends at this limit, because regular flushes would extend it for ever. A single hold cannot reach
 * the limit.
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
