/** Keeps the entries before an `Applied.hold` replayable, by postponing automatic snapshots. */
import type { SnapshotHold } from "../Event.js"
import type { Draft } from "../Step.js"

/** A hold that begins during another one extends it. */
export const begin = (next: Draft, { isWantedAfter, logBytes, ticks }: SnapshotHold): void => {
  const { hold: earlier } = next.snapshots
  const hold = {
    index: next.applied,
    until: next.now + ticks,
    logBytes: Math.max(logBytes, earlier?.logBytes ?? 0),
    isWantedAfter: isWantedAfter || earlier?.isWantedAfter === true
  }
  next.snapshots = { ...next.snapshots, hold }
}

/** Ends the hold at its limits, or when a requested or received snapshot has made it useless. */
export const expire = (next: Draft): void => {
  const { bytesSince, hold, isWanted, latest } = next.snapshots
  if (hold === undefined) return
  const isCovered = latest.id.index >= hold.index
  if (!isCovered && next.now < hold.until && bytesSince < hold.logBytes) return
  next.snapshots = {
    ...next.snapshots,
    hold: undefined,
    isWanted: isWanted || hold.isWantedAfter && !isCovered
  }
}
