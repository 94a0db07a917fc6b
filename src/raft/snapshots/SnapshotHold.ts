/** Keeps the entries before an `Applied.hold` replayable, by postponing automatic snapshots. */
import type { SnapshotHold } from "../Event.ts"
import type { Draft } from "../Step.ts"
import type { Hold, Snapshotting } from "./SnapshotState.ts"
import { WORK_PER_BYTE } from "./SnapshotState.ts"

/** The size of the log at which the hold ends. */
const endBytes = ({ logBytes, reservedBytes = [] }: Hold): number =>
  reservedBytes.reduce((rest, bytes) => rest - bytes, logBytes)

/** A hold that begins during another one extends it, and never shortens it. */
export const begin = (next: Draft, { ticks, ...limits }: SnapshotHold): void => {
  const own: Hold = { ...limits, index: next.applied, until: next.now + ticks }
  const { hold: earlier = own } = next.snapshots
  const { reservedBytes = [] } = earlier
  const hold: Hold = {
    ...own,
    logBytes: Math.max(own.logBytes, earlier.logBytes),
    reservedBytes: reservedBytes.map((bytes, at) => Math.min(bytes, own.reservedBytes?.[at] ?? 0)),
    isWantedAfter: own.isWantedAfter || earlier.isWantedAfter
  }
  next.snapshots = { ...next.snapshots, hold }
}

const isUsedUp = (hold: Hold, { bytesSince, logBytesSince = 0, taking }: Snapshotting): boolean => {
  // A snapshot that began before the hold is about to shorten the log.
  if (taking !== undefined) return false
  const workBytes = (bytesSince - logBytesSince) * WORK_PER_BYTE
  return logBytesSince >= endBytes(hold) || workBytes >= (hold.workBytes ?? Infinity)
}

/** Ends the hold at its limits, or when a requested or received snapshot has made it useless. */
export const expire = (next: Draft): void => {
  const { hold, isWanted, latest } = next.snapshots
  if (hold === undefined) return
  const isCovered = latest.id.index >= hold.index
  if (!isCovered && next.now < hold.until && !isUsedUp(hold, next.snapshots)) return
  next.snapshots = {
    ...next.snapshots,
    hold: undefined,
    isWanted: isWanted || hold.isWantedAfter && !isCovered
  }
}
