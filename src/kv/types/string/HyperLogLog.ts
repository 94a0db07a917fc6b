/**
 * A HyperLogLog in the format of Redis, which is a string: "HYLL", the encoding, three unused
 * bytes, a cached count, and the registers. The dense encoding has six bits for each register. The
 * sparse one has runs of equal registers:
 *
 *     00llllll            1 to 64 zeros
 *     01llllll llllllll   1 to 16,384 zeros
 *     1vvvvvll            1 to 4 times a value from 1 to 32
 *
 * Runs are split and joined as in Redis, so the same requests give the same bytes. A client can set
 * a string to any bytes, so the runs may be corrupt: cover too few registers, or too many.
 */
import type { Integer } from "../../../base/bytes/Integer.ts"
import * as Murmur from "../../../base/bytes/Murmur.ts"

const INDEX_BITS = 14
export const REGISTERS = 1 << INDEX_BITS

/** The bits of a hash that do not choose the register. */
const RANK_BITS = 64 - INDEX_BITS

const SEED = 0xadc83b19

const MAGIC = [0x48, 0x59, 0x4c, 0x4c] as const
const ENCODING_AT = 4
const [DENSE, SPARSE] = [0, 1]
const COUNT_AT = 8
const HEAD_BYTES = 16

/** This bit in the last byte of the head says that the cached count is out of date. */
const STALE = 0x80

const REGISTER_BITS = 6
const REGISTER_MASK = (1 << REGISTER_BITS) - 1
const DENSE_BYTES = HEAD_BYTES + REGISTERS * REGISTER_BITS / 8

/** A sparse string that would grow beyond this becomes dense (Redis's `hll-sparse-max-bytes`). */
export const SPARSE_LIMIT_BYTES = 3_000

/** A longer sparse string has more runs than there are registers. */
const RUNS_LIMIT_BYTES = HEAD_BYTES + 2 * REGISTERS

const LONG_ZEROS = 0x40
const VALUES = 0x80
const SHORT_ZEROS_LIMIT = 64
const VALUES_LIMIT = 4
const SPARSE_VALUE_LIMIT = 32

/** Number of times that Redis tries to join a run with the next one after a change. */
const JOINS_LIMIT = 5

const runOf = (value: number, length: number): ReadonlyArray<number> => {
  const last = length - 1
  if (length === 0) return []
  if (value > 0) return [VALUES | (value - 1) << 2 | last]
  return length > SHORT_ZEROS_LIMIT ? [LONG_ZEROS | last >> 8, last & 0xff] : [last]
}

const valueOfRun = (code: number): number => code < VALUES ? 0 : (code >> 2 & 0x1f) + 1

const bytesOfRun = (code: number): number => code >= LONG_ZEROS && code < VALUES ? 2 : 1

const lengthOfRun = (bytes: Uint8Array, at: number): number => {
  const code = bytes[at]!
  if (code >= VALUES) return (code & 3) + 1
  return (code < LONG_ZEROS ? code : (code - LONG_ZEROS) << 8 | (bytes[at + 1] ?? 0)) + 1
}

/** The value of a key that does not exist. */
export const EMPTY = Uint8Array.of(
  ...MAGIC,
  SPARSE,
  ...new Uint8Array(HEAD_BYTES - ENCODING_AT - 1),
  ...runOf(0, REGISTERS)
)

export const isDense = (bytes: Uint8Array): boolean => bytes[ENCODING_AT] === DENSE

/** Whether a string has the head of a HyperLogLog. The functions below need one that has. */
export const hasHead = (bytes: Uint8Array): boolean =>
  bytes.length >= HEAD_BYTES && MAGIC.every((byte, at) => bytes[at] === byte) &&
  (isDense(bytes) ? bytes.length === DENSE_BYTES : bytes[ENCODING_AT] === SPARSE)

/** The count that Redis has left in the head, unless it is out of date. */
export const cachedCount = (bytes: Uint8Array): Integer | undefined =>
  bytes[HEAD_BYTES - 1]! >= STALE
    ? undefined
    : integerOf(new DataView(bytes.buffer, bytes.byteOffset).getBigInt64(COUNT_AT, true))

const integerOf = (count: bigint): Integer =>
  Number.isSafeInteger(Number(count)) ? Number(count) : count

const trailingZeros = (half: number): number => 31 - Math.clz32(half & -half)

/** The register of an element, and the value that it has at least once the element is added. */
export const placeOf = (element: Uint8Array): readonly [index: number, value: number] => {
  const [high, low] = Murmur.hash64(element, SEED)
  const rest = low >>> INDEX_BITS
  const zeros = rest !== 0
    ? trailingZeros(rest)
    : high !== 0
    ? 32 - INDEX_BITS + trailingZeros(high)
    : RANK_BITS
  return [low & REGISTERS - 1, zeros + 1]
}

const denseAt = (bytes: Uint8Array, index: number): number => {
  const bit = index * REGISTER_BITS
  const at = HEAD_BYTES + (bit >> 3)
  const next = (bit & 7) + REGISTER_BITS > 8 ? bytes[at + 1]! : 0
  return (bytes[at]! | next << 8) >> (bit & 7) & REGISTER_MASK
}

const setDense = (bytes: Uint8Array, index: number, value: number): void => {
  const bit = index * REGISTER_BITS
  const at = HEAD_BYTES + (bit >> 3)
  const flipped = (denseAt(bytes, index) ^ value) << (bit & 7)
  bytes[at]! ^= flipped
  if (flipped > 0xff) bytes[at + 1]! ^= flipped >> 8
}

/** Raises `registers`, one byte each, to those of a string. Returns false if that is corrupt. */
export const mergeInto = (registers: Uint8Array, bytes: Uint8Array): boolean => {
  if (isDense(bytes)) {
    for (let index = 0; index < REGISTERS; index++) {
      registers[index] = Math.max(registers[index]!, denseAt(bytes, index))
    }
    return true
  }
  let index = 0
  for (let at = HEAD_BYTES; at < bytes.length; at += bytesOfRun(bytes[at]!)) {
    const [value, end] = [valueOfRun(bytes[at]!), index + lengthOfRun(bytes, at)]
    if (end > REGISTERS) return false
    for (; value > 0 && index < end; index++) registers[index] = Math.max(registers[index]!, value)
    index = end
  }
  return index === REGISTERS
}

/** Changes a HyperLogLog. It copies the string before the first change. */
export class Editor {
  /** If true, the result must not be used. */
  isCorrupt: boolean
  isChanged = false
  #bytes: Uint8Array
  /** A sparse copy has room to grow after this length. */
  #length: number

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    this.#length = bytes.length
    this.isCorrupt = bytes.length > RUNS_LIMIT_BYTES
  }

  /** The new string, without a cached count. */
  finish(): Uint8Array {
    this.#own()[HEAD_BYTES - 1]! |= STALE
    return this.#bytes.subarray(0, this.#length)
  }

  /** Sets a register to `value`, unless it is higher. Returns how many bytes it has searched. */
  raise(index: number, value: number): number {
    if (value > SPARSE_VALUE_LIMIT) this.makeDense()
    if (this.isCorrupt) return 0
    if (!isDense(this.#bytes)) return this.#raiseSparse(index, value)
    if (denseAt(this.#bytes, index) < value) setDense(this.#own(), index, value)
    return 0
  }

  makeDense(): void {
    if (this.isCorrupt || isDense(this.#bytes)) return
    const registers = new Uint8Array(REGISTERS)
    this.isCorrupt = !mergeInto(registers, this.#bytes.subarray(0, this.#length))
    const dense = new Uint8Array(DENSE_BYTES)
    dense.set(this.#bytes.subarray(0, HEAD_BYTES))
    dense[ENCODING_AT] = DENSE
    for (let index = 0; index < REGISTERS; index++) setDense(dense, index, registers[index]!)
    this.#bytes = dense
    this.#length = DENSE_BYTES
    this.isChanged = true
  }

  #own(): Uint8Array {
    if (this.isChanged) return this.#bytes
    const copy = new Uint8Array(Math.max(this.#length, SPARSE_LIMIT_BYTES))
    copy.set(this.#bytes)
    this.isChanged = true
    return this.#bytes = copy
  }

  #raiseSparse(index: number, value: number): number {
    const bytes = this.#bytes
    let [previous, at, first] = [HEAD_BYTES, HEAD_BYTES, 0]
    for (; at < this.#length; at += bytesOfRun(bytes[at]!)) {
      const next = first + lengthOfRun(bytes, at)
      if (index < next) break
      first = next
      previous = at
    }
    this.isCorrupt = at + bytesOfRun(bytes[at] ?? 0) > this.#length
    if (this.isCorrupt || valueOfRun(bytes[at]!) >= value) return at
    const [old, oldBytes] = [valueOfRun(bytes[at]!), bytesOfRun(bytes[at]!)]
    const after = first + lengthOfRun(bytes, at) - index - 1
    const runs = [...runOf(old, index - first), ...runOf(value, 1), ...runOf(old, after)]
    if (runs.length > oldBytes && this.#length + runs.length - oldBytes > SPARSE_LIMIT_BYTES) {
      this.makeDense()
      this.raise(index, value)
    } else {
      this.#splice(at, oldBytes, runs)
      this.#join(previous)
    }
    return at
  }

  #splice(at: number, oldBytes: number, runs: ReadonlyArray<number>): void {
    this.#own().copyWithin(at + runs.length, at + oldBytes, this.#length).set(runs, at)
    this.#length += runs.length - oldBytes
  }

  #join(at: number): void {
    const bytes = this.#bytes
    for (let tries = 0; tries < JOINS_LIMIT && at + 1 < this.#length; tries++) {
      const value = valueOfRun(bytes[at]!)
      const isSame = value > 0 && value === valueOfRun(bytes[at + 1]!)
      const length = isSame ? lengthOfRun(bytes, at) + lengthOfRun(bytes, at + 1) : Infinity
      if (length <= VALUES_LIMIT) this.#splice(at, 2, runOf(value, length))
      else at += bytesOfRun(bytes[at]!)
    }
  }
}

/** 1 / (2 ln 2) */
const ALPHA = 0.7213475204444817

/** Redis's count overflows to the negative of this. Only forged registers get there. */
const COUNT_LIMIT = 2n ** 63n

/** The number of distinct elements in a string, or undefined if it is corrupt. */
export const countOf = (bytes: Uint8Array): Integer | undefined => {
  const counts = new Int32Array(REGISTER_MASK + 1)
  if (isDense(bytes)) {
    for (let index = 0; index < REGISTERS; index++) counts[denseAt(bytes, index)]!++
    return estimateFrom(counts)
  }
  let total = 0
  for (let at = HEAD_BYTES; at < bytes.length && total <= REGISTERS; at += bytesOfRun(bytes[at]!)) {
    const length = lengthOfRun(bytes, at)
    counts[valueOfRun(bytes[at]!)]! += length
    total += length
  }
  return total === REGISTERS ? estimateFrom(counts) : undefined
}

export const estimate = (registers: Uint8Array): Integer => {
  const counts = new Int32Array(REGISTER_MASK + 1)
  for (let index = 0; index < REGISTERS; index++) counts[registers[index]!]!++
  return estimateFrom(counts)
}

/**
 * The number of distinct elements, by Otmar Ertl, "New cardinality estimation algorithms for
 * HyperLogLog sketches", algorithm 6. It needs only operations that all engines round alike.
 * `counts` says how many registers have each value.
 */
const estimateFrom = (counts: Int32Array): Integer => {
  let sum = REGISTERS * tau(1 - counts[RANK_BITS + 1]! / REGISTERS)
  for (let value = RANK_BITS; value >= 1; value--) sum = (sum + counts[value]!) / 2
  sum += REGISTERS * sigma(counts[0]! / REGISTERS)
  const count = Math.round(ALPHA * REGISTERS * REGISTERS / sum)
  return count < COUNT_LIMIT ? integerOf(BigInt(count)) : -COUNT_LIMIT
}

const sigma = (x: number): number => {
  if (x === 1) return Infinity
  let sum = x
  for (let weight = 1, before = NaN; sum !== before; weight *= 2) {
    x *= x
    before = sum
    sum += x * weight
  }
  return sum
}

const tau = (x: number): number => {
  if (x === 0) return 0
  let sum = 1 - x
  for (let weight = 0.5, before = NaN; sum !== before; weight /= 2) {
    x = Math.sqrt(x)
    before = sum
    sum -= (1 - x) * (1 - x) * weight
  }
  return sum / 3
}
