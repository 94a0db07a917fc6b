/**
 * Records which clients have read which keys, so that they can be notified of the next change. A
 * changed key is removed from the table together with its readers: a client that wants to be
 * notified again reads the key again
 * (https://redis.io/docs/latest/develop/reference/client-side-caching).
 *
 * The table is bounded: keys beyond its limits are removed, and their readers are notified as if
 * the keys had changed. A disconnected client leaves an empty slot in the rows of its keys.
 * Whenever the number of a key's readers doubles, empty slots are removed, so that they do not
 * accumulate.
 */
import type { Shares } from "../../base/MemoryShares.ts"
import type { Key } from "../../contract/Key.ts"
import { HashOrderedMap } from "../../kv/values/HashOrderedMap.ts"

export interface Limits {
  readonly keys: number
  /** Memory of the keys and their readers. */
  readonly bytes: number
}

/** The default number of keys, as in Redis. */
export const KEYS_LIMIT = 1_000_000

/** About what V8 takes for a key besides its name, and for each of its readers. */
export const KEY_BYTES = 220
export const READER_BYTES = 40

export const limitsOf = ({ trackingBytes }: Shares): Limits => ({
  keys: KEYS_LIMIT,
  bytes: trackingBytes
})

/** A key that was removed because of the limits, and the clients that had read it. */
export interface EvictedKey<Reader> {
  readonly key: Key
  readonly readers: ReadonlyArray<Reader>
}

const noReaders: ReadonlyArray<never> = []

/** Rows refer to a reader through its slot, so that they do not keep a closed connection. */
interface Slot<Reader> {
  reader: Reader | undefined
}

type Row<Reader> = Set<Slot<Reader>>

export class TrackingTable<Reader> {
  readonly #slots = new Map<Reader, Slot<Reader>>()
  readonly #bytesLimit: number
  /** Maximum number of keys; 0 means no limit. */
  keysLimit: number
  #rows = new HashOrderedMap<Row<Reader>>((rows) => new Map(rows))
  /** Iterates over the table, again and again, to select keys to remove. */
  #walk = this.#rows.entries()
  #namesBytes = 0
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

  get bytes(): number {
    return this.#namesBytes + KEY_BYTES * this.size + READER_BYTES * this.#items
  }

  /** Call it when a reader disconnects. */
  forget(reader: Reader): void {
    const slot = this.#slots.get(reader)
    if (slot !== undefined) slot.reader = undefined
    this.#slots.delete(reader)
  }

  add(key: Key, reader: Reader): void {
    let slot = this.#slots.get(reader)
    if (slot === undefined) this.#slots.set(reader, slot = { reader })
    const row = this.#rows.get(key) ?? this.#begin(key)
    if (row.has(slot)) return
    row.add(slot)
    this.#items++
    if (Number.isInteger(Math.log2(row.size))) this.#sweep(row)
  }

  /** Removes a key and returns the clients that have read it. */
  take(key: Key): ReadonlyArray<Reader> {
    const row = this.#rows.get(key)
    if (row === undefined) return noReaders
    this.#rows.delete(key)
    this.#namesBytes -= key.length
    this.#items -= row.size
    const readers: Array<Reader> = []
    for (const { reader } of row) if (reader !== undefined) readers.push(reader)
    return readers
  }

  /** Removes one key if the table exceeds its limits. */
  evict(): EvictedKey<Reader> | undefined {
    const hasFreeKeys = this.keysLimit === 0 || this.size <= this.keysLimit
    if (hasFreeKeys && this.bytes <= this.#bytesLimit) return undefined
    let next = this.#walk.next()
    if (next.done === true) {
      this.#walk = this.#rows.entries()
      next = this.#walk.next()
    }
    const [key] = next.value as [Key, Row<Reader>]
    return { key, readers: this.take(key) }
  }

  clear(): void {
    this.#rows = new HashOrderedMap((rows) => new Map(rows))
    this.#walk = this.#rows.entries()
    this.#namesBytes = 0
    this.#items = 0
  }

  #begin(key: Key): Row<Reader> {
    const row: Row<Reader> = new Set()
    this.#rows.set(key, row)
    this.#namesBytes += key.length
    return row
  }

  #sweep(row: Row<Reader>): void {
    for (const slot of row) {
      if (slot.reader === undefined && row.delete(slot)) this.#items--
    }
  }
}
