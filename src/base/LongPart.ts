/**
 * A part of a snapshot that is too long to be encoded at once. It is generated in pieces, and can
 * be generated several times: first to compute its checksum, then to write it. Long parts occur
 * only at feature level 1, where a snapshot stores each hash as one part (types/hash/HashParts.ts).
 */
import * as Pieces from "./bytes/Pieces.js"

export class LongPart {
  readonly lengthBytes: number
  /** Yields the same pieces on every call. They can have any length. */
  readonly pieces: () => Iterable<Uint8Array>

  constructor(lengthBytes: number, pieces: () => Iterable<Uint8Array>) {
    this.lengthBytes = lengthBytes
    this.pieces = pieces
  }

  join(): Uint8Array {
    return Pieces.joinInto(new Uint8Array(this.lengthBytes), this.pieces())
  }
}

export type Part = Uint8Array | LongPart

export const joined = (part: Part): Uint8Array => part instanceof LongPart ? part.join() : part
