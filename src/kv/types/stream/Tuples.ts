/**
 * The items in the trees of a stream. An item is a sequence of fields, encoded so that items sort
 * by their bytes as they do by their fields. So the items that begin with the same fields are
 * neighbours, and a tree serves as an index on any number of leading fields.
 */
import { allocate, copyBytes } from "../../values/Leaf.ts"
import type { Tree } from "../../values/Tree.ts"
import { workOf } from "../../values/TreeType.ts"
import type { Id } from "./StreamId.ts"
import * as StreamId from "./StreamId.ts"

/** The longest name of a group or a consumer. Each pending entry repeats both names. */
export const NAME_LIMIT_BYTES = 1024

/** Has room for two names in which every byte is escaped, and for the numbers of an item. */
const scratch = new Uint8Array(5 * NAME_LIMIT_BYTES)

const NUMBER_BYTES = 8
const numberBytes = new Uint8Array(NUMBER_BYTES)
const numberView = new DataView(numberBytes.buffer)

/** Follows a zero that belongs to a name. Two zeros end the name. */
const ESCAPED = 0xff

/** Builds an item. Writers share their memory, so each must end before the next begins. */
export class Writer {
  #at = 0

  /** The lower 64 bits: their length without leading zeros, then their bytes from the highest. */
  number(value: bigint): this {
    numberView.setBigUint64(0, value)
    let from = 0
    while (numberBytes[from] === 0) from++
    scratch[this.#at++] = NUMBER_BYTES - from
    while (from < NUMBER_BYTES) scratch[this.#at++] = numberBytes[from++]!
    return this
  }

  id(id: Id): this {
    return this.number(StreamId.millisOf(id)).number(id)
  }

  name(name: string): this {
    for (let at = 0; at < name.length; at++) {
      const byte = scratch[this.#at++] = name.charCodeAt(at)
      if (byte === 0) scratch[this.#at++] = ESCAPED
    }
    scratch[this.#at++] = 0
    scratch[this.#at++] = 0
    return this
  }

  /** Returns the item, with room for `moreBytes` at its end. */
  end(moreBytes = 0): Uint8Array {
    const item = allocate(this.#at + moreBytes)
    copyBytes(scratch, 0, this.#at, item, 0)
    return item
  }
}

export class Reader {
  readonly bytes: Uint8Array
  at = 0

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  number(): bigint {
    const from = NUMBER_BYTES - this.bytes[this.at++]!
    for (let at = 0; at < NUMBER_BYTES; at++) {
      numberBytes[at] = at < from ? 0 : this.bytes[this.at++]!
    }
    return numberView.getBigUint64(0)
  }

  signed(): bigint {
    return BigInt.asIntN(64, this.number())
  }

  id(): Id {
    return StreamId.make(this.number(), this.number())
  }

  name(): string {
    let name = ""
    for (;;) {
      const byte = this.bytes[this.at++]!
      if (byte === 0 && this.bytes[this.at++] !== ESCAPED) return name
      name += String.fromCharCode(byte)
    }
  }
}

/** The least bytes that sort after all items that begin with `prefix`. */
const after = (prefix: Uint8Array): Uint8Array => {
  let length = prefix.length
  while (prefix[length - 1] === 0xff) length--
  const next = allocate(length)
  copyBytes(prefix, 0, length, next, 0)
  next[length - 1]!++
  return next
}

/** Neighbouring items of a tree, decoded as they are read. Valid until the tree is modified. */
export class Span<A> {
  readonly #tree: Tree
  readonly #decode: (item: Reader) => A
  readonly #from: number
  readonly #to: number
  readonly #isReversed: boolean

  /** From the first item that begins with `first` to the last that begins with `last`. */
  static of<A>(tree: Tree, decode: (item: Reader) => A, first: Uint8Array, last = first): Span<A> {
    return new Span(tree, decode, tree.rankOf(first), tree.rankOf(after(last)))
  }

  constructor(
    tree: Tree,
    decode: (item: Reader) => A,
    from = 0,
    to = tree.size,
    isReversed = false
  ) {
    this.#tree = tree
    this.#decode = decode
    this.#from = from
    this.#to = Math.max(from, to)
    this.#isReversed = isReversed
  }

  get size(): number {
    return this.#to - this.#from
  }

  get lengthBytes(): number {
    return this.#tree.bytesIn(this.#from, this.#to)
  }

  /** The cost of reading the items (commands/CommandCost.ts). */
  get workBytes(): number {
    return workOf(this.lengthBytes, DECODING_VISITS * this.size)
  }

  get first(): A | undefined {
    if (this.size === 0) return undefined
    return this.#decode(new Reader(this.#tree.get(this.#isReversed ? this.#to - 1 : this.#from)))
  }

  get last(): A | undefined {
    return this.reversed().first
  }

  reversed(): Span<A> {
    return new Span(this.#tree, this.#decode, this.#from, this.#to, !this.#isReversed)
  }

  /** The first `count` items, or all if there are fewer. */
  take(count: number): Span<A> {
    if (count >= this.size) return this
    const from = this.#isReversed ? this.#to - count : this.#from
    return new Span(this.#tree, this.#decode, from, from + count, this.#isReversed)
  }

  *items(): Generator<A, undefined> {
    for (const item of this.#tree.items(this.#from, this.#to, this.#isReversed)) {
      yield this.#decode(new Reader(item))
    }
  }

  /** Removes the items from the tree. Returns how many there were. */
  remove(): number {
    this.#tree.remove(this.#from, this.#to)
    return this.size
  }

  /** Puts one item in the place of all. */
  replace(item: Uint8Array): void {
    this.remove()
    this.#tree.insert(this.#from, item)
  }
}

/** Decoding an item, with its id, costs as much as visiting this many items of a list. */
const DECODING_VISITS = 4
