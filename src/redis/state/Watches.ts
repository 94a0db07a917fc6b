/**
 * Records whether an absent key is created while a client watches it. For an existing key, the
 * revision (log index of its last write) reveals any change. An absent key has no revision, so a
 * creation followed by a deletion would go unnoticed.
 *
 * Recording may stop when EXEC arrives, because the watching client can read nothing more until its
 * transaction is applied. If the key is created and deleted again during this wait, the transaction
 * finds the key absent, as it was when the watch began.
 */
import type { Key } from "../../contract/Key.ts"
import type { Observer } from "../../kv/store/Events.ts"
import type { Store } from "../../kv/store/Store.ts"

export interface Watched {
  readonly key: Key
  readonly database: number
  /** Revision of the key when the watch began; 0 if the key was absent. */
  readonly revision: number
  /** For a key that was absent: whether it has been created since. */
  wasCreated: boolean
}

export class Watches implements Observer {
  readonly #store: Store
  /** Watched keys that have not been created yet, in any database. */
  readonly #absent = new Map<Key, Set<Watched>>()

  constructor(store: Store) {
    this.#store = store
  }

  /** Starts to watch the key in its current state. The caller must end the watch with `unwatch`. */
  watch(key: Key, database: number): Watched {
    const revision = this.#store.database(database).revision(key)
    const watched = { key, database, revision, wasCreated: false }
    if (watched.revision > 0) return watched
    if (this.#absent.size === 0) this.#store.observers.add(this)
    this.#absent.getOrInsertComputed(key, () => new Set()).add(watched)
    return watched
  }

  unwatch(watched: Watched): void {
    const { key } = watched
    const all = this.#absent.get(key)
    if (all === undefined || !all.delete(watched)) return
    if (all.size === 0) this.#absent.delete(key)
    if (this.#absent.size === 0) this.#store.observers.delete(this)
  }

  readonly touched = (key: Key): void => {
    // Ignore deletions. A key that expired before the watch began counts as absent, but the store
    // may delete it later.
    for (const watched of this.#absent.get(key) ?? []) {
      if (this.#store.database(watched.database).find(key) !== undefined) this.#created(watched)
    }
  }

  /** A snapshot has replaced the store, and does not tell which keys have existed meanwhile. */
  skipped(): void {
    for (const all of this.#absent.values()) for (const watched of all) this.#created(watched)
  }

  /** SWAPDB creates keys. */
  readonly cleared = (): void => {
    for (const key of this.#absent.keys()) this.touched(key)
  }

  readonly applied = (): void => {}

  #created(watched: Watched): void {
    watched.wasCreated = true
    this.unwatch(watched)
  }
}
