/** Checks that idle nodes hold no data of requests that have been answered. */
import * as Command from "../../contract/Command.ts"
import * as Log from "../../raft/Log.ts"
import * as LogCompaction from "../../raft/snapshots/LogCompaction.ts"
import type { State } from "../../raft/State.ts"
import * as Proposal from "../../wire/Proposal.ts"
import type { World } from "../engine/World.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import type { Host } from "./Host.ts"

export interface Dependencies {
  readonly world: World
  readonly hosts: ReadonlyArray<Host>
  readonly oracles: Oracles
}

/**
 * Checks that `members` hold no data of requests that have been answered. These nodes have had no
 * faults and no requests for a while.
 */
export const check = (
  { hosts, oracles, world }: Dependencies,
  members: ReadonlyArray<number>
): void => {
  const peers = members.map((node) => hosts[node]!.id)
  for (const node of members) {
    const { id, node: service } = hosts[node]!
    const state = oracles.stateOf(node)
    if (state === undefined) continue
    const left = [...requestsLeft(state), ...logLeft(state), ...appendsLeft(state, peers)]
    const questions = service?.status().questions ?? 0
    if (questions > 0) left.push(`${questions} unanswered read-index requests`)
    if (left.length === 0) continue
    world.violate("bounded", `${id} is idle, but still holds ${left.join(", ")}`)
  }
}

/**
 * Whether the leader is due to propose a command by itself within `withinMillis`, such as `Time`
 * (`Chore` in service/StateMachine.ts). Always true while an application holds a lease: leases
 * expire by a monotonic timer (`Chore.elected`), and this check cannot read that timer.
 */
export const isDue = ({ node, replica }: Host, withinMillis: number): boolean => {
  const { chores = [], store } = replica?.machine ?? {}
  const nowMillis = node!.status().nowMillis
  return store?.leases.isEmpty === false ||
    chores.some(({ dueMillis, elected }) =>
      elected === undefined && dueMillis(nowMillis) < nowMillis + withinMillis
    )
}

/** The index of the last `ResetTime` in the leader's log, whether or not it is committed. */
export const lastTimeReset = (
  { hosts, oracles }: Dependencies,
  leader: number
): number | undefined => {
  if (hosts[leader]!.replica?.machine.store === undefined) return undefined
  const { commit, log } = oracles.stateOf(leader)!
  const uncommitted = Log.slice(log, Math.max(commit, log.unloaded) + 1, log.last, Infinity)
    .map((entry) => ({
      index: entry.index,
      command: entry.kind === "Command" ? Proposal.decode(entry.bytes)?.command : undefined
    }))
  return [...oracles.committed, ...uncommitted]
    .findLast(({ command }) => command && Command.decode(command)?._tag === "ResetTime")?.index
}

const requestsLeft = (state: State): ReadonlyArray<string> => {
  const { change, confirmedReads, deferred, forwardedReads, proposals, reads, writes } = state
  const kept = { confirmedReads, deferred, forwardedReads, proposals, reads, writes }
  const left = Object.entries(kept).filter(([, each]) => each.length > 0)
    .map(([name, each]) => `${each.length} ${name}`)
  return change === undefined ? left : [...left, "a change of members"]
}

const logLeft = (state: State): ReadonlyArray<string> => {
  const left: Array<string> = []
  if (state.role === "Leader" && state.uncommittedBytes !== 0) {
    left.push(`${state.uncommittedBytes} uncommitted bytes`)
  }
  const { hold, incoming, latest, taking } = state.snapshots
  if (hold === undefined && state.applied - latest.id.index >= LogCompaction.dueEntries(state)) {
    left.push(`${state.applied - latest.id.index} entries without a snapshot`)
  }
  if (incoming !== undefined || taking !== undefined) left.push("an unfinished snapshot")
  return left
}

const appendsLeft = (
  { progress }: State,
  peers: ReadonlyArray<string>
): ReadonlyArray<string> =>
  peers.flatMap((peer) => {
    const inflight = progress[peer]?.inflight.length ?? 0
    return inflight > 0 ? [`${inflight} unacknowledged appends`] : []
  })
