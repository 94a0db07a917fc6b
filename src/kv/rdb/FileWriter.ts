/**
 * Converts the parts of a snapshot (store/StoreSnapshot.ts) into a file for Redis 7.0 (Format.ts),
 * without its checksum. Of a large collection it holds one part at a time, and of a stream also
 * the groups, which RDB has in another order. The count of a collection precedes its items but is
 * known only after them, so it is written as a patch.
 */
import * as Fields from "../../base/bytes/Fields.ts"
import * as FixedIntegers from "../../base/bytes/FixedIntegers.ts"
import { finish } from "../../base/Steps.ts"
import type { KeyPart } from "../store/StoreSnapshot.ts"
import { keyIn } from "../store/StoreSnapshot.ts"
import { NEVER } from "../types/hash/FieldValue.ts"
import * as HashParts from "../types/hash/HashParts.ts"
import { Stream } from "../types/stream/Stream.ts"
import { isString } from "../types/Types.ts"
import { DATABASE, LEASE, LIBRARY } from "../values/SnapshotKind.ts"
import type { Collection, CollectionType } from "../values/Value.ts"
import { HEADER_BYTES, MAGIC, Opcode, Type, Version } from "./Format.ts"
import { Output, wideLength } from "./Output.ts"
import * as StreamWriter from "./StreamWriter.ts"
import * as ValueWriter from "./ValueWriter.ts"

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

/** A collection that the next part may continue. */
interface Open {
  readonly countOffset: number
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
    if (type.name === "hash") return this.#addFields(key, timeMillis)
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
    const { count, steps, type: code } = ValueWriter.itemsOf(this.#output, value)
    const open = this.#opened(key, code)
    open.count += count
    finish(steps)
    if (!(value instanceof Stream)) return
    const { firstId, size } = StreamWriter.extentOf(value)
    open.extent = { size: open.extent.size + size, firstId: open.extent.firstId ?? firstId }
    open.stream = value
    value.entries.remove()
  }

  /** Makes no `Hash` of a part: its fields have neighbouring places, which would be slow. */
  #addFields(key: KeyPart, timeMillis: number): void {
    if (!HashParts.continues(key.kind)) this.#close()
    HashParts.forEachField(key.kind, key.valueBytes, (field, value, expiresAtMillis) => {
      // A field that has expired but is not removed yet would otherwise come back for ever.
      if (expiresAtMillis <= timeMillis) return
      const open = this.#opened(key, Type.HASH)
      open.count++
      ValueWriter.writeField(this.#output, field, value)
      if (expiresAtMillis === NEVER) return
      this.tally.fieldTtls++
      const named = this.tally.keysWithFieldTtls
      if (open.hasFieldTtls || named.length === NAMED_KEYS_LIMIT) return
      open.hasFieldTtls = true
      named.push({ database: this.#database, name: key.name })
    })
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

  /** Begins the collection of this key, unless an earlier part or field has. */
  #opened(key: KeyPart, type: number): Open {
    if (this.#open !== undefined) return this.#open
    this.#writeName(key, type)
    const countOffset = this.#takenBytes + this.#output.lengthBytes
    this.#output.bytes(wideLength(0))
    const extent = { size: 0, firstId: undefined }
    return this.#open = { countOffset, count: 0, hasFieldTtls: false, stream: undefined, extent }
  }

  #close(): void {
    if (this.#open === undefined) return
    const { count, countOffset, extent, stream } = this.#open
    this.#open = undefined
    this.#patches.push({ offset: countOffset, bytes: wideLength(count) })
    if (stream !== undefined) finish(StreamWriter.writeEnd(this.#output, stream, extent))
  }
}
