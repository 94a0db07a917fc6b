/**
 * What a leader keeps for followers that catch up, although its latest snapshot covers it: the
 * entries that they lack, and an older snapshot that they are receiving. Otherwise each snapshot
 * would make them begin again. `Limits.retentionFactor` bounds the disk that this takes.
 */
import type { Index } from "../EntryId.ts"
import type { Limits } from "../Limits.ts"
import { LOG_SHARE } from "../Limits.ts"
import * as Log from "../Log.ts"
import type { Progress } from "../replication/Progress.ts"
import type { State } from "../State.ts"
import type { Snapshot } from "./Snapshot.ts"

/**
 * Number of election timeouts without an answer after which a follower counts as gone. One long
 * entry can take many timeouts on a slow link.
 */
const MAX_WAIT_TIMEOUTS = 100

export interface Retained {
  /** The entries after this index stay in the log. */
  readonly after: Index
  /** The size of those that the latest snapshot covers. */
  readonly logBytes: number
  /** Older snapshots, each once. */
  readonly snapshots: ReadonlyArray<Snapshot>
}

/** What a node may have kept before its restart. No follower needs it any more. */
export const recovered = (limits: Limits, log: Log.Log, latest: Snapshot): Retained | undefined => {
  if (limits.retentionFactor === 0) return undefined
  const logBytes = Log.rangeBytes(log, log.base.index + 1, latest.id.index)
  const isTrailing = logBytes <= limits.trailingBytes
  return isTrailing ? undefined : { after: log.base.index, logBytes, snapshots: [] }
}

/** The index after which the follower needs the log. Infinity if it loses nothing by a snapshot. */
const neededAfter = ({ log }: State, { match, next, stream }: Progress): Index => {
  if (stream !== undefined) return stream.acknowledged > 0 ? stream.snapshot.id.index : Infinity
  return next > log.base.index ? Math.max(match, log.base.index) : Infinity
}

/** A node that is down is no reason to begin retaining, but a lost connection does not end it. */
const isPresent = (
  { config, now, snapshots }: State,
  { answeredAt, intake, isLost }: Progress
): boolean =>
  (!isLost || snapshots.retained !== undefined) &&
  now - Math.max(answeredAt, intake.at) < MAX_WAIT_TIMEOUTS * config.electionTimeoutTicks

/** The followers that need something older than the latest snapshot, the farthest behind first. */
const laggards = (state: State): Array<Progress> =>
  Object.values(state.progress)
    .filter((each) => neededAfter(state, each) < state.snapshots.latest.id.index)
    .filter((each) => isPresent(state, each))
    .sort((one, other) => neededAfter(state, one) - neededAfter(state, other))

const snapshotsOf = (followers: ReadonlyArray<Progress>): ReadonlyArray<Snapshot> =>
  Array.from(new Set(followers.flatMap(({ stream }) => stream?.snapshot ?? [])))

const fits = (state: State, { logBytes, snapshots }: Retained): boolean => {
  const { retentionFactor, snapshotBytes } = state.config.limits
  const { latest, logBytesSince = 0 } = state.snapshots
  const bytes = snapshots.reduce((sum, { sizeBytes }) => sum + sizeBytes, logBytes + logBytesSince)
  return retentionFactor > 0 &&
    bytes <= retentionFactor * latest.sizeBytes + LOG_SHARE.ofSnapshotBytes * snapshotBytes
}

/** What to keep now. If there is no room for all followers, those farthest behind are given up. */
export const choose = (state: State): Retained | undefined => {
  for (const followers = laggards(state); followers.length > 0; followers.shift()) {
    const after = neededAfter(state, followers[0]!)
    const logBytes = Log.rangeBytes(state.log, after + 1, state.snapshots.latest.id.index)
    const retained = { after, logBytes, snapshots: snapshotsOf(followers) }
    if (fits(state, retained)) return retained
  }
  return undefined
}

/** Whether it is time to `choose` again, which takes too long for every step. */
export const isOutdated = (state: State): boolean => {
  const { retained } = state.snapshots
  if (retained === undefined) return false
  const followers = laggards(state)
  return followers.length === 0 || !fits(state, retained) ||
    snapshotsOf(followers).length < retained.snapshots.length
}
