/**
 * Events that occur while commands are applied: published messages, and changes of keys. Key events
 * are named as in Redis's keyspace notifications
 * (https://redis.io/docs/latest/develop/use/keyspace-notifications). Events depend only on the log,
 * so every replica reports the same events in the same order. The only exception is the event for a
 * read that finds no key: the node that serves the read reports it, but other nodes may not.
 */
import type { Key } from "../../contract/Key.ts"
import type { OnChange } from "../leases/Leases.ts"
import type { TypeName } from "../types/Types.ts"

/**
 * Classes of events that a subscriber can select: the type of the value, or what happened to the
 * key.
 */
export type Class = "generic" | TypeName | "expired" | "evicted" | "new" | "missed"

/**
 * The kind of channel: "channel" for PUBLISH, "shard" for SPUBLISH. Each kind has a separate
 * namespace.
 */
export type Reach = "channel" | "shard"

export interface Message {
  readonly reach: Reach
  readonly channel: Uint8Array
  readonly payload: Uint8Array
  /** Index of the log entry that carries the message. */
  readonly index: number
  /** Whether a script has published it. No reply then tells the number of its receivers. */
  readonly isScripted?: boolean | undefined
}

/**
 * Functions that are called while a command runs. They must not access the store, and must not
 * throw.
 */
export interface Listener {
  readonly published: (message: Message) => void
  readonly notified: (kind: Class, event: string, key: Key, database: number) => void
  readonly leased?: OnChange
  /** Whether the listener has leases that it renews by writes of this node. */
  readonly isRenewing?: (() => boolean) | undefined
  /**
   * Called when a snapshot has replaced the store. The events of the log entries that the snapshot
   * includes are lost.
   */
  readonly skipped?: () => void
}

export type Removal = "Deleted" | "Expired" | "Evicted"

export type Change = "Set" | Removal

/**
 * Notified of every change as it is made. An observer must not change the store, because the log
 * must have the same effects with and without observers.
 */
export interface Observer {
  /** Called when the key has a new value, or was removed. */
  readonly touched: (key: Key, database: number) => void
  /** Called when all keys of one or more databases were deleted or replaced at once. */
  readonly cleared: () => void
  /** Called when all changes of the command at `index` have been reported. */
  readonly applied: (index: number) => void
}
