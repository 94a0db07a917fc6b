/**
 * Error replies for requests that were not executed, or whose outcome is unknown. Clients decide by
 * the first word whether to try again.
 */
import type { Refused } from "../../node/Node.js"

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
    "read; ask another member",
  Stopping: "CLUSTERDOWN This node is stopping: the command was not executed; ask another member"
}
