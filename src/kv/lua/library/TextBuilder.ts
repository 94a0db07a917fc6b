/** Builds a string from pieces, and counts its memory as it grows. */
import { flattened } from "../JoinedStrings.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"

/** The most bytes that a library examines one by one without a chance to pause. */
export const CHUNK_BYTES = 16 * 1024

/** Pieces are joined when there are this many, since a short one takes more memory than it has. */
const PIECES_AT_ONCE = 1_024

/** Work that only pauses, so that both a `Task` and a `Nested` can delegate to it. */
export type Pausing<A> = Generator<undefined, A, unknown>

export class TextBuilder {
  readonly #meter: Meter
  #pieces: Array<string> = []
  readonly #joined: Array<string> = []
  #length = 0

  constructor(meter: Meter) {
    this.#meter = meter
  }

  get length(): number {
    return this.#length
  }

  add(piece: string): void {
    this.#meter.charge(INSTRUCTION_WORK)
    this.#meter.allocate(piece.length, this.#length)
    this.#length += piece.length
    if (this.#pieces.push(piece) < PIECES_AT_ONCE) return
    this.#joined.push(this.#pieces.join(""))
    this.#pieces = []
  }

  /** Adds what `convert` makes of each chunk of a text, which is given by its range. */
  *addChunks(length: number, convert: (from: number, to: number) => string): Pausing<this> {
    for (let from = 0; from < length; from += CHUNK_BYTES) {
      this.add(convert(from, Math.min(from + CHUNK_BYTES, length)))
      if (this.#meter.isDue) yield
    }
    return this
  }

  /** Adds a text in which each match of `pattern` is replaced. No match may span two chunks. */
  addReplaced(text: string, pattern: RegExp, replace: (match: string) => string): Pausing<this> {
    const counted = (match: string): string => {
      this.#meter.charge(2 * INSTRUCTION_WORK)
      return replace(match)
    }
    return this.addChunks(text.length, (from, to) => text.slice(from, to).replace(pattern, counted))
  }

  toString(): string {
    if (this.#joined.length === 0) return flattened(this.#pieces.join(""))
    this.#meter.reserve(this.#length)
    return flattened([...this.#joined, ...this.#pieces].join(""))
  }
}
