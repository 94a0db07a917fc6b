/**
 * A list of the expiration times of the fields of a large hash, earliest first. Each entry also has
 * a `place`: the hash code of the field's name, which locates the field (values/HashOrderedMap.ts).
 * The list is divided into pieces. Copies of the list share the pieces, and copy a piece on write.
 */
import { NEVER } from "./FieldValue.ts"

const PIECE_ENTRIES = 256

/** Two neighbouring pieces are joined when they have at most this many entries together. */
const JOINED_LIMIT = PIECE_ENTRIES / 2

interface Piece {
  /** Only the `FieldExpiries` whose `#owner` is the same object may write to the piece. */
  readonly owner: object
  /** For each entry two numbers: the expiration time and the hash of the field's name. */
  readonly numbers: Float64Array
  size: number
}

/** Compares an entry with a time and a name's hash (`place`). Negative if the entry is first. */
const compare = ({ numbers }: Piece, entry: number, millis: number, place: number): number =>
  numbers[2 * entry]! - millis || numbers[2 * entry + 1]! - place

/** The index of the first entry of the piece that does not come before (`millis`, `place`). */
const firstFrom = (piece: Piece, millis: number, place: number): number => {
  let [low, high] = [0, piece.size]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compare(piece, middle, millis, place) < 0) low = middle + 1
    else high = middle
  }
  return low
}

export class FieldExpiries {
  #owner: object = {}
  /** The list, in order. No piece is empty. */
  #pieces: Array<Piece> = []
  #size = 0

  get size(): number {
    return this.#size
  }

  /** The earliest time; `NEVER` if there is none. */
  get firstMillis(): number {
    return this.#pieces[0]?.numbers[0] ?? NEVER
  }

  /** Number of fields that expire by `millis`. */
  countUpTo(millis: number): number {
    let count = 0
    for (const piece of this.#pieces) {
      const upTo = firstFrom(piece, millis, Infinity)
      count += upTo
      if (upTo < piece.size) break
    }
    return count
  }

  add(millis: number, place: number): void {
    if (this.#size === 0) this.#pieces.push(this.#makePiece())
    const at = this.#pieceOf(millis, place)
    let piece = this.#ownAt(at)
    let entry = firstFrom(piece, millis, place)
    if (piece.size === PIECE_ENTRIES) {
      // Split the full piece in the middle. But if the new entry comes after all entries of the
      // piece, leave the piece full and begin a new piece with the entry. Later entries will fill
      // the new piece, because most new fields expire last.
      const kept = entry === PIECE_ENTRIES ? entry : PIECE_ENTRIES / 2
      const next = this.#makePiece()
      this.#pieces.splice(at + 1, 0, next)
      next.numbers.set(piece.numbers.subarray(2 * kept))
      next.size = PIECE_ENTRIES - kept
      piece.size = kept
      if (entry >= kept) {
        piece = next
        entry -= kept
      }
    }
    piece.numbers.copyWithin(2 * (entry + 1), 2 * entry, 2 * piece.size)
    piece.numbers[2 * entry] = millis
    piece.numbers[2 * entry + 1] = place
    piece.size++
    this.#size++
  }

  /** Removes one entry with this time and name hash (`place`). The entry must exist. */
  remove(millis: number, place: number): void {
    const at = this.#pieceOf(millis, place)
    const piece = this.#ownAt(at)
    const entry = firstFrom(piece, millis, place)
    if (entry === piece.size || compare(piece, entry, millis, place) !== 0) {
      throw new Error("a hash field with a TTL is missing from the list of expiration times")
    }
    piece.numbers.copyWithin(2 * entry, 2 * (entry + 1), 2 * piece.size)
    piece.size--
    this.#size--
    if (piece.size === 0) this.#pieces.splice(at, 1)
    this.#join(at)
    this.#join(at - 1)
  }

  /** Returns a copy. Later writes to the copy or the original do not change the other. */
  copy(): FieldExpiries {
    const copy = new FieldExpiries()
    copy.#pieces = this.#pieces.slice()
    copy.#size = this.#size
    this.#owner = {}
    return copy
  }

  *[Symbol.iterator](): Generator<readonly [millis: number, place: number], undefined> {
    for (const { numbers, size } of this.#pieces) {
      for (let at = 0; at < 2 * size; at += 2) yield [numbers[at]!, numbers[at + 1]!]
    }
  }

  #makePiece(): Piece {
    return { owner: this.#owner, numbers: new Float64Array(2 * PIECE_ENTRIES), size: 0 }
  }

  /**
   * The index of the piece to which an entry with this time and name hash belongs: the last piece
   * that begins with the same or an earlier entry. If there is none, the first piece.
   */
  #pieceOf(millis: number, place: number): number {
    let [low, high] = [0, this.#pieces.length]
    while (high - low > 1) {
      const middle = (low + high) >>> 1
      if (compare(this.#pieces[middle]!, 0, millis, place) <= 0) low = middle
      else high = middle
    }
    return low
  }

  /**
   * Returns the piece at this index for writing. Copies the piece first if another instance shares
   * it.
   */
  #ownAt(at: number): Piece {
    const piece = this.#pieces[at]!
    if (piece.owner === this.#owner) return piece
    return this.#pieces[at] = { ...piece, owner: this.#owner, numbers: piece.numbers.slice() }
  }

  /** Joins the piece at this index with the next one if they have few entries together. */
  #join(at: number): void {
    const [piece, next] = [this.#pieces[at], this.#pieces[at + 1]]
    if (piece === undefined || next === undefined) return
    if (piece.size + next.size > JOINED_LIMIT) return
    const joined = this.#ownAt(at)
    joined.numbers.set(next.numbers.subarray(0, 2 * next.size), 2 * joined.size)
    joined.size += next.size
    this.#pieces.splice(at + 1, 1)
  }
}
