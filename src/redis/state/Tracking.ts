/**
 * The server's part of client-side caching: notifies clients when keys that they have read change,
 * so that they can cache the values until then
 * (https://redis.io/docs/latest/develop/reference/client-side-caching).
 *
 * Each node does this for its own clients, and replicates nothing: a client reads the store of the
 * node that it is connected to, and all changes reach that store through the log.
 *
 * One rule makes caching safe: if a reply does not show a change yet, the client must receive the
 * reply before the notification of the change. Otherwise it would cache the old value forever. So
 * the keys of a read are recorded when its reply is written, and the client is notified of later
 * changes when its connection is next scheduled (ConnectionTurns.ts). A read that goes through the
 * log shows the state at its own log index, but its reply is written later. If a key changes in
 * between, the client is notified directly after the reply.
 */
import { limitsOf, TrackingTable } from "../../access/replica/TrackingTable.ts"
import type { Key } from "../../contract/Key.ts"
import type { Observer } from "../../kv/store/Events.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { EventLoop } from "../../service/EventLoop.ts"
import { Broadcasts } from "./Broadcasts.ts"
import type { Mode } from "./ClientCaching.ts"
import { ClientCaching, single, unknown } from "./ClientCaching.ts"
import type { Client } from "./ConnectedClient.ts"
import type { Setting } from "./Settings.ts"
import * as Settings from "./Settings.ts"

/**
 * Maximum number of keys that are removed at once from the table of tracked keys. Notifying the
 * clients that have read them takes a few milliseconds.
 */
export const EVICTED_AT_ONCE_LIMIT = 1_000

/** About what V8 takes for a prefix besides its bytes. */
const PREFIX_BYTES = 450

/** Maximum number of keys tracked for one request: recording them takes some milliseconds. */
export const READ_AT_ONCE_LIMIT = 10_000

/**
 * Whether the client has read more than `READ_AT_ONCE_LIMIT` keys at once. If so, this function
 * notifies the client as if all keys had changed.
 */
const hasReadTooMuch = (caching: ClientCaching, count: number): boolean => {
  if (count <= READ_AT_ONCE_LIMIT) return false
  if (caching.isReader) caching.add(single({ key: undefined, change: unknown() }))
  return true
}

export class Tracking implements Observer {
  readonly #store: Store
  readonly #loop: EventLoop["Service"]
  readonly #table: TrackingTable<ClientCaching>
  readonly #broadcasts = new Broadcasts()
  /** Connected clients that have ever sent CLIENT TRACKING ON. */
  readonly #clients = new Set<ClientCaching>()
  /** The log index and the sender of the command that is being applied. */
  #change = unknown()
  /** Whether the command that is being applied has changed anything. */
  #isChanging = false
  /** The log index and the sender of the last command that changed a key. */
  #lastChange = unknown()
  /** Whether `#evict` is scheduled to run again. */
  #isEvicting = false

  constructor(store: Store, loop: EventLoop["Service"], limits = limitsOf(store.shares)) {
    this.#loop = loop
    this.#store = store
    this.#table = new TrackingTable(limits)
  }

  /**
   * The maximum number of tracked keys. Lowering the maximum removes the excess keys without
   * waiting for the next read.
   */
  readonly setting: Setting = Settings.integer(
    "tracking-table-max-keys",
    { min: 0, max: Settings.INTEGER_MAX },
    () => this.#table.keysLimit,
    (keys) => {
      this.#table.keysLimit = keys
      this.#evict()
    }
  )

  get clients(): number {
    return [...this.#clients].filter(({ mode }) => mode !== undefined).length
  }

  /** Number of tracked keys. When one changes, the clients that have read it are notified. */
  get keys(): number {
    return this.#table.size
  }

  /** Number of readers of all tracked keys. A client counts once for each key that it has read. */
  get items(): number {
    return this.#table.items
  }

  get bytes(): number {
    return this.#table.bytes
  }

  get prefixes(): number {
    return this.#broadcasts.size
  }

  /** Enables tracking for the client. New prefixes are added to those that it already has. */
  start(client: Client, mode: Mode): void {
    if (this.#clients.size === 0) {
      this.#store.observers.add(this)
      // Earlier changes were not observed: assume that there were some.
      this.#isChanging = true
    }
    const caching = client.caching ??= new ClientCaching(client)
    this.#clients.add(caching)
    for (const prefix of mode.prefixes ?? []) this.#broadcasts.join(caching, prefix)
    const prefixes = mode.prefixes && new Set([...caching.mode?.prefixes ?? [], ...mode.prefixes])
    caching.mode = { ...mode, prefixes }
    caching.prefixesBytes = 0
    for (const { length } of prefixes ?? []) caching.prefixesBytes += PREFIX_BYTES + length
    caching.isBroken = false
  }

  stop({ caching }: Client): void {
    if (caching === undefined) return
    for (const prefix of caching.mode?.prefixes ?? []) this.#broadcasts.leave(caching, prefix)
    caching.mode = undefined
    caching.prefixesBytes = 0
    caching.isCachingSet = false
    caching.isBroken = false
  }

  disconnected(client: Client): void {
    this.stop(client)
    if (client.caching === undefined) return
    this.#clients.delete(client.caching)
    this.#table.forget(client.caching)
    if (this.#clients.size > 0) return
    this.#store.observers.delete(this)
    this.#table.clear()
  }

  /** Records that the client has read these keys in their current state. */
  read({ caching }: Client, keys: ReadonlyArray<Key>): void {
    if (caching === undefined) return
    const kept = keys.filter((key) => caching.mayCache(key))
    if (hasReadTooMuch(caching, kept.length)) return
    for (const key of kept) this.#remember(caching, key)
  }

  /** Records that the client has read these keys in their state at `index` of the log. */
  readAt({ caching }: Client, keys: Iterable<Key>, index: number): void {
    if (caching === undefined) return
    for (const key of keys) if (caching.mayCache(key)) this.#rememberAt(caching, key, index)
  }

  /**
   * Records the keys that the client's transaction has read. `index` is the transaction's log
   * index. Called right after the transaction's reply is written.
   */
  readIn(
    { caching }: Client,
    { overwritten, read }: Record<"overwritten" | "read", ReadonlySet<Key>>,
    index: number
  ): void {
    if (caching === undefined || hasReadTooMuch(caching, read.size + overwritten.size)) return
    for (const key of read) this.#rememberAt(caching, key, index)
    // A write may have changed nothing. So a client that is not notified here may keep the value.
    const isNotified = caching.isReader && caching.mode?.isNoLoop === false
    for (const key of overwritten) {
      if (!isNotified || this.#isKnownSince(key, index - 1)) this.#rememberAt(caching, key, index)
      else caching.add(single({ key, change: { index, writer: caching } }))
    }
  }

  /**
   * Records that the client sent the command that was just applied at `index`. Must be called
   * before the next entry is applied and before any notification is sent.
   */
  wrote({ caching }: Client, index: number): void {
    if (this.#lastChange.index === index) this.#lastChange.writer = caching
  }

  readonly touched = (key: Key): void => {
    this.#isChanging = true
    const change = this.#change
    for (const reader of this.#table.take(key)) {
      if (reader.isReader) reader.add(single({ key, change }))
    }
    this.#broadcasts.touched(key, change)
  }

  readonly cleared = (): void => {
    this.#isChanging = true
    this.#table.clear()
    const batch = single({ key: undefined, change: this.#change })
    for (const caching of this.#clients) if (caching.mode !== undefined) caching.add(batch)
  }

  readonly applied = (index: number): void => {
    if (!this.#isChanging) return
    this.#isChanging = false
    this.#change.index = index
    this.#lastChange = this.#change
    this.#change = unknown()
  }

  /**
   * Records that the client has read the key. Not needed for clients in broadcasting mode, which
   * are notified of all keys with their prefixes.
   */
  #remember(caching: ClientCaching, key: Key): void {
    if (!caching.isReader) return
    this.#table.add(key, caching)
    this.#evict()
  }

  /**
   * Removes keys beyond the limits from the table, and notifies their readers as if the keys had
   * changed. Only some keys are removed at once and the others soon after, so that lowering the
   * limit by a million keys does not block the event loop.
   */
  #evict(): void {
    for (let count = 0; count < EVICTED_AT_ONCE_LIMIT; count++) {
      const evicted = this.#table.evict()
      if (evicted === undefined) return
      for (const reader of evicted.readers) {
        if (reader.isReader) reader.add(single({ key: evicted.key, change: unknown() }))
      }
    }
    if (this.#isEvicting) return
    this.#isEvicting = true
    this.#loop.afterIo(() => {
      this.#isEvicting = false
      this.#evict()
    })
  }

  #rememberAt(caching: ClientCaching, key: Key, index: number): void {
    if (this.#isKnownSince(key, index)) this.#remember(caching, key)
    else caching.add(single({ key, change: unknown() }))
  }

  /**
   * Whether it is certain that the key has not changed since the log entry at `index`. The store
   * does not record when an absent key was deleted. So an absent key counts as changed if any key
   * has changed since then. As in Redis, a key is tracked by its name in all databases.
   */
  #isKnownSince(key: Key, index: number): boolean {
    if (!this.#isChanging && this.#lastChange.index <= index) return true
    return this.#store.databases.every((database) => {
      const revision = database.revision(key)
      return revision > 0 && revision <= index
    })
  }
}
