/**
 * Writes a stream as `Type.STREAM_LISTPACKS_2` (Format.ts): the number of its nodes, the nodes with
 * the entries, and then its counters and groups. A node is the id of its first entry and a
 * listpack, which Redis keeps in memory as it is.
 */
import * as Steps from "../../base/Steps.js"
import { equals } from "../commands/DataCommand.js"
import type { Group } from "../types/stream/Group.js"
import type { Entry, Stream } from "../types/stream/Stream.js"
import * as StreamId from "../types/stream/StreamId.js"
import type { Id } from "../types/stream/StreamId.js"
import { EntryFlag, Listpack, LISTPACK_HEADER_BYTES, LISTPACK_MANY } from "./Format.js"
import { Output } from "./Output.js"

/** Redis's default for `stream-node-max-entries`. */
const NODE_ENTRIES = 100

const ID_BYTES = 16

export const nodeCountOf = ({ entries }: Stream): number => Math.ceil(entries.size / NODE_ENTRIES)

export function* writeNodes(output: Output, { entries }: Stream): Steps.Steps {
  if (entries.size === 0) return
  const node = new Node()
  let left = entries.size
  yield* Steps.over([entries.items()], (entry) => {
    if (node.isEmpty) node.begin(entry, Math.min(left, NODE_ENTRIES))
    node.add(entry)
    if (--left === 0 || (entries.size - left) % NODE_ENTRIES === 0) node.moveTo(output)
    return entry.lengthBytes
  })
}

/** What the end of a stream says of the entries in its nodes. */
export interface Extent {
  readonly size: number
  readonly firstId: Id | undefined
}

export const extentOf = ({ entries }: Stream): Extent => ({
  size: entries.size,
  firstId: entries.first?.id
})

/** Writes what follows the nodes. The entries of `stream` are not read. */
export function* writeEnd(output: Output, stream: Stream, extent: Extent): Steps.Steps {
  const { groups, history: { added, deletedId, lastId } } = stream
  output.length(extent.size)
  for (const id of [lastId, extent.firstId ?? StreamId.MIN, deletedId]) writeShortId(output, id)
  output.length(added)
  output.length(groups.size)
  yield* Steps.over([groupsIn(output, stream)], (lengthBytes) => lengthBytes)
}

/** Writes the groups. After each of their items, it yields the length of the names in it. */
function* groupsIn(output: Output, { groups }: Stream): Generator<number> {
  for (const group of groups.items()) {
    const { entriesRead, lastId } = group.progress
    output.string(group.name)
    writeShortId(output, lastId)
    output.length(entriesRead)
    yield group.name.length
    const pending = group.pending()
    output.length(pending.size)
    for (const { consumer, deliveredMillis, deliveries, id } of pending.items()) {
      writeId(output, id)
      output.long(deliveredMillis)
      output.length(deliveries)
      yield group.name.length + consumer.length
    }
    yield* consumersIn(output, group)
  }
}

function* consumersIn(output: Output, group: Group): Generator<number> {
  output.length(group.consumers.size)
  for (const { name, seenMillis } of group.consumers.items()) {
    const owned = group.pendingOf(name)
    output.string(name)
    output.long(seenMillis)
    output.length(owned.size)
    yield group.name.length + name.length
    for (const { id } of owned.items()) {
      writeId(output, id)
      yield group.name.length + name.length
    }
  }
}

const writeId = (output: Output, id: Id): void => {
  output.bigEndian(StreamId.millisOf(id))
  output.bigEndian(id)
}

const writeShortId = (output: Output, id: Id): void => {
  output.length(StreamId.millisOf(id))
  output.length(id & StreamId.PART_MAX)
}

const wordsOf = (entry: Entry): ReadonlyArray<Uint8Array> => {
  const words: Array<Uint8Array> = []
  entry.forEachWord((word) => words.push(word))
  return words
}

const isField = (_: Uint8Array, at: number): boolean => at % 2 === 0

/** Redis gives an element of this length or more one more byte for its length at its end. */
const BACK_LENGTH_LIMITS = [2 ** 7, 2 ** 14 - 1, 2 ** 21 - 1, 2 ** 28 - 1]

/** Builds a node. Its entries omit their fields if these are the fields of the first. */
class Node {
  readonly #elements = new Output()
  #elementCount = 0
  #firstId: Id = StreamId.MIN
  #fields: ReadonlyArray<Uint8Array> = []

  get isEmpty(): boolean {
    return this.#elementCount === 0
  }

  begin(first: Entry, entryCount: number): void {
    this.#firstId = first.id
    this.#fields = wordsOf(first).filter(isField)
    const deletedCount = 0
    for (const count of [entryCount, deletedCount, this.#fields.length]) this.#integer(count)
    for (const field of this.#fields) this.#string(field)
    this.#integer(0)
  }

  add(entry: Entry): void {
    const words = wordsOf(entry)
    const hasSameFields = words.length === 2 * this.#fields.length &&
      this.#fields.every((field, at) => equals(field, words[2 * at]!))
    const countBefore = this.#elementCount
    this.#integer(hasSameFields ? EntryFlag.SAME_FIELDS : 0)
    this.#integer(StreamId.millisOf(entry.id) - StreamId.millisOf(this.#firstId))
    this.#integer(BigInt.asIntN(64, entry.id - this.#firstId))
    if (!hasSameFields) this.#integer(words.length / 2)
    for (const [at, word] of words.entries()) {
      if (!hasSameFields || !isField(word, at)) this.#string(word)
    }
    this.#integer(this.#elementCount - countBefore)
  }

  moveTo(output: Output): void {
    this.#elements.byte(Listpack.END)
    const lengthBytes = LISTPACK_HEADER_BYTES + this.#elements.lengthBytes
    output.length(ID_BYTES)
    writeId(output, this.#firstId)
    output.length(lengthBytes)
    output.littleEndian(lengthBytes, 4)
    output.littleEndian(Math.min(this.#elementCount, LISTPACK_MANY), 2)
    output.bytes(this.#elements.join())
    this.#elements.clear()
    this.#elementCount = 0
  }

  #integer(value: number | bigint): void {
    const elements = this.#elements
    const from = elements.lengthBytes
    if (value >= 0 && value < 2 ** 7) elements.byte(Listpack.UINT_7 | Number(value))
    else if (value >= -(2 ** 23) && value < 2 ** 23) {
      elements.byte(Listpack.INT_24)
      elements.littleEndian(Number(value), 3)
    } else {
      elements.byte(Listpack.INT_64)
      elements.long(value)
    }
    this.#endElement(from)
  }

  #string(word: Uint8Array): void {
    const elements = this.#elements
    const from = elements.lengthBytes
    if (word.length < 2 ** 6) elements.byte(Listpack.STRING_6 | word.length)
    else {
      elements.byte(Listpack.STRING_32)
      elements.littleEndian(word.length, 4)
    }
    elements.bytes(word)
    this.#endElement(from)
  }

  /** An element ends with its length, in groups of seven bits that are read backwards. */
  #endElement(from: number): void {
    const lengthBytes = this.#elements.lengthBytes - from
    let more = 0
    while (lengthBytes >= (BACK_LENGTH_LIMITS[more] ?? Infinity)) more++
    this.#elements.byte(lengthBytes >> 7 * more)
    while (more-- > 0) this.#elements.byte(lengthBytes >> 7 * more | 0x80)
    this.#elementCount++
  }
}
