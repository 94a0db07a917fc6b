/**
 * Writes values in RDB (Format.ts). A collection is the number of its items, followed by the items.
 * The plain types are used, which all versions of Redis read, and convert to the encodings that
 * they prefer.
 */
import * as Steps from "../../base/Steps.ts"
import { each } from "../commands/Items.ts"
import { NEVER } from "../types/hash/FieldValue.ts"
import { Hash } from "../types/hash/Hash.ts"
import { List } from "../types/list/Lists.ts"
import { Stream } from "../types/stream/Stream.ts"
import { isString } from "../types/Types.ts"
import { memberIn, scoreIn, SortedSet } from "../types/zset/SortedSet.ts"
import type { MemberSet } from "../values/Members.ts"
import type { Collection, Value } from "../values/Value.ts"
import { CompressingOutput } from "./Compression.ts"
import { Container, Type, Version } from "./Format.ts"
import { ListpackBuilder } from "./ListpackBuilder.ts"
import type { Output } from "./Output.ts"
import * as StreamWriter from "./StreamWriter.ts"

/** A collection as Redis 7.0 can hold it: a hash has no TTLs of fields. */
export interface Items {
  readonly type: number
  readonly count: number
  /** Writes the items, without the type and the count. */
  readonly steps: Steps.Steps
}

export const itemsOf = (output: Output, value: Collection): Items => {
  if (value instanceof Hash) {
    const steps = Steps.over(value.parts(), ([field, bytes]) => writeField(output, field, bytes))
    return { type: Type.HASH, count: value.size, steps }
  }
  if (value instanceof List) {
    const steps = each(value.elements.items(), (element) => output.string(element))
    return { type: Type.LIST, count: value.elements.size, steps }
  }
  if (value instanceof SortedSet) {
    const steps = each(value.byScore.items(), (item) => {
      output.string(memberIn(item))
      output.double(scoreIn(item))
    })
    return { type: Type.ZSET_2, count: value.size, steps }
  }
  if (value instanceof Stream) {
    const steps = StreamWriter.writeNodes(output, value)
    return { type: Type.STREAM_LISTPACKS_2, count: StreamWriter.nodeCountOf(value), steps }
  }
  const { members } = value as MemberSet
  const steps = each(members.tree.items(), (item) => output.string(members.memberIn(item)))
  return { type: Type.SET, count: members.size, steps }
}

/**
 * Writes the type of a value and all of the value, which must not change meanwhile. Returns the
 * oldest version of the format that has this type, from Redis 7.0 on.
 */
export function* write(output: Output, value: Value): Steps.StepsTo<number> {
  if (isString(value)) {
    output.byte(Type.STRING)
    output.string(value)
    return Version.REDIS_7_0
  }
  const firstMillis = value instanceof Hash ? yield* firstExpiryOf(value) : NEVER
  if (firstMillis !== NEVER) {
    yield* writeWithTtls(output, value as Hash, firstMillis)
    return Version.REDIS_7_4
  }
  const { count, steps, type } = itemsOf(output, value)
  output.byte(type)
  output.length(count)
  yield* steps
  if (value instanceof Stream) {
    yield* StreamWriter.writeEnd(output, value, StreamWriter.extentOf(value))
  }
  return Version.REDIS_7_0
}

/** Like `write`, and about as short as in Redis: it compresses strings and the nodes of lists. */
export function* writeCompressed(output: Output, value: Value): Steps.StepsTo<number> {
  const staged = new CompressingOutput()
  const writing = value instanceof List ? writeInNodes(staged, value) : write(staged, value)
  for (;;) {
    const step = writing.next()
    yield* staged.moveTo(output)
    if (step.done === true) return step.value
    yield
  }
}

/** Redis keeps a node as it is, and makes its own up to this size. */
const NODE_BYTES = 8 * 1024

/** The most that a listpack adds to an element that is shorter than a node. */
const ELEMENT_BYTES = 7

function* writeInNodes(output: Output, { elements }: List): Steps.StepsTo<number> {
  const counts: Array<number> = []
  let freeBytes = 0
  yield* each(elements.items(), ({ length }) => {
    if (ELEMENT_BYTES + length > freeBytes) {
      counts.push(0)
      freeBytes = NODE_BYTES
    }
    counts[counts.length - 1]!++
    freeBytes -= ELEMENT_BYTES + length
  })
  output.byte(Type.LIST_QUICKLIST_2)
  output.length(counts.length)
  const node = new ListpackBuilder()
  let written = 0
  yield* each(elements.items(), (element) => {
    node.string(element)
    if (node.count < counts[written]!) return
    output.length(Container.PACKED)
    output.string(node.take())
    written++
  })
  return Version.REDIS_7_0
}

/** Returns the number of bytes that it has read. */
export const writeField = (output: Output, field: string, value: Uint8Array): number => {
  output.string(field)
  output.string(value)
  return field.length + value.length
}

/** `Hash.firstExpiryMillis` may be that of a field that has expired, and is only hidden. */
function* firstExpiryOf(hash: Hash): Steps.StepsTo<number> {
  let firstMillis = NEVER
  if (hash.ttlCount === 0) return firstMillis
  yield* Steps.over(hash.parts(), ([, , expiresAtMillis = NEVER]) => {
    firstMillis = Math.min(firstMillis, expiresAtMillis)
    return 0
  })
  return firstMillis
}

const writeWithTtls = (output: Output, hash: Hash, firstMillis: number): Steps.Steps => {
  output.byte(Type.HASH_METADATA)
  output.long(firstMillis)
  output.length(hash.size)
  return Steps.over(hash.parts(), ([field, value, expiresAtMillis]) => {
    output.length(expiresAtMillis === undefined ? 0 : expiresAtMillis - firstMillis + 1)
    return writeField(output, field, value)
  })
}
