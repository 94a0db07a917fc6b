/**
 * The leaves of a tree (Tree.ts). A leaf keeps some hundred short items in one byte array, so that
 * the garbage collector has few objects to visit. The items lie at the start of the array, in
 * order. A table grows from the end of the array towards them: for each item the position after it.
 * A long item is a leaf of its own.
 */
import * as Slab from "../../base/bytes/Slab.ts"

/** Maximum length of the array of a leaf. */
export const LEAF_LIMIT_BYTES = 4 * 1024

/** Length of an entry of the table. */
export const ENTRY_BYTES = 2

/** A new array has room for later items: `SPARE_BYTES`, and the fraction `SPARE` of its length. */
const SPARE_BYTES = 32
const SPARE = 1 / 4

/** V8 allocates arrays up to this length quickly, on its heap. Longer copies share buffers. */
const ON_HEAP_BYTES = 64
const copies = new Slab.Slab(16 * 1024)

/** Copies short ranges byte by byte, which is faster than creating a view of them. */
export const copyBytes = (
  source: Uint8Array,
  from: number,
  to: number,
  target: Uint8Array,
  at: number
): void => {
  if (to - from > ON_HEAP_BYTES) return target.set(source.subarray(from, to), at)
  for (let next = from; next < to; next++) target[at++] = source[next]!
}

/** Returns zeros for an item that is needed only briefly. */
export const allocate = (lengthBytes: number): Uint8Array =>
  lengthBytes > ON_HEAP_BYTES ? copies.take(lengthBytes) : new Uint8Array(lengthBytes)

/** Returns a copy of a part of `bytes`, or a view if the part is too long to be in a `Leaf`. */
export const partOf = (bytes: Uint8Array, from: number, to: number): Uint8Array => {
  if (to - from > LEAF_LIMIT_BYTES) return bytes.subarray(from, to)
  const part = allocate(to - from)
  copyBytes(bytes, from, to, part, 0)
  return part
}

/** Compares like `memcmp`, and then by length. Negative if the range of `bytes` is before `key`. */
export const compareBytes = (
  bytes: Uint8Array,
  from: number,
  to: number,
  key: Uint8Array
): number => {
  const shared = Math.min(to - from, key.length)
  for (let at = 0; at < shared; at++) {
    const order = bytes[from + at]! - key[at]!
    if (order !== 0) return order
  }
  return to - from - key.length
}

/** As many bytes as a JavaScript number holds exactly. */
const PREFIX_BYTES = 6

/**
 * The first bytes of a key as a number. If two prefixes differ, they have the order of the keys.
 */
export const prefixOf = (bytes: Uint8Array, lengthBytes: number): number => {
  let prefix = 0
  for (let at = 0; at < PREFIX_BYTES; at++) {
    prefix = 256 * prefix + (at < lengthBytes ? bytes[at]! : 0)
  }
  return prefix
}

/** Tests the item that lies in `bytes` from `from` up to `to`. */
export type ItemTest = (bytes: Uint8Array, from: number, to: number) => boolean

export class Leaf {
  /** Only the tree that has this token may modify the leaf. */
  readonly owner: object | undefined
  readonly bytes: Uint8Array
  size: number
  /** Total length of the items. */
  lengthBytes: number
  /** Whether `bytes` may be a part of a shared buffer, which a stored tree must not retain. */
  isBrief: boolean

  /** `bytes` holds `size` items and their table. */
  constructor(owner: object | undefined, bytes: Uint8Array, size: number) {
    this.owner = owner
    this.bytes = bytes
    this.size = size
    this.lengthBytes = this.startOf(size)
    this.isBrief = owner === undefined
  }

  /** An empty leaf with room for more than `usedBytes`. */
  static withRoom(owner: object, usedBytes: number, isBrief = false): Leaf {
    const roomy = Math.min(LEAF_LIMIT_BYTES, Math.ceil((1 + SPARE) * usedBytes) + SPARE_BYTES)
    const length = Math.max(usedBytes, roomy)
    const leaf = new Leaf(owner, isBrief ? allocate(length) : new Uint8Array(length), 0)
    leaf.isBrief = isBrief
    return leaf
  }

  /** Length of the items and their table. */
  get usedBytes(): number {
    return this.lengthBytes + ENTRY_BYTES * this.size
  }

  /** Total length of the items before `rank`. */
  startOf(rank: number): number {
    if (rank === 0) return 0
    const at = this.bytes.length - ENTRY_BYTES * rank
    return this.bytes[at]! | this.bytes[at + 1]! << 8
  }

  get(rank: number): Uint8Array {
    return partOf(this.bytes, this.startOf(rank), this.startOf(rank + 1))
  }

  /** Compares the item, without its last `ignoredBytes`, with `key`. */
  compare(rank: number, key: Uint8Array, ignoredBytes: number): number {
    return compareBytes(this.bytes, this.startOf(rank), this.startOf(rank + 1) - ignoredBytes, key)
  }

  /** A new leaf with the items from `from` up to `to`, and with room for `moreBytes`. */
  slice(owner: object, from: number, to: number, moreBytes: number, isBrief = false): Leaf {
    const usedBytes = this.startOf(to) - this.startOf(from) + ENTRY_BYTES * (to - from)
    const leaf = Leaf.withRoom(owner, usedBytes + moreBytes, isBrief)
    leaf.append(this, from, to)
    return leaf
  }

  /** A new leaf with the items that pass the test. */
  filter(owner: object, keeps: ItemTest): Leaf {
    const kept = Leaf.withRoom(owner, this.usedBytes, true)
    for (let rank = 0; rank < this.size; rank++) {
      if (keeps(this.bytes, this.startOf(rank), this.startOf(rank + 1))) {
        kept.append(this, rank, rank + 1)
      }
    }
    return kept.slice(owner, 0, kept.size, 0)
  }

  /** Adds items of another leaf. There must be room. */
  append(other: Leaf, from: number, to: number): void {
    const start = other.startOf(from)
    const shift = this.lengthBytes - start
    copyBytes(other.bytes, start, other.startOf(to), this.bytes, this.lengthBytes)
    if (shift === 0 && from === this.size) {
      const [end, tableBytes] = [other.bytes.length - ENTRY_BYTES * from, ENTRY_BYTES * (to - from)]
      copyBytes(
        other.bytes,
        end - tableBytes,
        end,
        this.bytes,
        this.bytes.length - ENTRY_BYTES * to
      )
    } else {
      for (let rank = from + 1; rank <= to; rank++) {
        this.#setStart(this.size + rank - from, other.startOf(rank) + shift)
      }
    }
    this.size += to - from
    this.lengthBytes = other.startOf(to) + shift
  }

  /** There must be room. */
  insert(rank: number, item: Uint8Array): void {
    const start = this.startOf(rank)
    if (rank < this.size) this.bytes.copyWithin(start + item.length, start, this.lengthBytes)
    this.bytes.set(item, start)
    for (let moved = this.size; moved >= rank; moved--) {
      this.#setStart(moved + 1, this.startOf(moved) + item.length)
    }
    this.size++
    this.lengthBytes += item.length
  }

  remove(from: number, to: number): void {
    const [start, end] = [this.startOf(from), this.startOf(to)]
    this.bytes.copyWithin(start, end, this.lengthBytes)
    for (let moved = to + 1; moved <= this.size; moved++) {
      this.#setStart(moved - (to - from), this.startOf(moved) - (end - start))
    }
    this.size -= to - from
    this.lengthBytes -= end - start
  }

  /** Writes the items and their table, without the room between them. */
  writeTo(target: Uint8Array, at: number): void {
    const { bytes, lengthBytes, size } = this
    copyBytes(bytes, 0, lengthBytes, target, at)
    copyBytes(bytes, bytes.length - ENTRY_BYTES * size, bytes.length, target, at + lengthBytes)
  }

  #setStart(rank: number, start: number): void {
    const at = this.bytes.length - ENTRY_BYTES * rank
    this.bytes[at] = start
    this.bytes[at + 1] = start >> 8
  }
}

/** A leaf of one long item. It is never modified, so that the item is not copied for a reader. */
export class LongLeaf {
  readonly size = 1
  readonly lengthBytes: number
  readonly bytes: Uint8Array

  constructor(item: Uint8Array) {
    this.bytes = Slab.own(item)
    this.lengthBytes = item.length
  }

  startOf(rank: number): number {
    return rank * this.lengthBytes
  }

  get(): Uint8Array {
    return this.bytes
  }

  compare(_rank: number, key: Uint8Array, ignoredBytes: number): number {
    return compareBytes(this.bytes, 0, this.lengthBytes - ignoredBytes, key)
  }
}
