/**
 * Checks what a node assumes about its log: up to which entry the log is durable, and up to which
 * entry it matches the log of the leader. These assumptions are checked directly, because a wrong
 * assumption has visible effects only if other faults happen as well.
 */
import * as Log from "../../raft/Log.ts"
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { DurableState } from "./DurableState.ts"

/**
 * Checks that a node is right about how much of its log is durable, and how much matches the
 * leader's log. `leaderLog` is undefined if no leader of the node's term is known.
 */
export const check = (
  world: World,
  node: number,
  before: State | undefined,
  state: State,
  durable: DurableState,
  leaderLog: Log.Log | undefined
): void => {
  const { commit, log, role, stable, term, verifiedTo } = state
  const believes = (what: string): void =>
    world.violate("sound-belief", `${nodeId(node)} in term ${term} ${what}`)
  const isHeld = stable <= log.last && durable.termAt(stable) === Log.termAt(log, stable)
  if (stable >= log.base.index && !isHeld) {
    believes(`believes that its log is durable up to ${stable}, but the log on disk differs`)
  }
  const isProven = role === "Follower" && verifiedTo > commit && leaderLog !== undefined
  if (isProven && verifiedTo > leaderLog.base.index) {
    if (Log.termAt(leaderLog, verifiedTo) !== Log.termAt(log, verifiedTo)) {
      believes(`believes that its log equals its leader's up to ${verifiedTo}, but they differ`)
    }
  }
  const hasRejoined = before?.rejoining !== undefined && state.rejoining === undefined
  const missing = role === "Follower" && hasRejoined && leaderLog !== undefined
    ? durable.lost.find(({ index, term }) =>
      index > leaderLog.base.index && Log.termAt(leaderLog, index) === term &&
      durable.termAt(index) !== term
    )
    : undefined
  if (missing !== undefined) {
    believes(`believes that it has caught up, but lacks entry ${missing.index} of the leader's log`)
  }
  const isSameCampaign = role === "Candidate" && before?.role === role && before.term === term
  if (isSameCampaign && before.log.last !== log.last) {
    believes("has changed its log while it is a candidate")
  }
  if (before !== undefined && state.snapshots.latest.id.index < before.snapshots.latest.id.index) {
    believes("has gone back to an older snapshot")
  }
}
