/**
 * Collects bytes piece by piece and joins them once, at the end. Short pieces are copied into
 * chunks. Long pieces are not copied until the end, so they must not be modified before that.
 */
import * as Latin1 from "./Latin1.ts"
import * as Pieces from "./Pieces.ts"
import type { Slab } from "./Slab.ts"
import * as VarInt from "./VarInt.ts"

const CHUNK_BYTES = 16 * 1024

/** Maximum length of a piece that is copied when it is added. Only `join` copies longer ones. */
const COPIED_BYTES = 4 * 1024

const NO_CHUNK = new Uint8Array(0)

/** The chunk that was last given back by `clear`. A new one costs more than a short reply. */
let spare: Uint8Array | undefined

export class ByteBuilder {
  #pieces: Array<Uint8Array> = []
  #chunk: Uint8Array = NO_CHUNK
  /** The range of the bytes in `#chunk` that were added, but are not in `#pieces` yet. */
  #from = 0
  #end = 0
  #lengthBytes = 0

  get lengthBytes(): number {
    return this.#lengthBytes
  }

  byte(value: number): void {
    const at = this.#claim(1)
    this.#chunk[at] = value
  }

  /** Adds a number, encoded as in VarInt.ts. */
  number(value: number): void {
    const at = this.#claim(VarInt.sizeOf(value))
    VarInt.write(value, this.#chunk, at)
  }

  /** Adds a text, with one byte for each character. */
  text(value: string): void {
    if (value.length > COPIED_BYTES) return this.bytes(Latin1.encode(value))
    const at = this.#claim(value.length)
    Latin1.write(value, this.#chunk, at)
  }

  bytes(value: Uint8Array): void {
    if (value.length > COPIED_BYTES) {
      this.#endPiece()
      this.#pieces.push(value)
      this.#lengthBytes += value.length
      return
    }
    const at = this.#claim(value.length)
    this.#chunk.set(value, at)
  }

  /** Copies all pieces into a new array. Allocates the array from `slab`, if given. */
  join(slab?: Slab): Uint8Array {
    this.#endPiece()
    const joined = slab?.take(this.#lengthBytes) ?? new Uint8Array(this.#lengthBytes)
    return Pieces.joinInto(joined, this.#pieces)
  }

  clear(): void {
    if (this.#pieces.length > 0) this.#pieces = []
    if (this.#chunk !== NO_CHUNK) spare = this.#chunk
    this.#chunk = NO_CHUNK
    this.#from = 0
    this.#end = 0
    this.#lengthBytes = 0
  }

  #endPiece(): void {
    if (this.#end > this.#from) this.#pieces.push(this.#chunk.subarray(this.#from, this.#end))
    this.#from = this.#end
  }

  /** Reserves room in the chunk, for at most `COPIED_BYTES`, and returns its position. */
  #claim(lengthBytes: number): number {
    if (this.#end + lengthBytes > this.#chunk.length) {
      this.#endPiece()
      this.#chunk = spare ?? new Uint8Array(CHUNK_BYTES)
      spare = undefined
      this.#from = 0
      this.#end = 0
    }
    const at = this.#end
    this.#end += lengthBytes
    this.#lengthBytes += lengthBytes
    return at
  }
}
