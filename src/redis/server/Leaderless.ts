/**
 * A node that has had no leader for long may be cut off, while the other nodes work. Client
 * libraries look for another node only when their connection ends, so the node ends the connections
 * that need a leader (docs/adr/0054-leaderless-nodes.md).
 */
import { namesKeys } from "../../contract/KeyPositions.js"
import { TICK_MILLIS } from "../../node/Ticker.js"
import * as Configurations from "../../raft/Configuration.js"
import * as Quorum from "../../raft/election/Quorum.js"
import { IMPORT_NAME } from "../../service/RequestRules.js"
import type { Client } from "../commands/Command.js"
import type { Request } from "./Request.js"
import { CHECK_MILLIS } from "./ServerContext.js"
import type { Shared } from "./ServerContext.js"

export const DEFAULT_TIMEOUT_MILLIS = 5_000

/** An ordinary election, even with split votes, ends within so many election timeouts. */
const LEAST_ELECTION_TIMEOUTS = 5

/** What a connection has used so far. One stale read shows that it has a use without a leader. */
export type Use = "Nothing" | "Leader" | "StaleReads"

export const useAfter = (use: Use, { command, kind, plan }: Request, client: Client): Use => {
  if (use === "StaleReads" || kind === "Local" || kind === "Task") return use
  if (kind !== "Read") return "Leader"
  if ((plan.reads ?? client.reads) === "stale") return "StaleReads"
  // Operators' commands ask whether there is a leader with RAFT READ LINEARIZABLE DBSIZE.
  return plan.reads !== undefined && command !== undefined && !namesKeys(command) ? use : "Leader"
}

/** `connect` finds another node by itself, and `import` would fail without its connections. */
export const mustLeave = (use: Use, { caching, link, name, reads }: Client): boolean =>
  link === undefined && name !== IMPORT_NAME && reads !== "stale" && use !== "StaleReads" &&
  (use === "Leader" || caching?.mode !== undefined)

export const electionMillis = ({ node }: Shared): number =>
  node.state().config.electionTimeoutTicks * TICK_MILLIS

export const delayMillis = (shared: Shared, timeoutMillis = DEFAULT_TIMEOUT_MILLIS): number =>
  Math.max(timeoutMillis, LEAST_ELECTION_TIMEOUTS * electionMillis(shared))

const mayHaveQuorumElsewhere = ({ node, server: { endpoints } }: Shared): boolean => {
  const { config, configuration } = node.state()
  const mayRun = (id: string): boolean => id !== config.id && endpoints.isRefusing?.(id) !== true
  return Quorum.isMajority(configuration, Configurations.voters(configuration).filter(mayRun))
}

/**
 * Returns a function to call every `CHECK_MILLIS`. It counts its calls, so that a pause of this
 * process does not count. It ends connections after each delay, because clients may come back.
 */
export const make = (
  shared: Shared,
  connections: Iterable<{ readonly sendAway: () => boolean }>,
  timeoutMillis: number
): () => void => {
  const { node, server } = shared
  let episode = { losses: 0, millis: 0, isLogged: false }
  return () => {
    const losses = node.leaderLosses?.() ?? 0
    if (timeoutMillis === 0 || losses === 0 || node.state().leader !== undefined) return
    if (losses !== episode.losses) episode = { losses, millis: 0, isLogged: false }
    else episode.millis = mayHaveQuorumElsewhere(shared) ? episode.millis + CHECK_MILLIS : 0
    const delay = delayMillis(shared, timeoutMillis)
    if (episode.millis < delay) return
    episode.millis = 0
    const { length } = [...connections].filter((connection) => connection.sendAway())
    if (length === 0 || episode.isLogged) return
    episode.isLogged = true
    server.warn(
      `closing the Redis connections that need a leader (${length} now), so that their clients ` +
        `try another node: this node has had no leader for ${
          delay / 1_000
        } s. Check its network. ` +
        "To keep the connections, set --leaderless-timeout (or leaderlessTimeout) to 0"
    )
  }
}
