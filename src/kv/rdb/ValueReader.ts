/**
 * Reads one value from RDB, in any encoding of Redis up to 8.8 and of Valkey up to 9.1, and yields
 * it in parts (Parts.ts). It keeps no items, so it does not notice duplicates among them.
 */
import * as Double from "../../base/bytes/Double.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { TypeName } from "../types/Types.ts"
import type { Packing } from "./Elements.ts"
import { Elements } from "./Elements.ts"
import { readModuleName, skipArray, skipModule } from "./Foreign.ts"
import { Container, Type, Version } from "./Format.ts"
import type { Input, Reading } from "./Input.ts"
import { viewOf } from "./Input.ts"
import type { Field, Items, Part, Scored } from "./Parts.ts"
import { Batches, measure } from "./Parts.ts"
import { readStream } from "./StreamReader.ts"

export interface ValueReader {
  /** Undefined if raftcache has no such type. Then `read` yields no part, and refuses the value. */
  readonly type: TypeName | undefined
  /** Once `Input.refusal` is set, the parts mean nothing. */
  readonly read: (input: Input) => Reading<void, Part>
}

/** The versions of payloads that RESTORE takes. All replicas must agree on them (ADR 38). */
export const isKnownVersion = (version: number): boolean =>
  version <= Version.REDIS_8_8 || version === Version.VALKEY_9

/** How the items of a type of collection are gathered. */
interface Kind<Tag extends keyof Items> {
  readonly type: TypeName
  readonly tag: Tag
  readonly measure: (input: Input, item: Items[Tag]) => number
  /** Reads an item of a collection that is packed. */
  readonly unpack: (elements: Elements, input: Input) => Items[Tag]
}

/** The longest text of a score. Redis writes at most 24 characters. */
const SCORE_LIMIT_BYTES = 255

/** NaN if the text is not a number. */
const scoreIn = (text: Uint8Array): number => {
  if (text.length > SCORE_LIMIT_BYTES) return NaN
  return Double.parse(Latin1.decode(text, 0, text.length)) ?? NaN
}

const scored = (input: Input, member: Uint8Array, score: number): Scored => {
  if (Number.isNaN(score)) input.reject("a score is not a number")
  return [member, score]
}

const word = (elements: Elements): Uint8Array => elements.word()

const LIST: Kind<"Elements"> = { type: "list", tag: "Elements", measure, unpack: word }

const SET: Kind<"Members"> = { type: "set", tag: "Members", measure, unpack: word }

const SORTED_SET: Kind<"Scores"> = {
  type: "zset",
  tag: "Scores",
  measure: (input, [member]) => measure(input, member),
  unpack: (elements, input) => scored(input, elements.word(), scoreIn(elements.word()))
}

const HASH: Kind<"Fields"> = {
  type: "hash",
  tag: "Fields",
  measure: (input, [name, value]) => measure(input, name) + measure(input, value),
  unpack: (elements) => [elements.word(), elements.word()]
}

/** A field whose time is 0 has no TTL. */
const expiring = ([name, value]: Field, millis: number): Field =>
  millis === 0 ? [name, value] : [name, value, millis]

const EXPIRING_HASH: Kind<"Fields"> = {
  ...HASH,
  unpack: (elements, input) => expiring(HASH.unpack(elements, input), elements.count())
}

/** Reads the items of a collection, or some of them, into `batches`. */
type Fill<Tag extends keyof Items> = (
  input: Input,
  kind: Kind<Tag>,
  batches: Batches<Tag>
) => Reading<void, Part>

const collection = <Tag extends keyof Items>(kind: Kind<Tag>, fill: Fill<Tag>): ValueReader => ({
  type: kind.type,
  *read(input) {
    const batches = new Batches(input, kind.tag)
    yield* fill(input, kind, batches)
    yield* batches.flush()
  }
})

const single = <Tag extends keyof Items>(read: (input: Input) => Reading<Items[Tag]>): Fill<Tag> =>
  function*(input, kind, batches) {
    const item = yield* read(input)
    if (batches.add(item, kind.measure(input, item))) yield* batches.flush()
  }

const packed = <Tag extends keyof Items>(packing: Packing): Fill<Tag> => {
  function* read(
    bytes: Uint8Array,
    input: Input,
    kind: Kind<Tag>,
    batches: Batches<Tag>
  ): Reading<void, Part> {
    const elements = new Elements(input, packing, bytes)
    while (elements.hasNext) {
      const item = kind.unpack(elements, input)
      if (batches.add(item, kind.measure(input, item))) yield* batches.flush()
    }
  }
  return function*(input, kind, batches) {
    yield* input.unpack(read(yield* input.string(), input, kind, batches))
  }
}

const repeated = <Tag extends keyof Items>(fill: Fill<Tag>): Fill<Tag> => (input, kind, batches) =>
  input.repeat(() => fill(input, kind, batches))

/** A number of items, and then each. */
const plain = <Tag extends keyof Items>(
  kind: Kind<Tag>,
  read: (input: Input) => Reading<Items[Tag]>
): ValueReader => collection(kind, repeated(single(read)))

const readWord = (input: Input): Reading<Uint8Array> => input.string()

function* readField(input: Input): Reading<Field> {
  return [yield* input.string(), yield* input.string()]
}

function* readScored(input: Input): Reading<Scored> {
  return scored(input, yield* input.string(), viewOf(yield* input.bytes(8)).getFloat64(0, true))
}

/** The lengths of a score's text that stand for other scores. */
const SPECIAL_SCORES: Readonly<Record<number, number>> = { 253: NaN, 254: Infinity, 255: -Infinity }

function* readScoredAsText(input: Input): Reading<Scored> {
  const member = yield* input.string()
  const length = yield* input.byte()
  return scored(input, member, SPECIAL_SCORES[length] ?? scoreIn(yield* input.bytes(length)))
}

const CONTAINERS: Readonly<Record<number, Fill<"Elements">>> = {
  [Container.PLAIN]: single(readWord),
  [Container.PACKED]: packed("listpack")
}

const listNode: Fill<"Elements"> = function*(input, kind, batches) {
  const fill = CONTAINERS[yield* input.length()] ?? input.fail("a list has an unknown container")
  yield* fill(input, kind, batches)
}

/** The earliest expiration time comes first, and that of each field is relative to it, plus 1. */
const relativeFields: Fill<"Fields"> = function*(input, kind, batches) {
  const firstMillis = yield* input.millis()
  const fill = single<"Fields">(function*() {
    const relative = yield* input.length()
    return expiring(yield* readField(input), relative === 0 ? 0 : firstMillis + relative - 1)
  })
  yield* repeated(fill)(input, kind, batches)
}

const packedExpiringFields: Fill<"Fields"> = function*(input, kind, batches) {
  // The earliest expiration time.
  yield* input.millis()
  yield* packed<"Fields">("listpack")(input, kind, batches)
}

function* readValkeyField(input: Input): Reading<Field> {
  const [name, value] = yield* readField(input)
  const millis = yield* input.millis()
  return millis === -1 ? [name, value] : [name, value, millis]
}

const stream = (type: number): ValueReader => ({
  type: "stream",
  read: (input) => readStream(input, type)
})

const foreign = (skip: (input: Input) => Reading<string>): ValueReader => ({
  type: undefined,
  *read(input) {
    input.refusal = yield* skip(input)
  }
})

type Readers = Readonly<Record<number, ValueReader>>

const COMMON: Readers = {
  [Type.STRING]: {
    type: "string",
    *read(input) {
      const value = yield* input.string()
      measure(input, value)
      yield { _tag: "String", value }
    }
  },
  [Type.LIST]: plain(LIST, readWord),
  [Type.LIST_ZIPLIST]: collection(LIST, packed("ziplist")),
  [Type.LIST_QUICKLIST]: collection(LIST, repeated(packed("ziplist"))),
  [Type.LIST_QUICKLIST_2]: collection(LIST, repeated(listNode)),
  [Type.SET]: plain(SET, readWord),
  [Type.SET_INTSET]: collection(SET, packed("intset")),
  [Type.SET_LISTPACK]: collection(SET, packed("listpack")),
  [Type.ZSET]: plain(SORTED_SET, readScoredAsText),
  [Type.ZSET_2]: plain(SORTED_SET, readScored),
  [Type.ZSET_ZIPLIST]: collection(SORTED_SET, packed("ziplist")),
  [Type.ZSET_LISTPACK]: collection(SORTED_SET, packed("listpack")),
  [Type.HASH]: plain(HASH, readField),
  [Type.HASH_ZIPMAP]: collection(HASH, packed("zipmap")),
  [Type.HASH_ZIPLIST]: collection(HASH, packed("ziplist")),
  [Type.HASH_LISTPACK]: collection(HASH, packed("listpack")),
  [Type.STREAM_LISTPACKS]: stream(Type.STREAM_LISTPACKS),
  [Type.STREAM_LISTPACKS_2]: stream(Type.STREAM_LISTPACKS_2),
  [Type.STREAM_LISTPACKS_3]: stream(Type.STREAM_LISTPACKS_3),
  [Type.MODULE_2]: foreign(skipModule),
  [Type.MODULE_PRE_GA]: foreign(function*(input) {
    return input.fail(
      `only its module can read a value of the type ${yield* readModuleName(input)}`
    )
  })
}

const OF_REDIS: Readers = {
  ...COMMON,
  [Type.HASH_METADATA]: collection(HASH, relativeFields),
  [Type.HASH_LISTPACK_EX]: collection(EXPIRING_HASH, packedExpiringFields),
  [Type.STREAM_LISTPACKS_4]: stream(Type.STREAM_LISTPACKS_4),
  [Type.STREAM_LISTPACKS_5]: stream(Type.STREAM_LISTPACKS_5),
  [Type.ARRAY]: foreign(skipArray)
}

const OF_REDIS_FILES: Readers = {
  ...OF_REDIS,
  [Type.HASH_METADATA_PRE_GA]: plain(HASH, function*(input) {
    const millis = yield* input.length()
    return expiring(yield* readField(input), millis)
  }),
  [Type.HASH_LISTPACK_EX_PRE_GA]: collection(EXPIRING_HASH, packed("listpack"))
}

const OF_VALKEY: Readers = { ...COMMON, [Type.VALKEY_HASH_2]: plain(HASH, readValkeyField) }

/** The reader for a `Type`, in Valkey's meaning or in Redis's. */
export const readerOf = (input: Input, type: number, isValkey: boolean): ValueReader =>
  (isValkey ? OF_VALKEY : input.isFile ? OF_REDIS_FILES : OF_REDIS)[type] ??
    input.fail(
      input.isFile
        ? `${type} is not a known type or opcode`
        : `${type} is not a known type of value`
    )
