/**
 * Keeps entries flowing to a follower whose disk is late, so that it can apply what the others have
 * committed (docs/adr/0056-apply-ahead.md). Everything here needs `Limits.aheadBytes`.
 *
 * Such a follower acknowledges nothing, so the leader's window would stay closed. It sends receipts
 * instead (Congestion.ts). A receipt never counts towards a commit.
 */
import * as Durability from "../Durability.ts"
import type { NodeId } from "../Event.ts"
import type { Append, HeartbeatResponse } from "../Message.ts"
import type { State } from "../State.ts"
import type { Step } from "../Step.ts"
import * as Steps from "../Step.ts"
import * as Congestion from "./Congestion.ts"
import * as Progresses from "./Progress.ts"
import * as Replication from "./Replication.ts"
import * as Window from "./Window.ts"

/** Number of ticks that a write must have waited for its disk to count as late. */
const LATE_TICKS = 2

/**
 * A leader may be this share of a window ahead of its disk. What it is ahead becomes one write, and
 * on a slow disk a long write would cause an election.
 */
const LEAD_SHARE = 1 / 8

/** Whether the leader may propose a batch although its own disk is still writing earlier ones. */
export const mayPropose = (state: State): boolean => {
  const { aheadBytes, inflightBytes } = state.config.limits
  return Durability.pendingBytes(state) < Math.min(aheadBytes, LEAD_SHARE * inflightBytes) &&
    state.writes.every(({ last }) => last <= state.commit)
}

/**
 * Whether a follower must drop further entries. After its last receipt it may still get one window,
 * but each new connection and each new leader would send another.
 */
export const isFull = (state: State): boolean => {
  const { aheadBytes, inflightBytes, windowsBytes } = state.config.limits
  return aheadBytes > 0 &&
    Durability.pendingBytes(state) >= aheadBytes + Math.max(inflightBytes, windowsBytes)
}

/** Sends a receipt for an append if the others commit without this follower, and it has room. */
export const askForMore = (step: Step, leader: NodeId, { commit, entries }: Append): void => {
  const { next, next: { config, now, stable, verifiedTo, writes } } = step
  if (commit <= stable || now < (writes[0]?.since ?? Infinity) + LATE_TICKS) return
  // A leader of 0.10.0 would take other receipts for progress, and prolong a transfer to this node.
  if (entries.length === 0 && commit <= verifiedTo) return
  if (Durability.pendingBytes(next) >= config.limits.aheadBytes) return
  Congestion.sendReceipt(step, leader)
}

/**
 * Handles a receipt. Appends that have arrived leave the window if they are committed. The others
 * stay, so the disks of a majority still set the pace of the cluster. The leader has a bound, too,
 * because a follower without the limit also sends receipts, for parts of messages.
 */
export const openWindow = (step: Step, from: NodeId, { verifiedTo }: HeartbeatResponse): void => {
  const { next } = step
  const progress = next.progress[from]!
  const { inflight, inflightBytes, intake, mode, passedBytes = 0 } = progress
  if (passedBytes >= next.config.limits.aheadBytes) return
  if (mode === "Probe" && verifiedTo === progress.next - 1) {
    // The probe has matched, but its acceptance waits for the disk.
    Steps.setProgress(next, from, Progresses.replicate(progress, progress.next))
    return Replication.replicateTo(step, from)
  }
  const rest = inflight.filter(({ last }) => last > Math.min(verifiedTo, next.commit))
  if (rest.length === inflight.length) return
  const opened = Progresses.copy(progress)
  opened.inflight = rest
  opened.inflightBytes = rest.reduce((sum, { bytes }) => sum + bytes, 0)
  opened.intake = Window.acknowledged(next, intake, inflightBytes - opened.inflightBytes)
  opened.passedBytes = passedBytes + inflightBytes - opened.inflightBytes
  Steps.setProgress(next, from, opened)
  Replication.replicateTo(step, from)
}
