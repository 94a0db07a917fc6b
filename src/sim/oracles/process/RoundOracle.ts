/**
 * Checks that a follower which a round for reads has left out gets a later round in time. That
 * bounds how long another follower that stalls can delay the reads.
 */
import type { NodeId } from "../../../raft/Event.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle } from "./StepOracle.ts"

export const make = (world: World): StepOracle => {
  /** By voter: when the first round began that it has not been sent, in ticks. */
  const leftOutAt = new Map<NodeId, number>()
  return {
    check: ({ actions, after: { config, configuration, now, role, round }, before, event }) => {
      if (role !== "Leader" || configuration !== before.configuration) return leftOutAt.clear()
      if (round > before.round && before.role === "Leader") {
        for (const voter of configuration.voters) {
          const isAsked = voter === config.id ||
            actions.some((action) =>
              action._tag === "Send" && action.to === voter && action.message._tag === "Heartbeat"
            )
          if (isAsked) leftOutAt.delete(voter)
          else if (!leftOutAt.has(voter)) leftOutAt.set(voter, now)
        }
        if (leftOutAt.size > 0) world.marks.hit("round went only to a majority")
      }
      for (const [voter, at] of event._tag === "Tick" ? leftOutAt : []) {
        if (now - at < config.limits.narrowRoundTicks) continue
        world.violate(
          "rounds-reach-all",
          `${config.id} has left out ${voter} for ${now - at} ticks`
        )
      }
    }
  }
}
