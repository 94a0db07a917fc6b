/** What holds for a request both at a node (node/Node.ts) and in a client. */
import type { ReadMode } from "../api/Data.ts"
import * as MemoryShares from "../base/MemoryShares.ts"

export const readModes: ReadonlyArray<ReadMode> = ["linearizable", "lease", "local", "stale"]

/** The default of the option `requestTimeout`. */
export const REQUEST_TIMEOUT_MILLIS = 5_000

/**
 * The name of the connections of `raftcache import`, which `--request-timeout` and
 * `--leaderless-timeout` spare.
 */
export const IMPORT_NAME = "raftcache-import"

/** Maximum number of keys that one blocking command waits for. */
export const WAITED_KEYS_LIMIT = 10_000

/** Maximum number of pending writes. Further ones are refused. */
export const PENDING_WRITES = 65_536

/** Maximum size of the pending writes. A node with little memory has a lower limit. */
export const PENDING_BYTES = MemoryShares.ample.queueBytes

/** See `Status.hasDiverged`. */
export const DIVERGED = {
  _tag: "Refused",
  reason: "Behind",
  busy: "this node has counted a script otherwise than the leader, and applies nothing more. " +
    "Follow docs/recovery.md#replicas-differ"
} as const

/** Adds to the text of a refusal what the node is busy with. */
export const explain = (text: string, { busy }: { readonly busy?: string | undefined }): string =>
  busy === undefined
    ? text
    : `${text}. Requests ${busy === DIVERGED.busy ? "fail" : "wait"}, because ${busy}`
