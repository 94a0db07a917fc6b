/**
 * How long a node waits for its own disk before it starts no elections, or steps down as the
 * leader. These times affect only availability. The safety rule is in Durability.ts.
 */
import { MAX_WAIT_TIMEOUTS } from "../Limits.ts"
import type { State } from "../State.ts"
import * as Quorum from "./Quorum.ts"

/**
 * The tick from which the disk counts as stalled: one election timeout after the oldest pending
 * write was requested. A node with a stalled disk starts no elections, because it should not become
 * the leader.
 */
export const stalledAt = ({ config, writes }: State): number =>
  (writes[0]?.since ?? Infinity) + config.electionTimeoutTicks

/**
 * How long a leader waits for a write to its own disk before it steps down, in election timeouts.
 * While it waits, it cannot answer client writes. But if it steps down, no node can answer them
 * until a new leader is elected, which takes one or two election timeouts. So if the disk stalls
 * only briefly, clients wait less when the leader does not step down.
 */
const LEADER_STALL_TIMEOUTS = 3

/** The tick from which the oldest pending write has taken too long for a leader. */
export const leaderStalledAt = ({ config, writes }: State): number =>
  (writes[0]?.since ?? Infinity) + LEADER_STALL_TIMEOUTS * config.electionTimeoutTicks

/**
 * Number of election timeouts by which the leader's disk may recover later than the other disks,
 * after a shared stall.
 */
const RECOVERY_TIMEOUTS = 2

/**
 * Maximum number of ticks that are added to the leader's time to recover. Nodes that run ahead do
 * not defer their syncs in step, so in overload the leader's disk may be a whole sync behind. The
 * disk then gets twice the time, within this limit.
 */
const DEFERRED_SYNC_TICKS = 60

const isOutOfStep = (state: State): boolean =>
  state.config.limits.aheadBytes > 0 && state.configuration.sync === "everysec"

const recoveryTicks = (state: State): number => {
  const ticks = RECOVERY_TIMEOUTS * state.config.electionTimeoutTicks
  return ticks + (isOutOfStep(state) ? Math.min(ticks, DEFERRED_SYNC_TICKS) : 0)
}

/**
 * Bytes of a write for which the leader's disk gets one more election timeout. Followers get a
 * large batch in parts, and store the last ones without a sync. The leader writes the batch at
 * once, and waits for the sync.
 */
const BYTES_PER_TIMEOUT = 2 << 20

const largeWriteTimeouts = (state: State): number =>
  isOutOfStep(state) ? Math.floor((state.writes[0]?.bytes ?? 0) / BYTES_PER_TIMEOUT) : 0

/**
 * The earliest tick at which the leader may have to step down, because its oldest pending write is
 * not durable. Another leader would need a majority of working disks. While there is none, this
 * leader stays for a bounded time, because it can still confirm reads. A silent voter counts as
 * working, because another leader might reach it.
 */
export const stepDownAt = (state: State): number => {
  const { config: { electionTimeoutTicks, id }, configuration, now, progress, writes } = state
  const more = Math.min(largeWriteTimeouts(state), MAX_WAIT_TIMEOUTS - LEADER_STALL_TIMEOUTS)
  const earliestAt = leaderStalledAt(state) + more * electionTimeoutTicks
  if (now < earliestAt) return earliestAt
  const workingTicks = Quorum.reached(
    configuration,
    (voter) => voter === id ? 0 : now - (progress[voter]?.storingAt ?? -Infinity)
  )
  const latestAt = writes[0]!.since + MAX_WAIT_TIMEOUTS * electionTimeoutTicks
  return Math.min(now - workingTicks + recoveryTicks(state), latestAt)
}
