/** Builds listpacks (Format.ts): the nodes of streams and of lists. */
import { Listpack, LISTPACK_HEADER_BYTES, LISTPACK_MANY } from "./Format.ts"
import { viewOf } from "./Input.ts"
import { Output } from "./Output.ts"

/** Redis gives an element of this length or more one more byte for its length at its end. */
const BACK_LENGTH_LIMITS = [2 ** 7, 2 ** 14 - 1, 2 ** 21 - 1, 2 ** 28 - 1]

export class ListpackBuilder {
  readonly #elements = new Output()
  #count = 0

  get count(): number {
    return this.#count
  }

  /** Returns the listpack, and begins the next one. */
  take(): Uint8Array {
    this.#elements.byte(Listpack.END)
    const listpack = new Uint8Array(LISTPACK_HEADER_BYTES + this.#elements.lengthBytes)
    viewOf(listpack).setUint32(0, listpack.length, true)
    viewOf(listpack).setUint16(4, Math.min(this.#count, LISTPACK_MANY), true)
    listpack.set(this.#elements.join(), LISTPACK_HEADER_BYTES)
    this.#elements.clear()
    this.#count = 0
    return listpack
  }

  integer(value: number | bigint): void {
    const elements = this.#elements
    const from = elements.lengthBytes
    if (value >= 0 && value < 2 ** 7) elements.byte(Listpack.UINT_7 | Number(value))
    else if (value >= -(2 ** 23) && value < 2 ** 23) {
      elements.byte(Listpack.INT_24)
      elements.littleEndian(Number(value), 3)
    } else {
      elements.byte(Listpack.INT_64)
      elements.long(value)
    }
    this.#endElement(from)
  }

  string(word: Uint8Array): void {
    const elements = this.#elements
    const from = elements.lengthBytes
    if (word.length < 2 ** 6) elements.byte(Listpack.STRING_6 | word.length)
    else {
      elements.byte(Listpack.STRING_32)
      elements.littleEndian(word.length, 4)
    }
    elements.bytes(word)
    this.#endElement(from)
  }

  /** An element ends with its length, in groups of seven bits that are read backwards. */
  #endElement(from: number): void {
    const lengthBytes = this.#elements.lengthBytes - from
    let more = 0
    while (lengthBytes >= (BACK_LENGTH_LIMITS[more] ?? Infinity)) more++
    this.#elements.byte(lengthBytes >> 7 * more)
    while (more-- > 0) this.#elements.byte(lengthBytes >> 7 * more | 0x80)
    this.#count++
  }
}
