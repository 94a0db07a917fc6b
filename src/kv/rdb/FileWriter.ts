/**
 * Converts the parts of a snapshot (store/StoreSnapshot.ts) into a file for Redis 7.0 (Format.ts),
 * without its checksum. Of a large collection it holds one part at a time, and of a stream also
 * the groups, which RDB has in another order. The count of a collection precedes its items but is
 * known only after them, so it is written as a patch.
 */
import * as Fields from "../../base/bytes/Fields.js"
import * as FixedIntegers from "../../base/bytes/FixedIntegers.js"
import { finish } from "../../base/Steps.js"
import { keyIn } from "../store/StoreSnapshot.js"
import { Hash } from "../types/hash/Hash.js"
import { Stream } from "../types/stream/Stream.js"
import { isString } from "../types/Types.js"
import { DATABASE, LEASE, LIBRARY } from "../values/SnapshotKind.js"
import type { Collection, CollectionType } from "../values/Value.js"
import { HEADER_BYTES, MAGIC, Opcode, Type, Version } from "./Format.js"
import { Output, wideLength } from "./Output.js"
import * as StreamWriter from "./StreamWriter.js"
import * as ValueWriter from "./ValueWriter.js"

/** Bytes that belong at this offset of the file. */
export interface Patch {
  readonly offset: number
  readonly bytes: Uint8Array
}

export interface Tally {
  keys: number
  libraries: number
  /** Fields that are written without their TTLs. */
  fieldTtls: number
  /** The first few keys with such fields. */
  readonly keysWithFieldTtls: Array<{ readonly database: number; readonly name: string }>
  /** Leases that are held or waited for. They are not written. */
  leases: number
}

const NAMED_KEYS_LIMIT = 10

type KeyPart = NonNullable<ReturnType<typeof keyIn>>

/** A collection that the next part may continue. */
interface Open {
  /** The offset of its count; undefined as long as nothing of it is written. */
  countOffset: number | undefined
  count: number
  hasFieldTtls: boolean
  /** A stream without the entries that are written, and their extent. */
  stream: Stream | undefined
  extent: StreamWriter.Extent
}

export class FileWriter {
  readonly tally: Tally = { keys: 0, libraries: 0, fieldTtls: 0, keysWithFieldTtls: [], leases: 0 }
  readonly #output = new Output()
  #takenBytes = 0
  #patches: Array<Patch> = []
  /** The time of the snapshot, with which its first part begins. */
  #timeMillis: number | undefined
  #database = 0
  #open: Open | undefined

  constructor() {
    this.#output.text(MAGIC + String(Version.REDIS_7_0).padStart(HEADER_BYTES - MAGIC.length, "0"))
    this.#select(0)
  }

  add(part: Uint8Array): void {
    if (this.#timeMillis === undefined) {
      this.#timeMillis = FixedIntegers.readInteger(part, 0)
      return
    }
    const key = keyIn(part)
    if (key !== undefined) return this.#addKey(key, this.#timeMillis)
    this.#close()
    const fields = new Fields.Reader(part)
    if (part[0] === DATABASE) this.#select(fields.number())
    else if (part[0] === LEASE) this.tally.leases++
    else if (part[0] === LIBRARY) {
      const [, text] = [fields.bytes(), fields.bytes()]
      this.#output.byte(Opcode.FUNCTION_2)
      this.#output.string(text)
      this.tally.libraries++
    }
  }

  /** Call this after the last part. */
  end(): void {
    this.#close()
    this.#output.byte(Opcode.END)
  }

  /** Returns what is to be written since the last call: the next bytes, and patches of earlier. */
  take(): ReadonlyArray<Patch> {
    const next: Patch = { offset: this.#takenBytes, bytes: this.#output.join() }
    const writes = [next]
    for (const patch of this.#patches) {
      if (patch.offset < next.offset) writes.push(patch)
      else next.bytes.set(patch.bytes, patch.offset - next.offset)
    }
    this.#takenBytes += next.bytes.length
    this.#output.clear()
    this.#patches = []
    return writes
  }

  #select(database: number): void {
    this.#database = database
    this.#output.byte(Opcode.SELECT_DB)
    this.#output.length(database)
  }

  #addKey(key: KeyPart, timeMillis: number): void {
    const { expiresAtMillis = Infinity, kind, type, valueBytes } = key
    if (expiresAtMillis <= timeMillis) return
    let isContinued = false
    const value = type.load(kind, valueBytes, () => {
      isContinued = true
      return this.#open!.stream ?? (type as unknown as CollectionType<Collection>).create()
    })
    if (!isContinued) this.#close()
    if (isString(value)) {
      this.#writeName(key, Type.STRING)
      return this.#output.string(value)
    }
    const open = this.#open ??= {
      countOffset: undefined,
      count: 0,
      hasFieldTtls: false,
      stream: undefined,
      extent: { size: 0, firstId: undefined }
    }
    // A field that has expired but is not removed yet would otherwise come back for ever.
    const live = value instanceof Hash ? value.after(timeMillis) : value
    if (live instanceof Hash && live.size === 0) return
    this.#writeItems(key, open, live)
    if (live instanceof Hash) this.#countTtls(key, open, live)
    if (live instanceof Stream) {
      const { firstId, size } = StreamWriter.extentOf(live)
      open.extent = { size: open.extent.size + size, firstId: open.extent.firstId ?? firstId }
      open.stream = live
      live.entries.remove()
    }
  }

  #writeName({ expiresAtMillis, name }: KeyPart, type: number): void {
    if (expiresAtMillis !== undefined) {
      this.#output.byte(Opcode.EXPIRE_MILLIS)
      this.#output.long(expiresAtMillis)
    }
    this.#output.byte(type)
    this.#output.string(name)
    this.tally.keys++
  }

  #writeItems(key: KeyPart, open: Open, value: Collection): void {
    const { count, steps, type } = ValueWriter.itemsOf(this.#output, value)
    if (open.countOffset === undefined) {
      this.#writeName(key, type)
      open.countOffset = this.#takenBytes + this.#output.lengthBytes
      this.#output.bytes(wideLength(0))
    }
    open.count += count
    finish(steps)
  }

  #countTtls({ name }: KeyPart, open: Open, hash: Hash): void {
    if (hash.ttlCount === 0) return
    const { tally } = this
    const count = [...hash].filter(([, , expiresAtMillis]) => expiresAtMillis !== undefined).length
    tally.fieldTtls += count
    if (count === 0 || open.hasFieldTtls) return
    open.hasFieldTtls = true
    if (tally.keysWithFieldTtls.length < NAMED_KEYS_LIMIT) {
      tally.keysWithFieldTtls.push({ database: this.#database, name })
    }
  }

  #close(): void {
    const open = this.#open
    this.#open = undefined
    if (open?.countOffset === undefined) return
    const { count, countOffset, extent, stream } = open
    this.#patches.push({ offset: countOffset, bytes: wideLength(count) })
    if (stream !== undefined) finish(StreamWriter.writeEnd(this.#output, stream, extent))
  }
}
