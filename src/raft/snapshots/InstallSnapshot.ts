/**
 * Receives a snapshot from the leader (thesis 5.1, figure 5.3). The chunks are stored in order,
 * separately from the log. When the whole snapshot is durable, one write replaces the log with the
 * snapshot. A follower skips the snapshot if its log already holds the snapshot's last entry. Its
 * log then matches the leader's up to that entry, and later entries are kept.
 */
import type { EntryId as Id } from "../EntryId.ts"
import type { ChunkStored, NodeId, SnapshotNotReceived, SnapshotReceived } from "../Event.ts"
import * as Log from "../Log.ts"
import * as EffectiveConfiguration from "../membership/EffectiveConfiguration.ts"
import type { SnapshotChunk } from "../Message.ts"
import * as StepDown from "../replication/StepDown.ts"
import type { Incoming } from "../State.ts"
import type { Draft, Step } from "../Step.ts"
import * as Steps from "../Step.ts"
import * as LogCompaction from "./LogCompaction.ts"
import type { Snapshot } from "./Snapshot.ts"
import * as Snapshots from "./Snapshot.ts"

export const chunk = (step: Step, from: NodeId, message: SnapshotChunk): void => {
  StepDown.heardFromLeader(step, from, message.isWaived)
  const { next } = step
  const { bytes, offset, round, snapshot } = message
  if (holds(next, snapshot.id)) return answerHeld(step, from, snapshot, round)
  // Do not accept another snapshot before the state machine has been restored from the installed
  // one.
  if (next.snapshots.latest.id.index > next.applied) return
  // Ignore chunks for a while after a snapshot could not be stored. The leader gets no reply, and
  // so sends only one chunk per election timeout.
  if (next.now < next.snapshots.refusesUntil) return
  const known = current(next, message)
  if (known === undefined) return
  const incoming: Incoming = { ...known, term: next.term, round }
  if (offset !== known.received) {
    setIncoming(next, incoming)
    return answer(step, from, incoming, offset, known.received)
  }
  setIncoming(next, { ...incoming, received: offset + bytes.length })
  step.actions.push({ _tag: "StoreChunk", snapshot, offset, bytes })
}

const setIncoming = (next: Draft, incoming: Incoming | undefined): void => {
  next.snapshots = { ...next.snapshots, incoming }
}

/**
 * The incoming snapshot that this chunk belongs to; undefined for a late chunk of a superseded
 * snapshot.
 */
const current = (next: Draft, { round, snapshot }: SnapshotChunk): Incoming | undefined => {
  const { incoming } = next.snapshots
  if (incoming !== undefined && Snapshots.equals(incoming.snapshot, snapshot)) return incoming
  const isLate = incoming?.term === next.term && incoming.snapshot.id.index > snapshot.id.index
  return isLate ? undefined : { snapshot, term: next.term, round, received: 0 }
}

/**
 * Whether this node holds all entries up to `id` and they match the leader's: they are committed,
 * or the log contains `id`.
 */
const holds = (next: Draft, id: Id): boolean => id.index <= next.commit || Log.has(next.log, id)

/**
 * Tells the leader that this node holds everything that the snapshot covers, and commits these
 * entries, because a snapshot covers only committed entries (thesis 5.1, step 6 of figure 5.3).
 */
const answerHeld = (step: Step, to: NodeId, { id: { index } }: Snapshot, round: number): void => {
  const { next } = step
  next.commit = Math.max(next.commit, index)
  next.verifiedTo = Math.max(next.verifiedTo, index)
  setIncoming(next, undefined)
  Steps.sendWhenDurable(
    step,
    to,
    { _tag: "AppendAccepted", term: next.term, round, match: index },
    index
  )
}

const answer = (
  step: Step,
  to: NodeId,
  { round, snapshot: { id } }: Incoming,
  offset: number,
  receivedBytes: number
): void => {
  const { term } = step.next
  Steps.sendWhenDurable(
    step,
    to,
    { _tag: "SnapshotProgress", term, round, id, offset, receivedBytes },
    0
  )
}

/**
 * Answers a chunk when it is stored, and not before, so that the leader sends no faster than this
 * disk writes.
 */
export const stored = (step: Step, { offset, snapshot, upTo }: ChunkStored): void => {
  const { next } = step
  const { incoming } = next.snapshots
  if (incoming === undefined || !Snapshots.equals(incoming.snapshot, snapshot)) return
  const to = leaderOf(next, incoming)
  if (to !== undefined) answer(step, to, incoming, offset, upTo)
}

/**
 * The leader to reply to; undefined if the term has changed, because the heartbeat round in the
 * reply is valid only in its term.
 */
const leaderOf = ({ leader, role, term }: Draft, incoming: Incoming): NodeId | undefined =>
  role === "Follower" && incoming.term === term ? leader : undefined

export const notReceived = (step: Step, { snapshot }: SnapshotNotReceived): void => {
  const { next } = step
  const { incoming } = next.snapshots
  if (incoming === undefined || !Snapshots.equals(incoming.snapshot, snapshot)) return
  const { refusals } = next.snapshots
  next.snapshots = {
    ...next.snapshots,
    incoming: undefined,
    refusals: refusals + 1,
    refusesUntil: LogCompaction.retryAfter(next, refusals)
  }
}

/**
 * Called when the received snapshot is durable. Replaces the log with the snapshot, unless the log
 * already holds the entries that the snapshot covers. Answers the leader in both cases.
 */
export const received = (step: Step, { snapshot }: SnapshotReceived): void => {
  const { next } = step
  const { incoming } = next.snapshots
  if (incoming === undefined || !Snapshots.equals(incoming.snapshot, snapshot)) return
  next.snapshots = { ...next.snapshots, incoming: undefined, refusals: 0 }
  // Only a follower may replace its log. A candidate may not, because its vote requests describe
  // the log that it has now.
  if (next.role !== "Follower") return
  const to = leaderOf(next, incoming)
  if (!holds(next, snapshot.id)) install(step, snapshot)
  if (to !== undefined) answerHeld(step, to, snapshot, incoming.round)
}

/**
 * Replaces the log with the snapshot. The old log's uncommitted entries may conflict with the
 * snapshot, so they must not count as durable. Two indexes are therefore capped at the old commit
 * index: `stable` (the highest durable index), and the last index of each pending disk write.
 */
const install = (step: Step, snapshot: Snapshot): void => {
  const { next } = step
  const { commit } = next
  next.log = Log.after(snapshot.id)
  EffectiveConfiguration.installed(next, snapshot)
  next.seq += 1
  next.stable = Math.min(next.stable, commit)
  next.writes = [
    ...next.writes.map((write) => ({ ...write, last: Math.min(write.last, commit) })),
    { seq: next.seq, last: snapshot.id.index, since: next.now }
  ]
  next.commit = snapshot.id.index
  next.verifiedTo = snapshot.id.index
  next.snapshots = {
    ...next.snapshots,
    latest: snapshot,
    bytesSince: 0,
    logBytesSince: 0,
    retained: undefined
  }
  step.actions.push({ _tag: "InstallSnapshot", seq: next.seq, snapshot })
  Steps.observe(step, { _tag: "Installed", snapshot: snapshot.id.index })
}
