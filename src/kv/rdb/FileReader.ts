/**
 * Reads an RDB file (Format.ts) that arrives in chunks, and yields what it holds as events. Its
 * memory does not grow with the file or a collection, but for the pending entries of one consumer
 * group (StreamReader.ts).
 *
 *     const reader = new FileReader(size)
 *     for (const chunk of chunks) for (const event of reader.feed(chunk)) ...
 *     reader.end()
 *
 * Both methods throw an `RdbError` for a bad file. The checksum is at the end, so the events before
 * an error may be wrong, too.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { TypeName } from "../types/Types.ts"
import { skipKeyMetadata, skipModule } from "./Foreign.ts"
import { CHECKSUM_BYTES, HEADER_BYTES, MAGIC, Opcode, VALKEY_MAGIC, Version } from "./Format.ts"
import type { Reading } from "./Input.ts"
import { Input, signedAt } from "./Input.ts"
import type { Part } from "./Parts.ts"
import { readerOf } from "./ValueReader.ts"

export { RdbError } from "./Input.ts"

/**
 * A key is `Key`, the parts of its value, and `KeyEnd`. Keys and fields that have expired are
 * included. An empty collection, which old servers could write, has no parts.
 */
export type Event =
  /** The database of the keys that follow. At first it is 0. */
  | { readonly _tag: "Database"; readonly index: number }
  | {
    readonly _tag: "Key"
    readonly key: Uint8Array
    readonly type: TypeName
    readonly expiresAtMillis: number | undefined
  }
  | Part
  | { readonly _tag: "KeyEnd" }
  /** The text of a library of functions. */
  | { readonly _tag: "Library"; readonly code: Uint8Array }
  /**
   * Something that raftcache cannot hold, such as "an array". `key` is absent if it belongs to no
   * key. If the key has begun, this replaces its `KeyEnd`, and its parts are to be discarded.
   */
  | { readonly _tag: "Skipped"; readonly what: string; readonly key?: Uint8Array }

/** The first version whose files end with a checksum. */
const CHECKSUM_VERSION = 5

const HEADER = new RegExp(`^(${MAGIC}|${VALKEY_MAGIC})(\\d+)$`)

/** The auxiliary fields that are 1 in the base of an AOF: from Redis 7.0 on, and before. */
const AOF_FIELDS = ["aof-base", "aof-preamble"]

const textOf = (bytes: Uint8Array): string => Latin1.decode(bytes, 0, bytes.length)

const isOpcode = (code: number, isValkey: boolean): boolean =>
  code >= Opcode.KEY_META || (!isValkey && (code === Opcode.RAM_LRU || code === Opcode.SLOT_NUMBER))

/** What the beginning of a file says about its kind. */
export interface Head {
  /** The first bytes, also if they are not those of RDB. */
  text: string
  isAofBase: boolean
  /** Whether its version may have types and opcodes that this reader does not know. */
  isNewer: boolean
}

export class FileReader {
  /** Complete before the first event. */
  readonly head: Head = { text: "", isAofBase: false, isNewer: false }
  readonly #input: Input
  readonly #events: Reading<void, Event>
  #isComplete = false
  #isValkey = false
  /** What the records before a key have said about it. */
  #expiresAtMillis: number | undefined
  #omitted: string | undefined

  /** With the length of the file, a damaged length in it is an error at once. */
  constructor(lengthBytes: number = Infinity) {
    this.#input = new Input(lengthBytes, "file")
    this.#events = this.#read()
  }

  /** Number of bytes that were read. */
  get offset(): number {
    return this.#input.offset
  }

  /**
   * Take all events before the next call. Do not modify `chunk` afterwards. As in Redis, bytes
   * after the checksum are not read: `offset` then stays below the length of the file.
   */
  *feed(chunk: Uint8Array): Generator<Event, void, undefined> {
    if (this.#isComplete) return
    this.#input.feed(chunk)
    while (!this.#input.isWaiting) {
      const { done, value } = this.#events.next()
      if (done === true) return
      if (value !== undefined) yield value
    }
  }

  /** Call it after the last chunk. */
  end(): void {
    if (!this.#isComplete) this.#input.fail("the file is cut off, or a length in it is damaged")
  }

  *#read(): Reading<void, Event> {
    const input: Input = this.#input
    this.head.text = textOf(yield* input.bytes(HEADER_BYTES))
    const [, magic, digits] = HEADER.exec(this.head.text)
      ?? input.fail(`this is not an RDB file, which begins with ${MAGIC} or ${VALKEY_MAGIC}`)
    const version = Number(digits)
    this.#isValkey = magic === VALKEY_MAGIC
    this.head.isNewer = version > (this.#isValkey ? Version.VALKEY_9 : Version.REDIS_8_8)
    for (let code = yield* input.byte(); code !== Opcode.END; code = yield* input.byte()) {
      input.refusal = undefined
      yield* isOpcode(code, this.#isValkey) ? this.#record(code) : this.#key(code)
    }
    if (version >= CHECKSUM_VERSION) {
      const actual = input.checksum()
      const stored = yield* input.bytes(CHECKSUM_BYTES)
      // A server with `rdbchecksum no` writes zeros.
      if (stored.some((byte) => byte !== 0) && stored.some((byte, at) => byte !== actual[at])) {
        input.fail("the checksum is wrong, so the file is damaged somewhere before")
      }
    }
    this.#isComplete = true
  }

  *#key(code: number): Reading<void, Event> {
    const input = this.#input
    const { read, type } = readerOf(input, code, this.#isValkey)
    const key = yield* input.string()
    if (type !== undefined && input.refusal === undefined) {
      yield { _tag: "Key", key, type, expiresAtMillis: this.#expiresAtMillis }
      if (this.#omitted !== undefined) yield { _tag: "Omitted", what: this.#omitted }
    }
    for (const part of read(input)) yield input.refusal === undefined ? part : undefined
    const what = input.refusal
    yield what === undefined ? { _tag: "KeyEnd" } : { _tag: "Skipped", what, key }
    this.#expiresAtMillis = this.#omitted = undefined
  }

  *#record(opcode: number): Reading<unknown, Event> {
    const input = this.#input
    switch (opcode) {
      case Opcode.SELECT_DB:
        return yield { _tag: "Database", index: yield* input.length() }
      case Opcode.EXPIRE_MILLIS:
        return this.#expiresAtMillis = yield* input.millis()
      case Opcode.EXPIRE_SECONDS:
        return this.#expiresAtMillis = 1000 * Number(signedAt(yield* input.bytes(4), 0, 4))
      case Opcode.FUNCTION_2: {
        const code = yield* input.string()
        if (input.refusal === undefined) return yield { _tag: "Library", code }
        return yield { _tag: "Skipped", what: `a library that is ${input.refusal}` }
      }
      case Opcode.MODULE_AUX:
        return yield { _tag: "Skipped", what: yield* skipModule(input) }
      case Opcode.KEY_META:
        if (!this.#isValkey) return this.#omitted = yield* skipKeyMetadata(input)
        // `VALKEY_SLOT_IMPORT`: the name of the job, and the first and last slot of each range.
        yield* input.string()
        yield* input.repeat(() => this.#skipLengths(2))
        return yield { _tag: "Skipped", what: "an unfinished import of slots, which may lack keys" }
      case Opcode.AUX: {
        const [name, value] = [yield* input.string(), yield* input.string()]
        return this.head.isAofBase ||= AOF_FIELDS.includes(textOf(name)) && textOf(value) === "1"
      }
      case Opcode.SLOT_INFO:
        return yield* this.#skipLengths(3)
      case Opcode.RESIZE_DB:
        return yield* this.#skipLengths(2)
      case Opcode.IDLE:
      case Opcode.RAM_LRU:
      case Opcode.SLOT_NUMBER:
        return yield* input.length()
      case Opcode.FREQUENCY:
        return yield* input.byte()
      default:
        return input.fail(`only release candidates of Redis 7.0 can read the record ${opcode}`)
    }
  }

  *#skipLengths(count: number): Reading<void> {
    for (let done = 0; done < count; done++) yield* this.#input.length()
  }
}
