/**
 * Reads the formats in which Redis packs a small collection, or a part of a large one, into one
 * string: listpacks, and the older ziplists, zipmaps and intsets. Each is a series of strings and
 * integers. What serves only to walk it backwards is skipped.
 */
import * as FixedIntegers from "../../base/bytes/FixedIntegers.ts"
import * as Integer from "../../base/bytes/Integer.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import { Listpack, LISTPACK_HEADER_BYTES, LISTPACK_MANY } from "./Format.ts"
import type { Input } from "./Input.ts"
import { signedAt } from "./Input.ts"

type Element = Uint8Array | number | bigint

export type Packing = "listpack" | "ziplist" | "zipmap" | "intset"

const ZIPLIST_HEADER_BYTES = 10
const INTSET_HEADER_BYTES = 8

/** In a ziplist or a zipmap, this byte says that a length of four bytes follows. */
const LONG_LENGTH = 254

/** The lengths of integers, by their first bytes. */
const LISTPACK_INTEGERS: Readonly<Record<number, number>> = {
  [Listpack.INT_16]: 2,
  [Listpack.INT_24]: 3,
  [Listpack.INT_32]: 4,
  [Listpack.INT_64]: 8
}
const ZIPLIST_INTEGERS: Readonly<Record<number, number>> = {
  0xfe: 1,
  0xc0: 2,
  0xf0: 3,
  0xd0: 4,
  0xe0: 8
}

/** In a ziplist, this byte and the next twelve stand for the integers from 0 on. */
const ZIPLIST_ZERO = 0xf1

export class Elements {
  readonly #input: Input
  readonly #packing: Packing
  readonly #bytes: Uint8Array
  #at = 0
  #end: number
  #count = 0
  /** The number of elements, if the header has it. */
  #claimed: number | undefined
  /** The length of each integer of an intset. */
  #width = 0

  /** After a refusal (`Input.refusal`), there are no elements. */
  constructor(input: Input, packing: Packing, bytes: Uint8Array) {
    this.#input = input
    this.#packing = packing
    this.#bytes = bytes
    this.#end = bytes.length
    if (input.refusal === undefined) this.#readHeader()
    else this.#end = 0
  }

  get hasNext(): boolean {
    if (this.#at < this.#end) return true
    return (this.#claimed ?? this.#count) === this.#count ? false : this.#fail()
  }

  word(): Uint8Array {
    const element = this.#next()
    return typeof element === "object" ? element : Latin1.encode(`${element}`)
  }

  integer(): number | bigint {
    const element = this.#next()
    return typeof element === "object" ? Integer.parse(element) ?? this.#fail() : element
  }

  /** An integer that is not negative. */
  count(): number {
    const count = Number(this.integer())
    return count < 0 ? this.#fail() : count
  }

  #readHeader(): void {
    if (this.#packing === "intset") {
      this.#take(INTSET_HEADER_BYTES)
      this.#width = FixedIntegers.readWord(this.#bytes, 0)
      this.#claimed = FixedIntegers.readWord(this.#bytes, FixedIntegers.WORD_BYTES)
      if (![2, 4, 8].includes(this.#width)) this.#fail()
      return
    }
    if (this.#bytes[--this.#end] !== Listpack.END) this.#fail()
    if (this.#packing === "zipmap") return void this.#take(1)
    this.#take(this.#packing === "listpack" ? LISTPACK_HEADER_BYTES : ZIPLIST_HEADER_BYTES)
    if (FixedIntegers.readWord(this.#bytes, 0) !== this.#bytes.length) this.#fail()
    const count = this.#bytes[this.#at - 2]! | this.#bytes[this.#at - 1]! << 8
    if (count !== LISTPACK_MANY) this.#claimed = count
  }

  #next(): Element {
    this.#count++
    switch (this.#packing) {
      case "listpack":
        return this.#ofListpack()
      case "ziplist":
        return this.#ofZiplist()
      case "zipmap":
        return this.#ofZipmap()
      case "intset":
        return this.#signed(this.#width)
    }
  }

  #ofListpack(): Element {
    const from = this.#at
    const element = this.#inListpack(this.#byte())
    // The element's length follows, seven bits to a byte. Some lengths have a leading zero.
    const lengthBits = 32 - Math.clz32(this.#at - from)
    this.#take(Math.ceil(lengthBits / 7) + (this.#bytes[this.#at] === 0 ? 1 : 0))
    return element
  }

  #inListpack(first: number): Element {
    if (first < Listpack.STRING_6) return first
    if (first < Listpack.INT_13) return this.#string(first - Listpack.STRING_6)
    if (first < Listpack.STRING_12) return (first << 8 | this.#byte()) << 19 >> 19
    if (first < Listpack.STRING_32) return this.#string((first & 0x0f) << 8 | this.#byte())
    if (first === Listpack.STRING_32) return this.#string(this.#longLength())
    return this.#signed(LISTPACK_INTEGERS[first] ?? this.#fail())
  }

  #ofZiplist(): Element {
    // The length of the previous element.
    this.#shortOrLongLength()
    const first = this.#byte()
    if (first < 0x40) return this.#string(first)
    if (first < 0x80) return this.#string((first & 0x3f) << 8 | this.#byte())
    if (first < 0xc0) {
      return this.#string(this.#string(4).reduce((length, byte) => length * 256 + byte, 0))
    }
    if (first >= ZIPLIST_ZERO && first <= ZIPLIST_ZERO + 12) return first - ZIPLIST_ZERO
    return this.#signed(ZIPLIST_INTEGERS[first] ?? this.#fail())
  }

  #ofZipmap(): Element {
    const length = this.#shortOrLongLength()
    const isValue = this.#count % 2 === 0
    const unusedBytes = isValue ? this.#byte() : 0
    return this.#string(length + unusedBytes).subarray(0, length)
  }

  #shortOrLongLength(): number {
    const first = this.#byte()
    if (first > LONG_LENGTH) this.#fail()
    return first === LONG_LENGTH ? this.#longLength() : first
  }

  #longLength(): number {
    return FixedIntegers.readWord(this.#bytes, this.#take(FixedIntegers.WORD_BYTES))
  }

  #byte(): number {
    return this.#bytes[this.#take(1)]!
  }

  #signed(count: number): number | bigint {
    return signedAt(this.#bytes, this.#take(count), count)
  }

  #string(count: number): Uint8Array {
    return this.#bytes.subarray(this.#take(count), this.#at)
  }

  /** Returns the position of the next `count` bytes, and moves past them. */
  #take(count: number): number {
    if (this.#at + count > this.#end) this.#fail()
    return (this.#at += count) - count
  }

  #fail(): never {
    return this.#input.fail(
      `the ${this.#packing} that ends here is damaged at its byte ${this.#at}`
    )
  }
}
