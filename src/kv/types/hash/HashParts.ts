/**
 * Encodes a hash for snapshots: for each field the lengths of its name and its value, then the name
 * and the value. A large hash is divided into several parts. If any field has a TTL, each value
 * begins with the expiration time of its field, which is 0 for a field without a TTL.
 */
import * as FixedIntegers from "../../../base/bytes/FixedIntegers.js"
import * as Latin1 from "../../../base/bytes/Latin1.js"
import { LongPart } from "../../../base/LongPart.js"
import type { Part } from "../../../base/LongPart.js"
import * as Levels from "../../../contract/Levels.js"
import { FLAGS, HASH, MORE_FIELDS, ORDERED_HASH } from "../../values/SnapshotKind.js"
import type { BeginPart } from "../../values/Value.js"
import { NEVER } from "./FieldValue.js"
import type { Field } from "./Hash.js"
import { Hash } from "./Hash.js"

/**
 * Added to `HASH` or `MORE_FIELDS` if any field of the hash has a TTL. The part then also contains
 * an expiration time for each field. Only snapshots from feature level `Levels.FIELD_TTLS` on have
 * such parts.
 */
const WITH_TTLS = 64

/** Added to `HASH` if the hash orders its fields by their hash codes, however few they are. */
const BY_PLACE = 128

/**
 * Minimum size of a group of fields that are encoded together. A group ends with the field that
 * makes it at least this long.
 */
const GROUP_BYTES = 64 * 1024

/**
 * At feature level 1, a hash of any size is a single snapshot part. If its fields exceed this
 * length, the part is encoded in pieces instead of at once.
 */
const MADE_AT_ONCE_BYTES = 1024 * 1024

const HEAD_BYTES = 2 * FixedIntegers.WORD_BYTES

export const partsOf = (
  hash: Hash,
  begin: BeginPart,
  featureLevel: number
): Part | Iterable<Part> =>
  featureLevel >= Levels.SPLIT_HASHES ? split(hash, begin) : whole(hash, begin)

/** Whether a part of this kind has more fields of the hash in the part before it. */
export const continues = (kind: number): boolean => (kind & ~FLAGS) === MORE_FIELDS

export const load = (kind: number, bytes: Uint8Array, earlier: () => Hash): Hash => {
  const hash = continues(kind) ? earlier() : (kind & BY_PLACE) !== 0 ? Hash.byPlace() : new Hash()
  if ((kind & ~FLAGS) === ORDERED_HASH) hash.isOrderShared = true
  forEachField(kind, bytes, (field, value, millis) => hash.set(field, value, millis))
  return hash
}

/** Encodes a hash as a single part, for feature level 1. */
const whole = (hash: Hash, begin: BeginPart): Part => {
  const fieldsBytes = hash.lengthBytes + HEAD_BYTES * hash.size
  if (fieldsBytes <= MADE_AT_ONCE_BYTES) return encode(HASH, [...hash], begin)
  const head = begin(HASH, 0).slice()
  return new LongPart(head.length + fieldsBytes, function*() {
    yield head
    for (const fields of groupsOf(hash)) yield* piecesOf(fields)
  })
}

function* split(hash: Hash, begin: BeginPart): Generator<Uint8Array> {
  const hasTtls = hash.ttlCount > 0
  let kind = hash.staysByPlace ? HASH | BY_PLACE : hash.isOrderShared ? ORDERED_HASH : HASH
  for (const fields of groupsOf(hash)) {
    yield hasTtls
      ? encode(kind | WITH_TTLS, fields.map(withExpiry), begin)
      : encode(kind, fields, begin)
    kind = MORE_FIELDS
  }
}

/** The field with its expiration time at the start of its value. */
const withExpiry = ([field, value, expiresAtMillis = 0]: Field): Field => {
  const bytes = new Uint8Array(FixedIntegers.INTEGER_BYTES + value.length)
  FixedIntegers.writeInteger(expiresAtMillis, bytes, 0)
  bytes.set(value, FixedIntegers.INTEGER_BYTES)
  return [field, bytes]
}

/** Visits the fields in a part. The expiration time of a field without a TTL is `NEVER`. */
export const forEachField = (
  kind: number,
  bytes: Uint8Array,
  visit: (field: string, value: Uint8Array, expiresAtMillis: number) => void
): void => {
  for (let at = 0; at < bytes.length;) {
    const fieldAt = at + HEAD_BYTES
    const valueAt = fieldAt + FixedIntegers.readWord(bytes, at)
    at = valueAt + FixedIntegers.readWord(bytes, at + FixedIntegers.WORD_BYTES)
    const field = Latin1.decode(bytes, fieldAt, valueAt)
    if ((kind & WITH_TTLS) === 0) visit(field, bytes.subarray(valueAt, at), NEVER)
    else {
      const value = bytes.subarray(valueAt + FixedIntegers.INTEGER_BYTES, at)
      visit(field, value, FixedIntegers.readInteger(bytes, valueAt) || NEVER)
    }
  }
}

const encode = (kind: number, fields: ReadonlyArray<Field>, begin: BeginPart): Uint8Array => {
  const lengthBytes = lengthOf(fields)
  const part = begin(kind, lengthBytes)
  writeFields(fields, part, part.length - lengthBytes)
  return part
}

const sizeOf = ([field, { length }]: Field): number => HEAD_BYTES + field.length + length

/** Divides all fields into groups of at least `GROUP_BYTES`. Only the last group may be shorter. */
function* groupsOf(hash: Hash): Generator<ReadonlyArray<Field>> {
  let fields: Array<Field> = []
  let lengthBytes = 0
  for (const field of hash) {
    fields.push(field)
    lengthBytes += sizeOf(field)
    if (lengthBytes < GROUP_BYTES) continue
    yield fields
    fields = []
    lengthBytes = 0
  }
  if (fields.length > 0) yield fields
}

const lengthOf = (fields: ReadonlyArray<Field>): number =>
  fields.reduce((sum, field) => sum + sizeOf(field), 0)

/**
 * Writes the lengths of the name and the value, then the name. Returns the position for the value.
 */
const writeName = (field: string, valueBytes: number, part: Uint8Array, at: number): number => {
  FixedIntegers.writeWord(field.length, part, at)
  FixedIntegers.writeWord(valueBytes, part, at + FixedIntegers.WORD_BYTES)
  return Latin1.write(field, part, at + HEAD_BYTES)
}

/** Writes fields and returns the position after the last one. */
const writeFields = (fields: ReadonlyArray<Field>, part: Uint8Array, from: number): number => {
  let at = from
  for (const [field, value] of fields) {
    at = writeName(field, value.length, part, at)
    part.set(value, at)
    at += value.length
  }
  return at
}

/**
 * Encodes a group in pieces. Only the last field of a group can have a long value, and this value
 * is not copied.
 */
function* piecesOf(fields: ReadonlyArray<Field>): Generator<Uint8Array> {
  const [name, value] = fields.at(-1)!
  const isLong = value.length > GROUP_BYTES
  const others = isLong ? fields.slice(0, -1) : fields
  const piece = new Uint8Array(lengthOf(others) + (isLong ? sizeOf([name, NOTHING]) : 0))
  const end = writeFields(others, piece, 0)
  if (isLong) writeName(name, value.length, piece, end)
  yield piece
  if (!isLong) return
  for (let from = 0; from < value.length; from += MADE_AT_ONCE_BYTES) {
    yield value.subarray(from, from + MADE_AT_ONCE_BYTES)
  }
}

const NOTHING = new Uint8Array(0)
