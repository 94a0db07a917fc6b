/**
 * Keeps only the tail of the log in memory (`Limits.tailBytes`). Older entries are unloaded, and
 * read back from the disk for a *reader* that needs them: a follower that is behind, or this node
 * when it applies them. Each reader has at most one read under way, or the result of one.
 *
 * The log may change during a read. But term and index identify an entry (thesis 3.5), so what was
 * read is valid exactly if the log has these.
 */
import type { Entry } from "./Entry.ts"
import * as Entries from "./Entry.ts"
import type { Index } from "./EntryId.ts"
import type { EntriesNotRead, EntriesRead, NodeId } from "./Event.ts"
import * as Log from "./Log.ts"
import * as Window from "./replication/Window.ts"
import type { Draft, Step } from "./Step.ts"

/** One read for a follower takes this part of the largest window that it can have. */
const READ_FRACTION = 1 / 4

/**
 * Number of election timeouts after which a failed read is tried again. The snapshot that should
 * replace it may never come: it waits for the current entry, which may wait for that follower.
 */
const REREAD_TIMEOUTS = 10

/** By reader. */
export type ReadBack = Readonly<Record<NodeId, ReadonlyArray<Entry> | "Reading">>

/** Like `Log.slice`. If the entries must be read first, asks for them and returns none. */
export const slice = (
  step: Step,
  reader: NodeId,
  from: Index,
  upTo: Index,
  limitBytes: number
): ReadonlyArray<Entry> => {
  const { log, readBack } = step.next
  if (from > log.unloaded) return Log.slice(log, from, upTo, limitBytes)
  const held = Object.hasOwn(readBack, reader) ? readBack[reader]! : []
  if (held === "Reading") return []
  const entries: Array<Entry> = []
  for (let index = from, bytes = 0; index <= upTo; index++) {
    const entry = validAt(log, held, index)
    if (entry === undefined) {
      // The next read overlaps with the use of these entries.
      request(step, reader, index)
      break
    }
    bytes += Entries.sizeBytes(entry)
    if (bytes > limitBytes && entries.length > 0) break
    entries.push(entry)
  }
  return entries
}

/** The one of the consecutive `entries` at `index`, unless `log` has another one there. */
export const validAt = (
  log: Log.Log,
  entries: ReadonlyArray<Entry>,
  index: Index
): Entry | undefined => {
  const entry = entries[index - (entries[0]?.index ?? index)]
  return entry?.term === log.termAt(index) ? entry : undefined
}

const hold = (next: Draft, reader: NodeId, held: ReadBack[NodeId]): void => {
  next.readBack = { ...next.readBack, [reader]: held }
}

const request = ({ actions, next }: Step, reader: NodeId, from: Index): void => {
  const { rereadAt = Infinity, unreadable } = next.snapshots
  const isWanted = from <= next.log.unloaded && (from > unreadable || next.now >= rereadAt)
  hold(next, reader, isWanted ? "Reading" : [])
  if (!isWanted) return
  const isFollower = Object.hasOwn(next.progress, reader)
  const wantedBytes = isFollower ? READ_FRACTION * Window.shareBytes(next) : 0
  actions.push({ _tag: "ReadEntries", reader, from, ...wantedBytes > 0 && { wantedBytes } })
}

export const read = (next: Draft, { entries, reader }: EntriesRead): void =>
  hold(next, reader, entries)

/** A snapshot must replace an applied entry that cannot be read (snapshots/LogCompaction.ts). */
export const notRead = (next: Draft, { from, reader }: EntriesNotRead): void => {
  hold(next, reader, [])
  if (from > next.applied) return
  const unreadable = Math.max(from, next.snapshots.unreadable)
  const rereadAt = next.now + REREAD_TIMEOUTS * next.config.electionTimeoutTicks
  next.snapshots = { ...next.snapshots, unreadable, rereadAt }
}

/** Forgets what was read, because its reader may have gone. */
export const compacted = (next: Draft): void => {
  const reading = Object.entries(next.readBack).filter(([, held]) => held === "Reading")
  next.readBack = Object.fromEntries(reading)
}

/**
 * Unloads half of a tail that is full. Entries that are not durable stay. So do those that this
 * leader has not committed: they have a limit of their own, which needs their exact sizes.
 */
export const trim = (next: Draft): void => {
  const { commit, config: { limits: { tailBytes } }, log, role, stable } = next
  const bytes = log.loadedBytes - (role === "Leader" ? next.uncommittedBytes : 0)
  if (bytes <= tailBytes) return
  const upTo = role === "Leader" ? Math.min(stable, commit) : stable
  next.log = log.unload(bytes - tailBytes / 2, upTo)
}
