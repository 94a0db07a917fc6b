/**
 * Limits the number of clients to what the system's limit on open files permits: each connection
 * needs a file descriptor. Descriptors for the node's log and its peers are reserved, as Redis
 * does.
 */
import { Effect } from "effect"
import * as FileSystem from "node:fs"
import { UNIDENTIFIED_LIMIT } from "../../live/tcp/TcpListener.ts"
import { MEMBERS_LIMIT } from "../../service/Members.ts"

/**
 * Number of files reserved for the data folder: the log, snapshots that are written, sent and
 * received, and the small files beside them.
 */
const DATA_FILES = 16

/**
 * Number of files reserved for connections between nodes: one to and one from each member, and
 * accepted connections that have not yet told which node they come from.
 */
const PEER_FILES = 2 * MEMBERS_LIMIT + UNIDENTIFIED_LIMIT

export interface Files {
  /** Maximum number of files that this process may have open. */
  readonly limit: number
  readonly open: number
}

/**
 * Returns how many files this process has open and may open; undefined on systems without `/proc`.
 */
const read = (): Files | undefined => {
  try {
    const limits = FileSystem.readFileSync("/proc/self/limits", "utf8")
    const limit = Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Infinity)
    return { limit, open: FileSystem.readdirSync("/proc/self/fd").length }
  } catch {
    return undefined
  }
}

/**
 * Returns the maximum number of clients, given the process's limit on open files and how many are
 * open now. Some of the remaining files are reserved for the data folder and for connections
 * between nodes. Clients get at least half of the remaining files, because a node rarely needs all
 * that are reserved.
 */
export const clientsWithin = ({ limit, open }: Files): number => {
  const free = limit - open
  return Math.max(1, free - DATA_FILES - PEER_FILES, Math.floor(free / 2))
}

/**
 * Returns the `wanted` number of clients if the limit on open files permits it. Otherwise logs a
 * warning and returns the number that it permits.
 */
export const limitClients = (wanted: number): Effect.Effect<number> =>
  Effect.suspend(() => {
    const files = read()
    const allowed = files === undefined ? wanted : clientsWithin(files)
    if (files === undefined || allowed >= wanted) return Effect.succeed(wanted)
    const needed = wanted + files.open + DATA_FILES + PEER_FILES
    return Effect.as(
      Effect.logWarning(
        `this node accepts at most ${allowed} Redis clients instead of ${wanted}, because the ` +
          `system lets this process open only ${files.limit} files. Raise the limit to ` +
          `${needed} (ulimit -n), or lower --max-clients`
      ),
      allowed
    )
  })
