/**
 * How a node recovers after a power cut if logs are synced only once a second
 * (`Configuration.SyncMode`). The node may have lost entries that it had acknowledged. Some of them
 * may be committed, because the leader counted the node's acknowledgement. If the node helped to
 * elect a candidate that also lacks these entries, the entries could be lost on all nodes.
 *
 * So the node's vote is conditional at first: it counts only if all voters vote for the candidate.
 * After its restart, the node asks the leader for the leader's last index. The vote counts fully
 * again when the node has the leader's log up to that index. The node then has every entry that it
 * had acknowledged to this leader, and every entry committed before this leader was elected.
 * "Viewstamped Replication Revisited", section 4.3, lets a node recover in the same way.
 *
 * If a majority of the voters lose power at once, a candidate needs the votes of all voters. So the
 * node with the most up-to-date log wins, and every committed entry that is still on any disk is
 * kept.
 */
import * as EntryId from "../EntryId.ts"
import type { NodeId } from "../Event.ts"
import * as Log from "../Log.ts"
import type { RejoinRequest, RejoinResponse } from "../Message.ts"
import * as Progresses from "../replication/Progress.ts"
import * as Replication from "../replication/Replication.ts"
import type { Draft, Step } from "../Step.ts"
import * as Steps from "../Step.ts"
import type { Vote } from "./Quorum.ts"

/**
 * The kind of vote that this node can grant now: a full one, or a conditional one while it may lack
 * entries.
 */
export const grantOf = ({ rejoining }: Draft): Vote =>
  rejoining === undefined ? true : "Conditional"

/** The field that a reply to a vote request needs if this node grants only a conditional vote. */
export const conditionOf = (
  { rejoining }: Draft,
  granted: boolean
): { readonly isConditional?: true } =>
  granted && rejoining !== undefined ? { isConditional: true } : {}

/**
 * Asks the leader for its last index, unless this leader has already answered. This node grants
 * full votes again when its log reaches that index. Called for each heartbeat, so that a lost
 * request is sent again.
 */
export const heartbeat = (step: Step, leader: NodeId): void => {
  const { rejoining, term } = step.next
  if (rejoining !== undefined && rejoining.goal?.term !== term) ask(step, leader)
}

/**
 * Tells the leader where the log of this node ends. Called when the leader has sent an append that
 * does not match this log: the leader may not know that this node has lost entries.
 */
export const rejected = (step: Step, leader: NodeId): void => {
  if (step.next.rejoining !== undefined) ask(step, leader)
}

const ask = (step: Step, leader: NodeId): void => {
  const { config, log, term } = step.next
  Steps.send(step, leader, {
    _tag: "RejoinRequest",
    term,
    process: config.process ?? 0,
    last: Log.lastId(log)
  })
}

/**
 * Answers a follower's `RejoinRequest`. If the follower has lost entries that it had acknowledged,
 * the leader resets what it knows about the follower's log. Entries that are already committed stay
 * committed.
 */
export const requested = (
  step: Step,
  from: NodeId,
  { last, process }: RejoinRequest
): void => {
  const { next } = step
  const progress = next.progress[from]
  if (progress === undefined) return
  const { index } = Log.lastPossibleMatch(next.log, last)
  if (progress.match > index) {
    const { answeredAt, awaited, round } = progress
    next.progress = {
      ...next.progress,
      [from]: { ...Progresses.unknown(index + 1), answeredAt, awaited, round }
    }
  }
  Steps.send(step, from, {
    _tag: "RejoinResponse",
    term: next.term,
    process,
    last: next.log.last
  })
  Replication.replicateTo(step, from)
}

export const answered = ({ next }: Step, { last, process, term }: RejoinResponse): void => {
  if (next.rejoining === undefined || process !== (next.config.process ?? 0)) return
  if (next.rejoining.goal?.term !== term) next.rejoining = { goal: EntryId.make(term, last) }
}

/**
 * Lets this node grant full votes again when it holds the log up to the index that the leader has
 * reported. Called at the end of every `Raft.step`.
 */
export const proceed = (step: Step): void => {
  const { rejoining, role, stable, term, verifiedTo } = step.next
  const goal = rejoining?.goal
  if (goal === undefined || goal.term !== term || role !== "Follower") return
  if (Math.min(stable, verifiedTo) >= goal.index) end(step)
}

/**
 * Ends the recovery of a node that has become the leader: its own log now decides what is
 * committed, so it lacks nothing.
 */
export const elected = (step: Step): void => {
  if (step.next.rejoining !== undefined) end(step)
}

const end = (step: Step): void => {
  step.next.rejoining = undefined
  Steps.observe(step, { _tag: "Rejoined", term: step.next.term })
}
