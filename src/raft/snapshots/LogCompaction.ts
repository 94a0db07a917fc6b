/**
 * Decides when to take a snapshot, and which log entries it makes unnecessary (thesis 5.1). After a
 * number of entries or bytes, the core requests a snapshot (`TakeSnapshot`). When the snapshot is
 * durable, the log is compacted. Some entries before the snapshot stay, so that followers that are
 * slightly behind do not need a whole snapshot.
 *
 * A leader postpones its snapshot while a follower that was far behind catches up. If it takes one
 * all the same, it may keep what that follower needs (Retention.ts).
 */
import type { EntryId as Id, Index } from "../EntryId.ts"
import * as EntryId from "../EntryId.ts"
import type { SnapshotNotTaken, SnapshotTaken, WantSnapshot } from "../Event.ts"
import * as Log from "../Log.ts"
import * as LogTail from "../LogTail.ts"
import * as EffectiveConfiguration from "../membership/EffectiveConfiguration.ts"
import type { Snapshotting, State } from "../State.ts"
import type { Draft, Step } from "../Step.ts"
import * as Steps from "../Step.ts"
import * as Retention from "./Retention.ts"
import * as SnapshotHold from "./SnapshotHold.ts"
import * as SnapshotSending from "./SnapshotSending.ts"
import { WORK_PER_BYTE } from "./SnapshotState.ts"

const RETRY_DOUBLINGS_LIMIT = 6

/**
 * When to retry after a failure such as a full disk, in ticks: after one election timeout, then
 * two, four and so on up to 64.
 */
export const retryAfter = ({ config, now }: State, failures: number): number =>
  now + config.electionTimeoutTicks * 2 ** Math.min(failures, RETRY_DOUBLINGS_LIMIT)

/** A snapshot may be postponed until the log has grown to this multiple of the threshold. */
export const POSTPONED_GROWTH = 2

/**
 * Size of a snapshot, as a multiple of `snapshotBytes`, up to which the next one is due after
 * `snapshotEntries`. After a larger snapshot, the number of entries grows in proportion. By
 * default, a short entry then causes at most 537 bytes of snapshots.
 */
const PROPORTIONAL_FROM = 8

/** The number of entries that causes a snapshot. A log in memory must not grow with the store. */
export const dueEntries = ({ config: { limits }, snapshots: { latest } }: State): number => {
  const times = latest.sizeBytes / (PROPORTIONAL_FROM * limits.snapshotBytes)
  return limits.snapshotEntries * (limits.tailBytes === Infinity ? 1 : Math.max(1, times))
}

const change = (next: Draft, fields: Partial<Snapshotting>): void => {
  next.snapshots = Object.assign({}, next.snapshots, fields)
}

/**
 * Called when the entries after index `before` were applied. Adds their size to the log's growth
 * since the last snapshot, and requests a new snapshot if one is due.
 */
export const applied = (step: Step, before: Index, workBytes: number): void => {
  const { next } = step
  const from = Math.max(before, next.log.base.index) + 1
  const logBytes = Log.rangeBytes(next.log, from, next.applied)
  const bytes = Math.max(logBytes, Math.floor(workBytes / WORK_PER_BYTE))
  const { bytesSince, incoming, logBytesSince = 0 } = next.snapshots
  // Stop receiving a snapshot if this node has already applied all entries that the snapshot
  // covers.
  const isOvertaken = (incoming?.snapshot.id.index ?? Infinity) <= next.applied
  change(next, {
    bytesSince: bytesSince + bytes,
    logBytesSince: logBytesSince + logBytes,
    incoming: isOvertaken ? undefined : incoming
  })
  consider(step)
}

/**
 * Handles a local request to take a snapshot. If a snapshot is already being taken, the request is
 * answered when that snapshot is durable.
 */
export const wanted = (step: Step, { isRepair, ref }: WantSnapshot): void => {
  const { next } = step
  if (isRepair && next.applied > 0) change(next, { isRepair })
  change(next, { isWanted: true, waiting: [...next.snapshots.waiting, ref], retryAt: next.now })
  consider(step)
}

const hasUnreadable = ({ log, snapshots }: State): boolean => snapshots.unreadable > log.base.index

const isHeld = ({ snapshots: { hold, isRepair, waiting } }: State): boolean =>
  hold !== undefined && waiting.length === 0 && !isRepair

const isDue = (next: Draft): boolean =>
  hasUnreadable(next) ||
  (next.snapshots.isWanted || hasGrown(next, 1)) && !isPostponed(next) && !isHeld(next)

/** Whether a snapshot is due, but this leader postpones it because a follower is catching up. */
export const isPostponed = (state: State): boolean =>
  !state.snapshots.isWanted && hasGrown(state, 1) && !isOverdue(state) && isAnyCatchingUp(state)

/**
 * Whether the log has grown too much to postpone a snapshot any longer. It may always grow to the
 * size of the last snapshot. Otherwise a large snapshot could be overdue as soon as it is complete:
 * the leader would take one after another, and never send any.
 */
const isOverdue = (state: State): boolean =>
  hasGrown(state, POSTPONED_GROWTH) &&
  state.snapshots.bytesSince >= state.snapshots.latest.sizeBytes

/** Whether the log's growth since the last snapshot has reached `times` × the threshold. */
const hasGrown = (state: State, times: number): boolean => {
  const { applied: index, config: { limits }, snapshots: { bytesSince, latest } } = state
  return index - latest.id.index >= times * dueEntries(state) ||
    bytesSince >= times * Math.max(limits.snapshotBytes, latest.sizeBytes)
}

/**
 * Whether a reachable follower is being sent a snapshot, or lacks entries that would be removed
 * from the log if a snapshot were taken now.
 */
const isAnyCatchingUp = (state: State): boolean =>
  Object.values(state.progress).some(({ answeredAt, match, mode, stream }) => {
    if (state.now - answeredAt >= state.config.electionTimeoutTicks) return false
    return stream !== undefined ||
      mode === "Replicate" && state.applied - match > remainingEntries(state)
  })

/**
 * Approximate number of entries that would stay in the log, although a snapshot covers them, if a
 * snapshot were taken now.
 */
const remainingEntries = ({ applied: index, config: { limits }, snapshots }: State): number => {
  const entryBytes = snapshots.bytesSince / (index - snapshots.latest.id.index)
  return Math.min(limits.trailingEntries, limits.trailingBytes / entryBytes)
}

/** Requests a snapshot if one is due and the state machine is not applying entries. */
export const consider = (step: Step): void => {
  const { next } = step
  SnapshotHold.expire(next)
  const { bytesSince, isRepair, latest, retryAt, taking, unreadable } = next.snapshots
  if (hasUnreadable(next) && unreadable <= latest.id.index) compact(step)
  if (Retention.isOutdated(next)) compact(step)
  if (taking !== undefined || next.applying !== next.applied || !isDue(next)) return
  if (next.applied === latest.id.index && !isRepair) return settle(step, latest.id.index)
  const term = Log.termAt(next.log, next.applied)
  if (next.now < retryAt || term === undefined) return
  const configuration = EffectiveConfiguration.asOf(next, next.applied)
  if (configuration.voters.length === 0) return refuse(step)
  const id = EntryId.make(term, next.applied)
  change(next, { taking: { id, bytesSince, logBytesSince: next.snapshots.logBytesSince ?? 0 } })
  step.actions.push({ _tag: "TakeSnapshot", id, configuration })
}

/**
 * Refuses the requests for a snapshot. A snapshot must list the members, but a joining node does
 * not know the members until it has applied the entry that makes it a member.
 */
const refuse = (step: Step): void => {
  const { next } = step
  for (const ref of next.snapshots.waiting) Steps.reply(step, ref, { _tag: "SnapshotFailed" })
  change(next, { isWanted: false, isRepair: false, waiting: [] })
}

/**
 * When to retry after a snapshot could not be taken, in ticks; Infinity if there is nothing to
 * retry.
 */
export const retryAt = (state: State): number => {
  const { failures, retryAt: at, taking } = state.snapshots
  return failures > 0 && taking === undefined && !isHeld(state) ? at : Infinity
}

/**
 * Answers all waiting requests: there is a durable snapshot that covers the entries up to `index`.
 */
const settle = (step: Step, index: Index): void => {
  const { next } = step
  for (const ref of next.snapshots.waiting) {
    Steps.reply(step, ref, { _tag: "SnapshotDurable", index })
  }
  change(next, { isWanted: false, isRepair: false, waiting: [] })
}

const isTaking = (next: Draft, id: Id): boolean =>
  next.snapshots.taking !== undefined && EntryId.equals(next.snapshots.taking.id, id)

export const taken = (step: Step, { snapshot }: SnapshotTaken): void => {
  const { next } = step
  const { bytesSince, latest, taking } = next.snapshots
  if (taking === undefined || !isTaking(next, snapshot.id)) return
  change(next, { taking: undefined, failures: 0 })
  // Keep `latest` if it is newer: a snapshot from a leader may have been installed in the meantime.
  if (snapshot.id.index >= latest.id.index) {
    const logBytesSince = (next.snapshots.logBytesSince ?? 0) - (taking.logBytesSince ?? 0)
    change(next, { latest: snapshot, bytesSince: bytesSince - taking.bytesSince, logBytesSince })
    compact(step)
  }
  settle(step, next.snapshots.latest.id.index)
  consider(step)
}

export const notTaken = (step: Step, { id }: SnapshotNotTaken): void => {
  const { next } = step
  if (!isTaking(next, id)) return
  const { failures, waiting } = next.snapshots
  for (const ref of waiting) Steps.reply(step, ref, { _tag: "SnapshotFailed" })
  change(next, {
    taking: undefined,
    isWanted: true,
    waiting: [],
    failures: failures + 1,
    retryAt: retryAfter(next, failures)
  })
}

/** Removes the log entries that the latest snapshot, which is durable, makes unnecessary. */
const compact = (step: Step): void => {
  const { next } = step
  const { latest } = next.snapshots
  const isDamaged = hasUnreadable(next) || next.snapshots.isRepair
  const retained = isDamaged ? undefined : Retention.choose(next)
  const covered = isDamaged ? latest.id.index : trailingFrom(next, latest.id.index)
  change(next, { retained })
  next.log = next.log.compact(Math.min(covered, retained?.after ?? Infinity))
  LogTail.compacted(next)
  EffectiveConfiguration.compacted(next)
  next.seq += 1
  next.writes = [...next.writes, { seq: next.seq, last: 0, since: next.now }]
  const upTo = next.log.base
  step.actions.push({ _tag: "Compact", seq: next.seq, snapshot: latest, upTo })
  Steps.observe(step, { _tag: "Compacted", upTo: upTo.index, snapshot: latest.id.index })
  SnapshotSending.supersede(step)
}

/** Index of the last entry to remove. The entries between it and the snapshot stay in the log. */
const trailingFrom = (next: Draft, index: Index): Index => {
  const { config: { limits }, log } = next
  let upTo = index
  let bytes = 0
  while (upTo > log.base.index && index - upTo < limits.trailingEntries) {
    bytes += log.sizeAt(upTo)
    if (bytes > limits.trailingBytes) break
    upTo -= 1
  }
  return upTo
}
