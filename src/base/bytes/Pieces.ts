/** Bytes in one array, or in several that are not joined, because that would copy long values. */
export type Pieces = Uint8Array | ReadonlyArray<Uint8Array>

/** From this length on, it is cheaper to share bytes than to copy them. */
export const LONG_BYTES = 8 * 1024

export const listOf = (pieces: Pieces): ReadonlyArray<Uint8Array> =>
  ArrayBuffer.isView(pieces) ? [pieces] : pieces

export const lengthOf = (pieces: Pieces): number =>
  ArrayBuffer.isView(pieces) ? pieces.length : pieces.reduce((sum, { length }) => sum + length, 0)

/** A single array is returned as it is. */
export const join = (pieces: Pieces): Uint8Array =>
  ArrayBuffer.isView(pieces) ? pieces : joinInto(new Uint8Array(lengthOf(pieces)), pieces)

/** Fills `joined`, which has the length of all pieces together, and returns it. */
export const joinInto = (joined: Uint8Array, pieces: Iterable<Uint8Array>): Uint8Array => {
  let at = 0
  for (const piece of pieces) {
    joined.set(piece, at)
    at += piece.length
  }
  return joined
}
