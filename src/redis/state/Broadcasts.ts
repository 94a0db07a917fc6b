/**
 * The broadcasting mode of client-side caching (CLIENT TRACKING ON BCAST). Clients are notified of
 * every changed key with a given prefix, whether they have read it or not. All clients of a prefix
 * share one batch of notifications, so that adding a change to the batch costs the same for one
 * client as for a thousand.
 */
import type { Key } from "../../contract/Key.ts"
import type { Batch, Change, ClientCaching } from "./ClientCaching.ts"

interface Group {
  readonly clients: Set<ClientCaching>
  /**
   * The batch that receives the next notification. If it is closed, the next change begins a new
   * one.
   */
  batch: Batch
}

export class Broadcasts {
  readonly #groups = new Map<Key, Group>()
  /**
   * Number of prefixes of each length. A changed key is cut to each of these lengths and looked up,
   * instead of being compared with every tracked prefix.
   */
  readonly #lengths = new Map<number, number>()

  /** Number of distinct prefixes that clients track. */
  get size(): number {
    return this.#groups.size
  }

  join(caching: ClientCaching, prefix: Key): void {
    const group = this.#groups.get(prefix)
    if (group === undefined) {
      const batch: Batch = { notices: [], isClosed: true }
      this.#groups.set(prefix, { clients: new Set([caching]), batch })
      this.#lengths.set(prefix.length, (this.#lengths.get(prefix.length) ?? 0) + 1)
    } else {
      group.clients.add(caching)
      // The current batch may hold changes from before this client joined: start a new one.
      group.batch.isClosed = true
    }
  }

  leave(caching: ClientCaching, prefix: Key): void {
    const group = this.#groups.get(prefix)
    group?.clients.delete(caching)
    if (group?.clients.size !== 0) return
    this.#groups.delete(prefix)
    const others = this.#lengths.get(prefix.length)! - 1
    if (others > 0) this.#lengths.set(prefix.length, others)
    else this.#lengths.delete(prefix.length)
  }

  touched(key: Key, change: Change): void {
    for (const length of this.#lengths.keys()) {
      const group = length > key.length ? undefined : this.#groups.get(key.slice(0, length) as Key)
      if (group === undefined) continue
      if (group.batch.isClosed) {
        group.batch = { notices: [], isClosed: false }
        for (const caching of group.clients) caching.add(group.batch)
      }
      group.batch.notices.push({ key, change })
    }
  }
}
