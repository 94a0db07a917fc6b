/**
 * Compares successive states of a node to find noteworthy moments of the Raft protocol, such as a
 * change of leader, and counts them in coverage counters (engine/Marks.ts). Also describes the
 * states for the trace of a run.
 */
import * as Configurations from "../../raft/Configuration.ts"
import * as Quorum from "../../raft/election/Quorum.ts"
import type { Term } from "../../raft/EntryId.ts"
import * as Log from "../../raft/Log.ts"
import * as LeaderLease from "../../raft/reads/LeaderLease.ts"
import * as ReadLease from "../../raft/reads/ReadLease.ts"
import type { Progress } from "../../raft/replication/Progress.ts"
import * as LogCompaction from "../../raft/snapshots/LogCompaction.ts"
import type { State } from "../../raft/State.ts"
import type { Forward } from "../../wire/PeerMessage.ts"
import * as Proposal from "../../wire/Proposal.ts"
import type { Marks } from "../engine/Marks.ts"
import type { Recorder } from "../engine/Recorder.ts"
import type { NodeState } from "../engine/Trace.ts"
import type { Operation } from "../faults/Scenario.ts"

/**
 * Counts the noteworthy moments between `before` and `state`, two successive states of a process.
 * `terms` is the number of terms that have had a leader.
 */
export const mark = (marks: Marks, before: State, state: State, terms: number): void => {
  if (state.role === "Leader" && before.role !== "Leader" && terms > 1) marks.hit("leader changed")
  markSnapshots(marks, before, state)
  if (before.role === "Candidate" && state.role === "PreCandidate") marks.hit("candidate collided")
  markTransfer(marks, before, state)
  markMembers(marks, before, state)
  markLease(marks, before, state)
  markReadLeases(marks, before, state)
  if (state.role === "Leader") return markLeader(marks, state)
  if (before.role !== "Leader" || state.term !== before.term) return
  if (!Configurations.isVoter(state.configuration, state.config.id)) {
    return marks.hit("removed leader stepped down")
  }
  const oldest = before.writes[0]?.since ?? Infinity
  marks.hit(
    state.now - oldest >= state.config.electionTimeoutTicks
      ? "leader deposed: own disk stalled"
      : "leader deposed: no majority answered"
  )
}

/** Counts how a read was served. `state` is the state of the node that served the read. */
export const markRead = (marks: Marks, reads: Operation["reads"], state: State): void => {
  if (reads === "stale") return marks.hit("stale read served")
  if (state.role !== "Leader") marks.hit("read served by a follower")
  if (reads === "local" && ReadLease.isHeld(state)) marks.hit("read served under a read lease")
  if (reads !== "lease") return
  if (LeaderLease.isHeld(state)) marks.hit("lease read served")
  else if (state.role === "Leader") marks.hit("lease read needed a heartbeat round")
}

/**
 * Adds the main fields of a node's state to the hash that shows whether two runs are the same.
 */
export const mix = (recorder: Recorder, { applied, commit, log, role, term }: State): void => {
  recorder.mix(term)
  recorder.mix(role.length)
  recorder.mix(log.last)
  recorder.mix(commit)
  recorder.mix(applied)
}

const markReadLeases = (marks: Marks, before: State, state: State): void => {
  const { barredUntil, live } = state.readGrants
  if (ReadLease.isHeld(state) && !ReadLease.isHeld(before)) marks.hit("read lease held")
  if (barredUntil !== before.readGrants.barredUntil) marks.hit("lagging holder got no read lease")
  if (live.length === 0 || before.role !== "Leader") return
  if (state.role !== "Leader") marks.hit("leader stepped down with read leases granted")
  else if (state.transfer !== undefined) marks.hit("transfer waited for read leases")
  else if (Configurations.isJoint(state.configuration)) marks.hit("change waited for read leases")
}

const markSnapshots = (marks: Marks, before: State, state: State): void => {
  const { latest, taking } = before.snapshots
  const now = state.snapshots
  if (state.log.base.index > before.log.base.index) marks.hit("log compacted")
  if (now.latest !== latest && now.latest.id.index === taking?.id.index) {
    marks.hit("snapshot taken")
  } else if (now.latest.id.index > state.applied && now.latest !== latest) {
    marks.hit("snapshot installed")
    if (before.log.last > before.commit) marks.hit("uncommitted tail met a snapshot")
  }
  if (now.failures > before.snapshots.failures) marks.hit("snapshot failed")
  if (LogCompaction.isPostponed(state) && !LogCompaction.isPostponed(before)) {
    marks.hit("snapshot postponed while a follower catches up")
  }
  const { incoming } = before.snapshots
  if (incoming !== undefined && now.incoming === undefined && now.latest === latest) {
    if (state.commit >= incoming.snapshot.id.index) marks.hit("snapshot not needed after all")
  }
  for (const peer in state.progress) markStream(marks, before.progress[peer], state.progress[peer])
}

/**
 * Called just before a process crashes. Counts the crash if the process was taking, receiving or
 * installing a snapshot.
 */
export const markCrash = (
  marks: Marks,
  state: State | undefined,
  isInstalling: boolean
): void => {
  if (state?.snapshots.taking !== undefined) marks.hit("crash while taking a snapshot")
  if (state?.snapshots.incoming !== undefined) marks.hit("crash while receiving a snapshot")
  if (isInstalling) marks.hit("crash while installing a snapshot")
}

const markStream = (marks: Marks, before: Progress | undefined, now: Progress | undefined) => {
  const [old, stream] = [before?.stream, now?.stream]
  if (old === undefined || stream === undefined) return
  if (old.snapshot !== stream.snapshot) marks.hit("newer snapshot replaced the one being sent")
  else if (stream.isProbing && !old.isProbing && stream.next > 0) {
    marks.hit("sending of a snapshot resumed")
  }
}

const markLease = (marks: Marks, before: State, state: State): void => {
  if (state.role !== "Leader") return
  markShorterLease(marks, before, state)
  if (before.lease.until === 0) return
  if (state.term !== before.term || state.lease.until !== 0) return
  marks.hit(
    LeaderLease.isRevoked(state)
      ? "lease revoked by a transfer"
      : "lease ended by a pause or a clock jump"
  )
}

const markShorterLease = (marks: Marks, before: State, { config, lease }: State): void => {
  if (lease.until === before.lease.until || lease.until === 0) return
  const { electionTimeouts } = before
  const isShorter = Object.values(electionTimeouts).some((ticks) =>
    ticks < config.electionTimeoutTicks
  )
  if (isShorter) marks.hit("leader lease limited by a voter's shorter election timeout")
}

const markMembers = (marks: Marks, before: State, state: State): void => {
  const { configuration: old } = before
  const { configuration: now, log, role, term } = state
  if (old === now) return
  if (now.index < old.index) marks.hit("configuration taken back")
  if (role !== "Leader" || now.index <= old.index) return
  if (Configurations.featureLevel(now) > Configurations.featureLevel(old)) {
    marks.hit("feature level raised")
  }
  const isOther = Log.termAt(log, old.index) !== term && Log.termAt(log, now.index) === term
  if (Configurations.isJoint(now) && !Configurations.isJoint(old)) {
    marks.hit("joint entered")
    if (now.voters.length > 0 && old.learners.length > 0) {
      marks.hit(isOther ? "learner promoted by another leader" : "learner promoted")
      if (old.leaving.length > 0) marks.hit("voter replaced")
    }
  }
  if (Configurations.isJoint(old) && !Configurations.isJoint(now)) {
    marks.hit(isOther ? "joint left by another leader" : "joint left")
  }
}

const markTransfer = (marks: Marks, before: State, state: State): void => {
  const { transfer } = before
  if (transfer === undefined || state.transfer === transfer) return
  if (state.leader === transfer.to) marks.hit("leadership handed over")
  else if (state.role === "Leader" && state.term === transfer.term) marks.hit("transfer abandoned")
}

const markLeader = (
  marks: Marks,
  { commit, configuration, log, progress, reads, stable, term }: State
): void => {
  if (reads.some(({ index }) => index > commit)) {
    marks.hit("read waited for the leader's first commit in its term")
  }
  if (commit === log.last || Log.termAt(log, commit + 1) === term) return
  const held = Quorum.reached(configuration, (voter) => progress[voter]?.match ?? stable)
  if (held <= commit) return
  marks.hit("figure 8: old-term entry on a majority, not committed")
}

/**
 * Whether the states differ in a field that `describe` shows, or in how much of a snapshot the node
 * has received.
 */
export const differ = (before: State | undefined, state: State): boolean =>
  before === undefined || before.role !== state.role || before.term !== state.term ||
  before.leader !== state.leader || before.log !== state.log || before.commit !== state.commit ||
  before.applied !== state.applied || before.snapshots.latest !== state.snapshots.latest ||
  before.snapshots.incoming?.received !== state.snapshots.incoming?.received

/**
 * Describes the state of a node for the trace. `committed` returns the term of a committed entry.
 * It is used for entries that were removed from the log.
 */
export const describe = (
  { applied, commit, leader, log, role, snapshots, term }: State,
  committed: (index: number) => Term | undefined
): NodeState => ({
  role,
  term,
  leader,
  last: log.last,
  commit,
  applied,
  terms: termsOf(log, committed),
  base: log.base.index,
  snapshot: snapshots.latest.id.index
})

/** The terms of all entries, run-length encoded. */
const termsOf = (
  log: Log.Log,
  committed: (index: number) => Term | undefined
): ReadonlyArray<readonly [term: Term, count: number]> => {
  const runs: Array<[term: Term, count: number]> = []
  for (let index = 1; index <= log.last; index++) {
    const term = Log.termAt(log, index) ?? committed(index) ?? 0
    const run = runs.at(-1)
    if (run?.[0] === term) run[1] += 1
    else runs.push([term, 1])
  }
  return runs
}

/** Counts the writes that followers forward to the leader, and how many of them are sent again. */
export class Forwards {
  /** By client and epoch (wire/Proposal.ts): the highest sequence number that was forwarded. */
  readonly #sent = new Map<string, number>()

  mark(marks: Marks, { proposals }: Forward): void {
    marks.hit("follower forwarded a write")
    for (const bytes of proposals) {
      const proposal = Proposal.decode(bytes)
      if (proposal === undefined) continue
      const session = `${proposal.client}/${proposal.epoch}`
      const isAgain = proposal.sequence <= (this.#sent.get(session) ?? 0)
      if (isAgain) marks.hit("forwarded write sent again")
      else this.#sent.set(session, proposal.sequence)
    }
  }
}
