/**
 * The nodes to which a leader sends its log: every member and, for a limited time, removed nodes. A
 * removed node that does not know of its removal would keep starting elections (thesis 4.2.3). So
 * it receives the log until it holds the configuration that removed it, and is then told that it
 * may shut down.
 */
import * as Configurations from "../Configuration.ts"
import type { NodeId } from "../Event.ts"
import type { Dismissed } from "../Message.ts"
import type { Progress } from "../replication/Progress.ts"
import * as Progresses from "../replication/Progress.ts"
import * as StepDown from "../replication/StepDown.ts"
import type { Parting } from "../State.ts"
import type { Draft, Step } from "../Step.ts"
import * as Steps from "../Step.ts"

/** Maximum time for which a removed node still receives the log, in election timeouts. */
export const PARTING_ELECTION_TIMEOUTS = 10

/**
 * Sets up the followers of a new leader: all other members, and the members of earlier
 * configurations in the log. A former member is included because it may not know of its removal.
 */
export const begin = (next: Draft): void => {
  next.progress = {}
  next.parting = {}
  for (const earlier of next.earlierConfigurations) follow(next, Configurations.members(earlier))
  changed(next)
}

/**
 * Adapts the followers to a configuration that has just taken effect. Nodes that remain members
 * keep their progress.
 */
export const changed = (next: Draft): void => {
  const { configuration } = next
  const members = Configurations.members(configuration)
  const removed = Object.keys(next.progress).filter((peer) => !members.includes(peer))
  const until = next.now + PARTING_ELECTION_TIMEOUTS * next.config.electionTimeoutTicks
  const parting: Parting = { index: configuration.index, until }
  // Reset the progress of a node that was removed and added again: it may have lost its data.
  for (const peer of members) if (Object.hasOwn(next.parting, peer)) forget(next, peer)
  follow(next, members)
  next.parting = { ...Object.fromEntries(removed.map((peer) => [peer, parting])), ...next.parting }
}

const follow = (next: Draft, peers: ReadonlyArray<NodeId>): void => {
  const first = next.log.last + 1
  const added = peers.filter((peer) =>
    peer !== next.config.id && !Object.hasOwn(next.progress, peer)
  )
  if (added.length === 0) return
  const progress = added.map((peer): [NodeId, Progress] => [peer, Progresses.unknown(first)])
  next.progress = { ...next.progress, ...Object.fromEntries(progress) }
}

const forget = (next: Draft, peer: NodeId): void => {
  next.progress = without(next.progress, peer)
  next.parting = without(next.parting, peer)
}

const without = <A>(record: Readonly<Record<NodeId, A>>, id: NodeId): Record<NodeId, A> =>
  Object.fromEntries(Object.entries(record).filter(([each]) => each !== id))

/**
 * Returns whether `peer` is a removed node that needs no more heartbeats. There are two cases:
 * - The time limit for sending the log to `peer` has passed.
 * - The removal is committed, and `peer` has stored it. `peer` is told that it may shut down.
 */
export const dismiss = (step: Step, peer: NodeId): boolean => {
  const { next } = step
  if (!Object.hasOwn(next.parting, peer)) return false
  const { index, until } = next.parting[peer]!
  if (next.now >= until) {
    forget(next, peer)
    return true
  }
  if (index > next.commit || (next.progress[peer]?.match ?? 0) < index) return false
  Steps.send(step, peer, { _tag: "Dismissed", term: next.term, index })
  return true
}

/**
 * Handles a leader's message that this node was removed from the cluster, and reports the removal.
 * Ignores the message if this node has been added again since.
 */
export const dismissed = (step: Step, from: NodeId, { index }: Dismissed): void => {
  StepDown.heardFromLeader(step, from)
  const { next: { config, configuration } } = step
  if (configuration.index < index || Configurations.isMember(configuration, config.id)) return
  Steps.observe(step, { _tag: "Removed", index })
}
