/**
 * Error replies for requests that were not executed, or whose outcome is unknown. Clients decide by
 * the first word whether to try again.
 */
import type { Refused } from "../../node/Node.ts"
import { explain } from "../../service/RequestRules.ts"

/**
 * The reply to a write that may or may not have been executed. Clients match this text: never
 * change it.
 */
export const UNKNOWN_OUTCOME = "UNKNOWN write outcome unknown"

export const NO_AUTHENTICATION = "NOAUTH Authentication required."

/**
 * The replies to requests that were not executed, by reason. Cluster clients wait and try again
 * when they receive these error codes.
 */
export const REFUSALS: Readonly<Record<Refused["reason"], string>> = {
  NoLeader:
    "CLUSTERDOWN No Raft leader: an election is under way, or no majority of the members can be " +
    "reached. Nothing was read or written. Try again. If this persists, start the stopped members",
  Overloaded: "TRYAGAIN Too many requests are waiting. The command was not executed. " +
    "Try again with fewer concurrent requests",
  Behind: "TRYAGAIN This node is behind the others and has not caught up in time: nothing was " +
    "read or written; ask another member",
  Stopping: "CLUSTERDOWN This node is stopping: the command was not executed; ask another member"
}

/** The outcome of a request that the node was not asked for, because its disk hangs. */
export const HUNG_DISK: Refused = { _tag: "Refused", reason: "Behind" }

/** After a stall of this length, the disk is the cause of all refusals but those of a stop. */
const STALL_MILLIS = 1_000

const STALLED = "The disk of this node is stalled. The command was not executed. Ask another " +
  "member, and check the disk"

/** Clients of Sentinel look for the master after READONLY. */
export const textOf = (refusal: Refused, diskStallMillis: number): string => {
  if (refusal === HUNG_DISK) return `READONLY ${STALLED}`
  const text = REFUSALS[refusal.reason]
  const isOfDisk = diskStallMillis >= STALL_MILLIS && refusal.reason !== "Stopping"
  return explain(isOfDisk ? `${text.split(" ", 1)[0]} ${STALLED}` : text, refusal)
}
