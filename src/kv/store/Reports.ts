/**
 * All that a write does outside the keys: it notifies listeners and observers (Events.ts), enters
 * the history of changes, and ends claims (leases/Leases.ts). None of this can be taken back, so it
 * is held while the write may still be undone (Undo.ts).
 */
import type { Key } from "../Key.js"
import type { Leases } from "../leases/Leases.js"
import type { Type } from "../types/Types.js"
import type { ChangeHistory } from "./ChangeHistory.js"
import type { Class, Listener, Message, Observer, Removal } from "./Events.js"
import type { Undo } from "./Undo.js"

/** The store whose writes are reported (Store.ts). */
interface Store {
  readonly index: number
  readonly listeners: ReadonlySet<Listener>
  readonly observers: ReadonlySet<Observer>
  readonly history: ChangeHistory | undefined
  readonly leases: Leases
}

export class Reports {
  /** Receives the reports instead, while it is set. */
  undo: Undo | undefined
  readonly #store: Store

  constructor(store: Store) {
    this.#store = store
  }

  /** Makes `leases` notify the listeners whenever a lease request is granted or ends. */
  watch(leases: Leases): Leases {
    leases.onChange = (request, isOver) => {
      for (const { leased } of this.#store.listeners) leased?.(request, isOver)
    }
    return leases
  }

  notified(kind: Class, event: string, key: Key): void {
    const { listeners } = this.#store
    if (listeners.size === 0) return
    this.#make(() => {
      for (const listener of listeners) listener.notified(kind, event, key)
    })
  }

  published(message: Message): void {
    this.#make(() => {
      for (const listener of this.#store.listeners) listener.published(message)
    })
  }

  /** A command writes or deletes the key, whether or not that changes it. */
  written(key: Key): void {
    const { leases } = this.#store
    if (!leases.isEmpty) this.#make(() => leases.written(key))
  }

  replaced(key: Key, before: Type | undefined, wasExpired: boolean, type: Type): void {
    this.#make(() => {
      this.#store.history?.replaced(key, before, wasExpired, type, this.#store.index)
      this.#touch(key)
    })
  }

  /** The key's value has changed in place. */
  edited(key: Key): void {
    this.#make(() => {
      this.#store.history?.touched(key, "Set", this.#store.index)
      this.#touch(key)
    })
  }

  removed(key: Key, type: Type, reason: Removal): void {
    this.#make(() => {
      this.#store.history?.removed(key, type, reason, this.#store.index)
      this.#touch(key)
    })
  }

  /** A command has deleted all keys. */
  flushed(): void {
    this.#make(() => {
      this.#store.leases.endClaims()
      this.#cleared()
    })
  }

  /** A snapshot has replaced all keys. */
  loaded(): void {
    this.#cleared()
    for (const listener of this.#store.listeners) listener.skipped?.()
  }

  #make(report: () => void): void {
    if (this.undo === undefined) report()
    else this.undo.hold(report)
  }

  #cleared(): void {
    this.#store.history?.cleared(this.#store.index)
    for (const observer of this.#store.observers) observer.cleared()
  }

  #touch(key: Key): void {
    for (const observer of this.#store.observers) observer.touched(key)
  }
}
