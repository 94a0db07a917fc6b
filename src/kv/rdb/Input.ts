/**
 * The bytes of a file or a payload in RDB (Format.ts), which arrive in chunks, and the numbers and
 * strings in them. Its methods are generators, so that a reader can wait for a chunk anywhere.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import { Crc64 } from "./Crc64.ts"
import { Encoding, Length } from "./Format.ts"

/** A pause, which is `undefined`, waits for a chunk (`Input.isWaiting`) or divides long work. */
export type Reading<A, Yielded = never> = Generator<Yielded | undefined, A, undefined>

/** The input is damaged or cut off, or the reader cannot find the end of something in it. */
export class RdbError extends Error {
  /** Number of bytes that were read when the problem showed. */
  readonly offset: number
  readonly problem: string

  constructor(offset: number, problem: string) {
    super(`at byte ${offset}: ${problem}`)
    this.offset = offset
    this.problem = problem
  }
}

/**
 * The longest string that is held in memory. It exceeds the limit of a value, because one string
 * may hold a whole listpack.
 */
export const STRING_LIMIT_BYTES = 32 * 1024 * 1024

/** Three bytes of LZF stand for at most 264. */
const LZF_RATIO_LIMIT = 88

const NO_BYTES = new Uint8Array(0)

/** The signed little-endian integer in `count` bytes. It is a bigint only if they are eight. */
export const signedAt = (bytes: Uint8Array, at: number, count: number): number | bigint => {
  if (count === 8) return viewOf(bytes).getBigInt64(at, true)
  let value = 0
  for (let index = 0; index < count; index++) value |= bytes[at + index]! << 8 * index
  return value << 32 - 8 * count >> 32 - 8 * count
}

export const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length)

export class Input {
  /** Whether the reader has paused because it needs the next chunk. */
  isWaiting = false
  /**
   * Why raftcache cannot hold the value that is being read. Its readers then only look for its end.
   */
  refusal: string | undefined
  /** The bytes that decompression has produced, plus the work that readers have added. */
  workBytes = 0
  /**
   * One odd value must not end the reading of a file. A payload is checked strictly, and that may
   * change only with the feature level (RestoreCommand.ts).
   */
  readonly isFile: boolean
  #lengthBytes: number
  readonly #checksum = new Crc64()
  #chunk: Uint8Array = NO_BYTES
  #chunkOffset = 0
  #at = 0

  /** If the total length is known, a length that exceeds it is an error at once. */
  constructor(lengthBytes: number, kind: "file" | "payload" = "payload") {
    this.isFile = kind === "file"
    this.#lengthBytes = lengthBytes
  }

  get offset(): number {
    return this.#chunkOffset + this.#at
  }

  /** Call it first, and when the reader waits. Strings are views of `chunk`. */
  feed({ buffer, byteOffset, length }: Uint8Array): void {
    this.#checksum.add(this.#chunk)
    this.#chunkOffset += this.#chunk.length
    this.#chunk = new Uint8Array(buffer, byteOffset, length)
    this.#at = 0
    this.isWaiting = false
  }

  /** The checksum of all bytes that were read. It can be taken once. */
  checksum(): Uint8Array {
    return this.#checksum.add(this.#chunk, 0, this.#at).bytes()
  }

  fail(problem: string): never {
    throw new RdbError(this.offset, problem)
  }

  /** The value is damaged, but its end can be found. In a file, only this value is refused. */
  reject(problem: string): void {
    if (!this.isFile) this.fail(problem)
    this.refusal ??= `a damaged value (at byte ${this.offset}: ${problem})`
  }

  /** Runs a reader of a string that was already taken from the input. A failure is a `reject`. */
  *unpack<Yielded>(reading: Reading<void, Yielded>): Reading<void, Yielded> {
    try {
      yield* reading
    } catch (error) {
      if (!(error instanceof RdbError)) throw error
      this.reject(error.problem)
    }
  }

  *byte(): Reading<number> {
    if (this.#at === this.#chunk.length) yield* this.skip(1)
    else this.#at++
    return this.#chunk[this.#at - 1]!
  }

  *bytes(count: number): Reading<Uint8Array> {
    const from = this.#at
    if (from + count <= this.#chunk.length) return this.#chunk.subarray(from, this.#at += count)
    this.#expect(count)
    const bytes = new Uint8Array(count)
    yield* this.skip(count, bytes)
    return bytes
  }

  /** Passes over `count` bytes, and copies them if there is a `target`. */
  *skip(count: number, target?: Uint8Array): Reading<void> {
    this.#expect(count)
    for (let done = 0; done < count;) {
      while (this.#at === this.#chunk.length) {
        this.isWaiting = true
        yield
      }
      const part = Math.min(count - done, this.#chunk.length - this.#at)
      target?.set(this.#chunk.subarray(this.#at, this.#at + part), done)
      this.#at += part
      done += part
    }
  }

  /** A `Length` that counts something. Above 2^53 it is rounded. */
  *length(): Reading<number> {
    const first = yield* this.byte()
    return first < Length.BITS_14 ? first : Number(yield* this.#lengthFrom(first))
  }

  /** A `Length` of which all 64 bits matter. */
  *unsigned(): Reading<bigint> {
    return BigInt(yield* this.#lengthFrom(yield* this.byte()))
  }

  /** A time in milliseconds since 1970. As in EXPIRE, it is limited to the safe integers. */
  *millis(): Reading<number> {
    const millis = Number(signedAt(yield* this.bytes(8), 0, 8))
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, millis))
  }

  /** A string above `STRING_LIMIT_BYTES` is skipped: it sets `refusal`, and the result is empty. */
  *string(): Reading<Uint8Array> {
    const first = yield* this.byte()
    if (first < Length.ENCODED) {
      const count = first < Length.BITS_14 ? first : Number(yield* this.#lengthFrom(first))
      return yield* count > STRING_LIMIT_BYTES ? this.#refuse(count, count) : this.bytes(count)
    }
    const encoding = first - Length.ENCODED
    if (encoding <= Encoding.INT_32) {
      const count = 1 << encoding
      return Latin1.encode(`${signedAt(yield* this.bytes(count), 0, count)}`)
    }
    if (encoding !== Encoding.LZF) this.fail(`a string has the unknown encoding ${encoding}`)
    const storedBytes = yield* this.length()
    const lengthBytes = yield* this.length()
    if (lengthBytes > LZF_RATIO_LIMIT * storedBytes || storedBytes > 2 * lengthBytes) {
      this.fail(`${storedBytes} compressed bytes cannot stand for ${lengthBytes}`)
    }
    if (lengthBytes > STRING_LIMIT_BYTES) return yield* this.#refuse(storedBytes, lengthBytes)
    return yield* this.#decompress(yield* this.bytes(storedBytes), new Uint8Array(lengthBytes))
  }

  /** Calls `read` as often as the next length says. */
  *repeat<Yielded>(read: () => Reading<unknown, Yielded>): Reading<void, Yielded> {
    const count = yield* this.length()
    this.#expect(count)
    for (let done = 0; done < count; done++) {
      yield* read()
      if (this.spend(0)) yield
    }
  }

  /** Counts the work for one item of this length. Returns whether the reader should pause. */
  spend(lengthBytes: number): boolean {
    const before = Math.floor(this.workBytes / STEP_BYTES)
    this.workBytes += ITEM_BYTES + lengthBytes
    return this.workBytes >= (before + 1) * STEP_BYTES
  }

  #expect(count: number): void {
    const left = this.#lengthBytes - this.offset
    if (count <= left) return
    this.fail(`the data is cut off or damaged: ${count} more bytes are needed, and ${left} follow`)
  }

  *#lengthFrom(first: number): Reading<number | bigint> {
    if (first < Length.BITS_14) return first
    if (first < Length.BITS_32) return first - Length.BITS_14 << 8 | (yield* this.byte())
    if (first === Length.BITS_32) return viewOf(yield* this.bytes(4)).getUint32(0)
    if (first === Length.BITS_64) return viewOf(yield* this.bytes(8)).getBigUint64(0)
    return this.fail(`a length cannot begin with the byte ${first}`)
  }

  *#refuse(storedBytes: number, lengthBytes: number): Reading<Uint8Array> {
    yield* this.skip(storedBytes)
    this.refusal ??= `a string of ${lengthBytes} bytes`
    return NO_BYTES
  }

  /** LZF is a series of runs: up to 32 literal bytes, or a copy of bytes that came before. */
  *#decompress(source: Uint8Array, target: Uint8Array): Reading<Uint8Array> {
    let at = 0
    let to = 0
    while (at < source.length) {
      const from = to
      while (at < source.length && to - from < STEP_BYTES) {
        const control = source[at++]!
        const isLiteral = control < 32
        let count = isLiteral ? control + 1 : (control >> 5) + 2
        if (control >> 5 === 7) count += source[at++]!
        let copied = isLiteral ? at : to - ((control & 31) << 8 | source[at]!) - 1
        at += isLiteral ? count : 1
        if (at > source.length || copied < 0 || to + count > target.length) this.fail(BAD_LZF)
        const origin = isLiteral ? source : target
        while (count-- > 0) target[to++] = origin[copied++]!
      }
      if (this.spend(to - from)) yield
    }
    return to === target.length ? target : this.fail(BAD_LZF)
  }
}

/** The work for an item besides its bytes (commands/CommandCost.ts). */
const ITEM_BYTES = 64

const BAD_LZF = "a compressed string is damaged"
