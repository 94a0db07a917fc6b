/** Logs the events of a node for operators, such as elections and changes of the members. */
import { Effect, type LogLevel } from "effect"
import type { TransferFailure } from "../raft/Action.ts"
import type { Configuration } from "../raft/Configuration.ts"
import * as Configurations from "../raft/Configuration.ts"
import type { State } from "../raft/State.ts"
import type { NodeObservation } from "./Input.ts"
import * as JoinCommand from "./JoinCommand.ts"

type Line = readonly [LogLevel.Severity, string]

const info = (text: string): Line => ["Info", text]
const debug = (text: string): Line => ["Debug", text]

export class NodeLog {
  /** Whether this node was the leader at the last event. */
  #isLeader = false
  /** The last committed configuration passed to `report`. */
  #committed: Configuration = Configurations.none

  /**
   * Logs an event. A change of leadership is logged at level info, and the steps that lead to it at
   * level debug.
   */
  report(
    { config: { id }, role, term }: State,
    event: Exclude<NodeObservation, { readonly _tag: "Removed" }>
  ): Effect.Effect<void> {
    return Effect.forEach(
      this.#lines(event),
      ([level, text]) =>
        Effect.annotateLogs(Effect.logWithLevel(level)(text), { node: id, role, term }),
      { discard: true }
    )
  }

  #lines(event: Exclude<NodeObservation, { readonly _tag: "Removed" }>): ReadonlyArray<Line> {
    switch (event._tag) {
      case "BecameLeader":
        this.#isLeader = true
        return [info("is now the leader")]
      case "LeaderKnown":
        return [info(`this node accepts ${event.leader} as leader`)]
      case "BecameFollower": {
        const wasLeader = this.#isLeader
        this.#isLeader = false
        return wasLeader
          ? [info(`is no longer the leader: ${event.why}`)]
          : [debug(`is a follower without a leader: ${event.why}`)]
      }
      case "BecamePreCandidate":
        return [debug("has not heard from a leader, and asks for pre-votes")]
      case "BecameCandidate":
        return [debug("asks for votes to become leader")]
      case "Truncated":
        return [debug(
          `removes uncommitted entries ${event.from} to ${event.to}, which the leader does not have`
        )]
      case "Compacted":
        return [debug(
          `wrote a snapshot up to entry ${event.snapshot} and removed entries up to ${event.upTo}`
        )]
      case "Streaming":
        return [info(`${event.to} is far behind: sending it the snapshot up to ${event.snapshot}`)]
      case "Installed":
        return [info(`loaded the leader's snapshot up to entry ${event.snapshot}, to catch up`)]
      case "ConfigurationChanged":
        return this.#membersChanged(event)
      case "TransferBegun":
        return [info(`transferring leadership to ${event.to}`)]
      case "Transferred":
        return [info(`transferred leadership to ${event.to}`)]
      case "TransferAbandoned":
        return [info(`could not transfer leadership to ${event.to}: ${failures[event.why]}`)]
      case "Rejoined":
        return [
          info(
            "this node has caught up after a possible loss of entries: its vote counts " +
              "normally again"
          )
        ]
      case "MayHaveLostEntries":
        return [[
          "Warn",
          "a majority of the members lost power. The cluster continues with the most complete " +
          "log that is left, but writes of the last second before the power cut may be lost"
        ]]
      case "FollowerWentBack":
        return [[
          "Error",
          `${event.peer} has acknowledged the entries up to ${event.acknowledged}, but no longer ` +
          "has all of them: its data folder went back in time, and is refused from now on. " +
          JoinCommand.replaceUnlessCopied(event.peer)
        ]]
      case "LongTrial":
        return [["Warn", `requests wait, because ${event.description}`]]
      case "UndecodableMessage":
        return [[
          "Error",
          `cannot decode messages from ${event.from}. Run the same raftcache version on every node`
        ]]
    }
  }

  #membersChanged(
    { configuration, isCommitted }: Extract<
      NodeObservation,
      { readonly _tag: "ConfigurationChanged" }
    >
  ): ReadonlyArray<Line> {
    const members = `${Configurations.describe(configuration)} (entry ${configuration.index}, ` +
      `feature level ${Configurations.featureLevel(configuration)})`
    if (!isCommitted) return [debug(`members are about to change to ${members}`)]
    const promoted = this.#committed.learners.filter((id) => configuration.voters.includes(id))
    this.#committed = configuration
    return [
      ...promoted.map((id) => info(`${id} has caught up, and now has a vote`)),
      info(`members are now ${members}`)
    ]
  }
}

/**
 * Why leadership was not transferred. Only the last three reasons can end a transfer that has
 * begun.
 */
const failures: Readonly<Record<TransferFailure, string>> = {
  UnderWay: "another transfer is in progress",
  AlreadyLeads: "it is the leader already",
  NoVoter: "it is not a voting member",
  NobodyElse: "no other member answers",
  Unreachable: "it does not answer",
  TimedOut: "it did not take over in time",
  OtherLeader: "another node was elected"
}

/**
 * Logs an error if this node is not a member according to its own Raft log. A removed node may
 * never be told to stop, because the members may have forgotten it.
 */
export const warnIfRemoved = ({ config: { id }, configuration }: State): Effect.Effect<void> => {
  const members = Configurations.members(configuration)
  if (members.length === 0 || members.includes(id)) return Effect.void
  return Effect.logError(
    `${id} is not a member of the cluster according to its log: members are ` +
      `${
        members.join(", ")
      }. If it was removed, stop it; to add it again, start it with an empty ` +
      `data folder: ${JoinCommand.joinAs(id)}`
  )
}

/**
 * Warns if this node may have lost entries in a power cut or a failed sync. Until the node has
 * caught up, its vote counts only in a unanimous election.
 */
export const warnIfIncomplete = ({ log, rejoining }: State): Effect.Effect<void> =>
  rejoining === undefined ? Effect.void : Effect.logWarning(
    "this machine may have lost power, or an fsync of the log has failed. The log is synced " +
      `once a second, so it may lack entries after ${log.last}. Until the node has caught up ` +
      "with a leader, its vote counts only if all members vote for the same node"
  )
