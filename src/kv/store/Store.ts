/**
 * The replicated state: the keys, their values, the index of the log entry that last wrote each
 * key, and the log's clock. Commands modify the store in place, because only callers of `freeze`
 * need an earlier state. The state depends only on the log: the same commands at the same indexes
 * give the same store and the same replies, on every node and after every restart.
 *
 * The log's clock is the latest time that a leader has written to the log. A key expires on every
 * node when this clock reaches its expiration time, whatever the local clock says. The same holds
 * for hash fields that have a TTL of their own. Expired keys and fields are removed in batches
 * (Expiry.ts).
 */
import type { Steps } from "../../base/Steps.js"
import { ClientTable } from "../clients/ClientTable.js"
import type { Watched } from "../Command.js"
import type { Key } from "../Key.js"
import { Leases } from "../leases/Leases.js"
import * as Levels from "../Levels.js"
import * as Limits from "../Limits.js"
import * as Layout from "../memory/Layout.js"
import * as PseudoRandom from "../PseudoRandom.js"
import type { DeferredReply } from "../replies/DeferredReply.js"
import { Trials } from "../scripts/Trial.js"
import { typeOf } from "../types/Types.js"
import * as Size from "../values/Size.js"
import type { Collection, CollectionType, Value } from "../values/Value.js"
import type { ChangeHistory } from "./ChangeHistory.js"
import { EditedStrings } from "./EditedStrings.js"
import type { Class, Listener, Observer, Removal } from "./Events.js"
import * as Expiry from "./Expiry.js"
import { HitCounts } from "./HitCounts.js"
import type { KeyRecord } from "./KeyRecord.js"
import { Keys } from "./Keys.js"
import type { KeysView } from "./KeysView.js"
import * as MemoryPolicy from "./MemoryPolicy.js"
import { Overdue } from "./Overdue.js"
import { Reports } from "./Reports.js"
import { ScriptTable } from "./ScriptTable.js"
import type { Stored } from "./Stored.js"
import { Undo } from "./Undo.js"
import type { Span } from "./Undo.js"
import * as Usage from "./Usage.js"

/** The replicated state, as a snapshot holds it. */
type Contents = Pick<Store, Tables | "featureLevel" | "limitBytes" | "timeMillis">
type Tables = "clients" | "keys" | "leases" | "scripts"

const NONE: ReadonlyArray<never> = []

export class Store {
  /** The keys, for reading. Use `ownKeys` to write. */
  keys: KeysView
  /**
   * The log's clock: the latest time that a leader has written to the log, in milliseconds since
   * 1970. It never goes back.
   */
  timeMillis = 0
  /** The feature level in force at the last log entry applied (raft/FeatureLevel.ts). */
  featureLevel = Levels.FIRST
  /**
   * While `usedBytes` is above this limit, commands that may need more memory are refused. 0 means
   * no limit. The leader sets the limit through the log (Eviction.ts).
   */
  limitBytes = 0
  /** The leases of applications (leases/Leases.ts). Empty in a frozen store (`freeze`). */
  leases: Leases
  /** Empty in a frozen store. */
  scripts: ScriptTable
  /** Empty in a frozen store. */
  clients = new ClientTable()
  /** Notified of published messages, of keyspace notifications, and of leases. */
  readonly listeners = new Set<Listener>()
  /** Notified of every change of a key. */
  readonly observers = new Set<Observer>()
  /** The latest changes of keys. They are recorded only while this is set. */
  history: ChangeHistory | undefined

  // The fields below are local to this node. They are not part of the replicated state.
  /**
   * Frees the memory that only this frozen store (`freeze`) uses. The frozen store must not be used
   * afterwards. On any other store, this function does nothing.
   */
  end: () => void = () => {}
  /**
   * Lets a frozen store release the keys whose name hash is less than `place`. These keys must not
   * be read from the frozen store afterwards. Does nothing on any other store.
   */
  leaveBefore: (place: number) => void = () => {}
  /** Whether a log entry is partly applied. The store must not be read until the entry is done. */
  isChanging = false
  /** Random numbers for eviction. They need not be the same on other nodes. */
  readonly draw = PseudoRandom.from(0)
  /** Number of keys evicted since the node started, or since this number was last reset. */
  evictedKeys = 0
  /** The highest `usedBytes` before any log entry that this node has applied. */
  peakBytes = 0
  /** The work of the scripts of the log entry that was applied last. */
  lastWorkBytes = 0
  readonly trials = new Trials()
  readonly reports = new Reports(this)
  lookups = new HitCounts()
  readonly overdue = new Overdue()
  /** Deferred replies of the transaction that was applied last (replies/DeferredReply.ts). */
  deferred: ReadonlyArray<DeferredReply> = NONE
  #memory = MemoryPolicy.defaults
  #order: MemoryPolicy.Order | undefined
  /**
   * Number of calls of `freeze` and `beginUndo`. A frozen store or an `Undo` may share each
   * collection that was made before the last call, so such a value is copied before it is modified.
   */
  #generation = 0
  /** Index of the log entry that was applied last, or that is being applied. */
  index = 0
  readonly edited: EditedStrings

  /** The limits of commands. They must be the same on all nodes of a cluster. */
  readonly limits: Limits.Limits
  readonly layout: Layout.Layout

  constructor(
    limits = Limits.standard,
    layout = Layout.standard,
    keys: KeysView = new Keys(layout)
  ) {
    this.limits = limits
    this.layout = layout
    this.keys = keys
    this.edited = new EditedStrings(limits.copiedAtOnceBytes)
    this.leases = this.reports.watch(new Leases(limits.leaseBytes))
    this.scripts = new ScriptTable(limits)
  }

  get memory(): MemoryPolicy.Settings {
    return this.#memory
  }

  set memory(settings: MemoryPolicy.Settings) {
    this.#memory = settings
    this.#order = MemoryPolicy.rules[settings.policy].order
  }

  /** The keys, for writing and for eviction. */
  get ownKeys(): Keys {
    if (this.keys instanceof Keys) return this.keys
    throw new Error("a frozen store cannot be written to")
  }

  /** Estimated memory usage of all keys (values/Size.ts). The same on all nodes. */
  get usedBytes(): number {
    return this.keys.sizeIn(Size.accountAt(this.featureLevel))
  }

  /** Estimated memory usage of this key, which `usedBytes` includes. */
  sizeOf(record: KeyRecord): number {
    return record.sizeIn(Size.accountAt(this.featureLevel))
  }

  /** Whether commands that need more memory are refused. */
  get isFull(): boolean {
    return this.limitBytes > 0 && this.usedBytes > this.limitBytes
  }

  /**
   * Returns a frozen store: a view of the current state that later writes do not change. Takes the
   * same time for any amount of data, because later writes copy only the few keys or fields that
   * they change. The caller must call `end` on the frozen store when it is no longer needed.
   */
  freeze(): Store {
    this.#generation++
    this.edited.forgetAll()
    const keys = this.keys instanceof Keys ? this.keys.freeze() : undefined
    const frozen = new Store(this.limits, this.layout, keys ?? this.keys)
    frozen.end = keys?.end ?? frozen.end
    frozen.leaveBefore = keys?.leaveBefore ?? frozen.leaveBefore
    frozen.timeMillis = this.timeMillis
    frozen.overdue.nowMillis = this.overdue.nowMillis
    frozen.featureLevel = this.featureLevel
    frozen.limitBytes = this.limitBytes
    frozen.memory = this.#memory
    frozen.lookups = this.lookups
    for (const listener of this.listeners) frozen.listeners.add(listener)
    return frozen
  }

  /**
   * The key's record, valid until the next write; undefined if the key does not exist or has
   * expired. A caller that keeps a string value beyond the next write must call `retain`.
   */
  find(key: Key): KeyRecord | undefined {
    const record = this.keys.get(key)
    return record === undefined || this.isExpired(record) ? undefined : record
  }

  /** Like `find`, but also counts a hit or a miss (HitCounts.ts). */
  lookUp(key: Key): KeyRecord | undefined {
    const record = this.find(key)
    this.countLookup(key, record !== undefined)
    return record
  }

  /** The key's value and attributes, which the caller may keep. */
  get(key: Key, record: KeyRecord | undefined = this.find(key)): Stored | undefined {
    if (record === undefined) return undefined
    this.retain(key)
    const { expiresAtMillis, revision, value } = record
    return { value, revision, expiresAtMillis }
  }

  /** Like `get`, but also counts an access to the key, for eviction (Usage.ts). */
  read(key: Key): Stored | undefined {
    const record = this.find(key)
    if (record === undefined) return undefined
    this.countAccess(record)
    return this.get(key, record)
  }

  /**
   * Call this to keep using the key's string after the next write. That write then copies the
   * string instead of modifying it in place (EditedStrings.ts).
   */
  retain(key: Key): void {
    this.edited.forget(key)
  }

  /** Whether the key has expired, or is hidden (Overdue.ts). It may not have been removed yet. */
  isExpired(record: KeyRecord): boolean {
    return Expiry.isExpired(record, this.overdue.timeFor(record, this.timeMillis))
  }

  /**
   * The key's value, without the expired fields of a hash. The caller must not modify it. If the
   * hash has expired fields, the result is valid only until the next write.
   */
  valueOf(record: KeyRecord): Value {
    const { type, value } = record
    const millis = this.overdue.timeFor(record, this.timeMillis)
    return Expiry.hasExpiredFields(record, millis) ? type.itemExpiry!.after(value, millis) : value
  }

  /** Counts an access to the key, for eviction (Usage.ts). */
  countAccess(record: KeyRecord): void {
    record.usage = this.#nextUsage(record)
  }

  /**
   * Counts a hit or a miss for a command that reads the key, and notifies the listeners of a miss.
   */
  countLookup(key: Key, isThere: boolean): void {
    this.lookups.count(isThere)
    if (!isThere) this.notify("missed", "keymiss", key)
  }

  /**
   * Notifies the listeners of an event that concerns the key. `event` is its name in Redis's
   * keyspace notifications, such as "del".
   */
  notify(kind: Class, event: string, key: Key): void {
    this.reports.notified(kind, event, key)
  }

  /** Until `endUndo`, writes can be taken back, and nobody is notified of them. */
  beginUndo(): Undo {
    this.#generation++
    this.edited.endEdits(undefined)
    return this.reports.undo = new Undo(this.ownKeys)
  }

  /** Keeps the writes since `beginUndo` and reports them, or takes them back. */
  *endUndo(areKept: boolean): Steps {
    const undo = this.reports.undo!
    if (!areKept) {
      this.edited.forgetAll()
      this.keys = undo.keys
    }
    yield* areKept ? undo.commit() : undo.rollBack()
    this.reports.undo = undefined
  }

  /** Index of the log entry that last wrote the key; 0 if the key does not exist. */
  revision(key: Key): number {
    return this.find(key)?.revision ?? 0
  }

  /**
   * Sets the key to `value`. The key expires at `expiresAtMillis`, or never if this is undefined.
   * If that time has already passed, the key is deleted instead. Notifies the listeners if the key
   * did not exist.
   */
  put(key: Key, value: Value, revision: number, expiresAtMillis: number | undefined): void {
    this.reports.written(key)
    if (expiresAtMillis !== undefined && expiresAtMillis <= this.timeMillis) {
      return this.#remove(key) ? undefined : this.notify("new", "new", key)
    }
    const before = this.keys.get(key)
    const usage = before === undefined
      ? Usage.first(this.#order, this.timeMillis)
      : this.#nextUsage(before)
    const wasExpired = before !== undefined && this.#discard(key, before)
    const typeBefore = before?.type
    this.reports.undo?.save(this.ownKeys, key, before)
    this.ownKeys.set(key, value, { revision, expiresAtMillis, usage })
    this.reports.replaced(key, typeBefore, wasExpired, typeOf(value))
    if (before === undefined || wasExpired) this.notify("new", "new", key)
  }

  /** Sets the value of the key, and keeps its TTL. */
  replace(key: Key, value: Value, revision: number): void {
    this.put(key, value, revision, this.find(key)?.expiresAtMillis)
  }

  /**
   * Calls `write` with the key's value, or with an empty one if the key holds none of this type.
   * `write` may modify the value, and must return false if it has changed nothing. The value may
   * contain expired items. If it is empty afterwards, the key is deleted.
   */
  change<A extends Collection>(
    type: CollectionType<A>,
    key: Key,
    revision: number,
    write: (value: A) => boolean | void
  ): void {
    const before = this.get(key)
    const value = this.#own(type, before?.value)
    if (!type.change(value, write, this.featureLevel, this.layout.trees)) return
    if (!type.isEmpty(value)) this.put(key, value, revision, before?.expiresAtMillis)
    else if (this.drop(key)) this.notify("generic", "del", key)
  }

  /**
   * Calls `write` with the bytes of the key's string, which `write` modifies in place, but only
   * within `spans`. A string that ends before one of them is padded with zeros first.
   */
  edit(key: Key, revision: number, spans: Array<Span>, write: (value: Uint8Array) => void): void {
    const leastBytes = spans.reduce((most, [, to]) => Math.max(most, to), 0)
    const before = this.find(key)
    const edited = this.edited.ofEntry(key, leastBytes)
    const value = edited ?? this.edited.toEdit(key, before?.value, leastBytes)
    this.reports.undo?.saveBytes(this.ownKeys, key, value, spans)
    write(value)
    // A long string is stored outside the record, and `write` has modified its bytes there. So the
    // key need not be set again.
    if (edited !== undefined && before?.outside !== undefined) {
      this.reports.written(key)
      return this.reports.edited(key)
    }
    this.put(key, value, revision, before?.expiresAtMillis)
    const record = this.find(key)
    if (record !== undefined) {
      this.edited.add(key, record.outside === undefined ? value : record.value as Uint8Array)
    }
  }

  /**
   * Called before the log entry at `index` is applied. `featureLevel` is the level in force at that
   * entry.
   */
  begin(index: number, featureLevel: number): void {
    this.index = index
    this.featureLevel = featureLevel
    this.edited.begin()
    this.deferred = NONE
    this.lookups.begin(index)
  }

  /** Deletes the key. Returns whether it existed and had not expired. */
  drop(key: Key): boolean {
    this.reports.written(key)
    return this.#remove(key)
  }

  /**
   * Deletes a key that was chosen for eviction, unless the key was written since. Returns whether
   * it was deleted.
   */
  evict({ key, revision }: Watched): boolean {
    if (this.keys.get(key)?.revision !== revision) return false
    if (this.#remove(key, "Evicted")) {
      this.notify("evicted", "evicted", key)
      this.evictedKeys++
    }
    return true
  }

  /** Deletes all keys. Frozen views still show them. */
  clear(): void {
    this.edited.forgetAll()
    this.keys = new Keys(this.layout)
    this.reports.flushed()
  }

  /**
   * Replaces the contents of the store by those of a snapshot. `index` is the last log entry that
   * the snapshot includes. It may replace an entry that is partly applied.
   */
  load(loading: Contents, index: number): void {
    this.isChanging = false
    this.trials.current = this.reports.undo = undefined
    this.lookups.end()
    this.index = index
    this.keys = loading.keys
    this.leases = this.reports.watch(loading.leases)
    this.scripts = loading.scripts
    this.clients = loading.clients
    this.timeMillis = loading.timeMillis
    this.featureLevel = loading.featureLevel
    this.limitBytes = loading.limitBytes
    this.edited.forgetAll()
    this.reports.loaded()
  }

  /**
   * Advances the log's clock to `millis`, unless the clock is already later. Then removes expired
   * keys and hash fields. `revision` becomes the revision of each hash that loses fields.
   */
  advance(millis: number, revision: number): void {
    this.timeMillis = Math.max(this.timeMillis, millis)
    Expiry.removeKeys(this)
    Expiry.removeFields(this, revision)
  }

  /** When the next key or hash field expires (`Keys.nextExpiryMillis`). */
  get nextExpiryMillis(): number {
    return this.ownKeys.nextExpiryMillis
  }

  /**
   * Removes a key that has expired. Unlike `drop`, this does not end the key's claim, which is the
   * lease for computing its value (leases/Leases.ts).
   */
  removeExpired(key: Key): void {
    this.#remove(key)
  }

  /**
   * Removes at most `limit` expired fields of `value`, the key's hash. Returns how many were
   * removed.
   */
  removeExpiredFields(
    { expiresAtMillis, name, type, usage }: KeyRecord,
    value: Value,
    revision: number,
    limit: number
  ): number {
    const own = this.#own(type as CollectionType<Collection, typeof type.name>, value)
    const removals = type.itemExpiry!.remove(own, this.timeMillis, limit)
    this.ownKeys.set(name, own, { revision, expiresAtMillis, usage })
    this.reports.edited(name)
    this.notify(type.name, type.itemExpiry!.event, name)
    return removals
  }

  /**
   * Returns a value that may be modified: `value` itself, a copy if a frozen store may share
   * `value`, or an empty value if `value` is not of this type.
   */
  #own<A extends Collection>(type: CollectionType<A>, value: Value | undefined): A {
    const isOfType = value !== undefined && type.holds(value)
    if (isOfType && value.generation === this.#generation) return value
    const own = isOfType ? type.copy(value) : type.create()
    own.generation = this.#generation
    return own
  }

  /**
   * Removes the key. Returns whether it existed and had not expired. Does not end a lease for
   * computing the key's value (a claim, leases/Leases.ts).
   */
  #remove(key: Key, reason: Removal = "Deleted"): boolean {
    const record = this.keys.get(key)
    if (record === undefined) return false
    const wasExpired = this.#discard(key, record)
    const { type } = record
    this.reports.undo?.save(this.ownKeys, key, record)
    this.ownKeys.delete(key)
    this.reports.removed(key, type, wasExpired ? "Expired" : reason)
    return !wasExpired
  }

  #nextUsage({ usage }: KeyRecord): number {
    return Usage.next(usage, this.#order, this.timeMillis, this.draw)
  }

  /**
   * Called before a key is replaced or deleted. Forgets the copies of its string
   * (EditedStrings.ts). Returns whether the key had already expired, and notifies the listeners if
   * so.
   */
  #discard(key: Key, record: KeyRecord): boolean {
    this.edited.forget(key)
    const isExpired = this.isExpired(record)
    if (isExpired) Expiry.announce(this, key, record)
    return isExpired
  }
}
