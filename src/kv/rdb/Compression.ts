/**
 * Compresses the strings of a payload with LZF, which Input.ts reads. A script can see the bytes,
 * so they may change only with the feature level.
 */
import type { Steps, StepsTo } from "../../base/Steps.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import { Encoding, Length } from "./Format.ts"
import { Output } from "./Output.ts"

/** As in Redis, a string of up to this length is not compressed. */
const SHORT_BYTES = 20

/** A compressed string has a mark and a second length. */
const OVERHEAD_BYTES = 6

// What the runs of LZF can express.
const LITERALS_LIMIT = 32
const DISTANCE_LIMIT = 8192
const MATCH_LEAST = 3
const MATCH_LIMIT = 264
const LONG_MATCH = 7

const HASH_BITS = 14

const hashAt = (bytes: Uint8Array, at: number): number =>
  Math.imul(bytes[at]! << 16 | bytes[at + 1]! << 8 | bytes[at + 2]!, 0x9e3779b1) >>> 32 - HASH_BITS

const matchLength = (bytes: Uint8Array, earlier: number, at: number): number => {
  if (earlier >= at || at - earlier > DISTANCE_LIMIT) return 0
  const limit = Math.min(MATCH_LIMIT, bytes.length - at)
  let length = 0
  while (length < limit && bytes[earlier + length] === bytes[at + length]) length++
  return length
}

/** Collects bytes like any `Output`. Its strings are compressed when they are moved on. */
export class CompressingOutput extends Output {
  /** The positions of each string: of its length, its first byte and its end. */
  readonly #strings: Array<readonly [head: number, from: number, to: number]> = []
  readonly #runs = new Output()
  /** Where three bytes with each hash were seen last. It may be in another string. */
  readonly #seenAt = new Int32Array(1 << HASH_BITS)

  override string(value: Uint8Array | string): void {
    const head = this.lengthBytes
    super.string(value)
    const to = this.lengthBytes
    if (value.length > SHORT_BYTES) this.#strings.push([head, to - value.length, to])
  }

  *moveTo(output: Output): Steps {
    const bytes = this.join()
    this.clear()
    let moved = 0
    for (const [head, from, to] of this.#strings.splice(0)) {
      const runs = yield* this.#compress(bytes.subarray(from, to))
      if (runs.lengthBytes + OVERHEAD_BYTES >= to - from) continue
      output.bytes(bytes.subarray(moved, head))
      output.byte(Length.ENCODED + Encoding.LZF)
      output.length(runs.lengthBytes)
      output.length(to - from)
      output.bytes(runs.join())
      moved = to
    }
    output.bytes(bytes.subarray(moved))
  }

  *#compress(bytes: Uint8Array): StepsTo<Output> {
    this.#runs.clear()
    for (let from = 0; from < bytes.length; from += STEP_BYTES) {
      if (from > 0) yield
      this.#addRuns(bytes.subarray(from, from + STEP_BYTES))
    }
    return this.#runs
  }

  #addRuns(bytes: Uint8Array): void {
    let written = 0
    for (let at = 0; at + MATCH_LEAST <= bytes.length; at = Math.max(at + 1, written)) {
      const hash = hashAt(bytes, at)
      const earlier = this.#seenAt[hash]!
      this.#seenAt[hash] = at
      const length = matchLength(bytes, earlier, at)
      if (length < MATCH_LEAST) continue
      this.#addLiterals(bytes, written, at)
      const [code, distance] = [length - 2, at - earlier - 1]
      this.#runs.byte(Math.min(code, LONG_MATCH) << 5 | distance >> 8)
      if (code >= LONG_MATCH) this.#runs.byte(code - LONG_MATCH)
      this.#runs.byte(distance)
      written = at + length
    }
    this.#addLiterals(bytes, written, bytes.length)
  }

  #addLiterals(bytes: Uint8Array, from: number, to: number): void {
    for (let at = from; at < to; at += LITERALS_LIMIT) {
      const literals = bytes.subarray(at, Math.min(to, at + LITERALS_LIMIT))
      this.#runs.byte(literals.length - 1)
      this.#runs.bytes(literals)
    }
  }
}
