/**
 * Records which clients have read which keys, so that they can be notified of the next change. A
 * changed key is removed from the table together with its readers: a client that wants to be
 * notified again reads the key again
 * (https://redis.io/docs/latest/develop/reference/client-side-caching).
 *
 * The table is bounded: keys beyond its limits are removed, and their readers are notified as if
 * the keys had changed. A disconnected client stays in the table until the key changes. Whenever
 * the number of a key's readers doubles, disconnected clients are removed, so that they do not
 * accumulate.
 */
import type { Key } from "../kv/Key.js"
import { HashOrderedMap } from "../kv/values/HashOrderedMap.js"

export interface Limits {
  readonly keys: number
  /** Total length of the keys. */
  readonly bytes: number
}

/** Default limits. The number of keys is that of Redis. */
export const LIMITS: Limits = { keys: 1_000_000, bytes: 256 * 1024 * 1024 }

/** A key that was removed because of the limits, and the clients that had read it. */
export interface EvictedKey<Reader> {
  readonly key: Key
  readonly readers: ReadonlySet<Reader>
}

const noReaders: ReadonlySet<never> = new Set()

export class TrackingTable<
  Reader extends { readonly client: { readonly isClosed: () => boolean } }
> {
  readonly #bytesLimit: number
  /** Maximum number of keys; 0 means no limit. */
  keysLimit: number
  #rows = new HashOrderedMap<Set<Reader>>((rows) => new Map(rows))
  /** Iterates over the table, again and again, to select keys to remove. */
  #walk = this.#rows.entries()
  #bytes = 0
  #items = 0

  constructor(limits: Limits) {
    this.#bytesLimit = limits.bytes
    this.keysLimit = limits.keys
  }

  get size(): number {
    return this.#rows.size
  }

  /** Number of readers of all keys. A client counts once for each key that it has read. */
  get items(): number {
    return this.#items
  }

  add(key: Key, reader: Reader): void {
    const row = this.#rows.get(key) ?? this.#begin(key)
    if (row.has(reader)) return
    row.add(reader)
    this.#items++
    if (Number.isInteger(Math.log2(row.size))) this.#sweep(row)
  }

  /** Removes a key and returns the clients that have read it. */
  take(key: Key): ReadonlySet<Reader> {
    const row = this.#rows.get(key)
    if (row === undefined) return noReaders
    this.#rows.delete(key)
    this.#bytes -= key.length
    this.#items -= row.size
    return row
  }

  /** Removes one key if the table exceeds its limits. */
  evict(): EvictedKey<Reader> | undefined {
    const hasFreeKeys = this.keysLimit === 0 || this.size <= this.keysLimit
    if (hasFreeKeys && this.#bytes <= this.#bytesLimit) return undefined
    let next = this.#walk.next()
    if (next.done === true) {
      this.#walk = this.#rows.entries()
      next = this.#walk.next()
    }
    const [key] = next.value as [Key, Set<Reader>]
    return { key, readers: this.take(key) }
  }

  clear(): void {
    this.#rows = new HashOrderedMap((rows) => new Map(rows))
    this.#walk = this.#rows.entries()
    this.#bytes = 0
    this.#items = 0
  }

  #begin(key: Key): Set<Reader> {
    const row = new Set<Reader>()
    this.#rows.set(key, row)
    this.#bytes += key.length
    return row
  }

  #sweep(row: Set<Reader>): void {
    for (const reader of row) {
      if (reader.client.isClosed() && row.delete(reader)) this.#items--
    }
  }
}
