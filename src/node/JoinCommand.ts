/**
 * The shell command that starts a new node, as it is shown in messages to operators. The operator
 * replaces the words in capitals: `REDIS-PORT` is the port on which a member serves Redis clients,
 * and `PEER-PORT` the port on which the other nodes reach the new one.
 */
import type { NodeId } from "../raft/Event.ts"

const text = (id: string, more: string): string =>
  `raftcache --id ${id} --join HOST:REDIS-PORT --listen HOST:PEER-PORT${more} --data EMPTY`

/** Returns the command that starts the node `id` with an empty data folder. */
export const joinAs = (id: NodeId): string => text(id, "")

/** Returns the command that starts a new node, which replaces the member `id`. */
export const replace = (id: NodeId): string => text("NEW", ` --replaces ${id}`)

/** Peers cannot tell an old copy of a folder from an original whose copy has run in its place. */
export const replaceUnlessCopied = (id: string): string =>
  "If a copy of its folder has run elsewhere, as for staging, keep all folders, and see " +
  "docs/recovery.md#locked-out-by-a-copy. " +
  `Otherwise stop that node, and replace it: ${replace(id)}`
