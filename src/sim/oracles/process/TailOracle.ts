/**
 * Checks that a node keeps no more of its log in memory than it may, and no less than it must
 * (raft/LogTail.ts). What it reads back is checked like any entry that it sends or applies.
 */
import type { Event } from "../../../raft/Event.ts"
import * as Log from "../../../raft/Log.ts"
import * as EffectiveConfiguration from "../../../raft/membership/EffectiveConfiguration.ts"
import type { State } from "../../../raft/State.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle } from "./StepOracle.ts"

export const make = (world: World): StepOracle => ({
  check: ({ after, before, event }) => {
    const wrong = wrongIn(after) ?? keptUnreadable(after, event)
    if (wrong !== undefined) world.violate("tail-is-bounded", `${after.config.id} ${wrong}`)
    mark(world, before, event)
  }
})

const wrongIn = ({ commit, config, log, role, stable }: State): string | undefined => {
  const { tailBytes } = config.limits
  if (tailBytes === Infinity) return undefined
  if (log.unloaded > Math.max(stable, log.base.index)) {
    return `has unloaded entry ${log.unloaded}, which is not durable`
  }
  const upTo = role === "Leader" ? Math.min(commit, stable) : stable
  const bytes = Log.rangeBytes(log, log.unloaded + 1, upTo)
  return bytes > tailBytes ? `keeps ${bytes} bytes of its log, not ${tailBytes}` : undefined
}

const keptUnreadable = (state: State, event: Event): string | undefined => {
  const { applied, applying, log, now, snapshots: { retryAt, taking } } = state
  if (event._tag !== "EntriesNotRead" || state.role !== "Leader") return undefined
  const mayWait = applied < applying || taking !== undefined || now < retryAt
  if (mayWait || event.from > applied || event.from <= log.base.index) return undefined
  // A new member takes no snapshot until it has applied a configuration.
  if (EffectiveConfiguration.asOf(state, applied).voters.length === 0) return undefined
  return `takes no snapshot, although it cannot read entry ${event.from}`
}

const mark = ({ marks }: World, { config, log }: State, event: Event): void => {
  if (event._tag === "EntriesNotRead") marks.hit("unreadable entry replaced by a snapshot")
  if (event._tag !== "EntriesRead") return
  const last = event.entries.at(-1)
  if (last === undefined || !Log.has(log, last)) marks.hit("read of the log overtaken")
  else if (event.reader === config.id) marks.hit("entries read back to be applied")
  else marks.hit("entries read back for a follower")
}
