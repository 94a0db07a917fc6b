/**
 * Writes a stream as `Type.STREAM_LISTPACKS_2` (Format.ts): the number of its nodes, the nodes with
 * the entries, and then its counters and groups. A node is the id of its first entry and a
 * listpack, which Redis keeps in memory as it is.
 */
import * as Steps from "../../base/Steps.ts"
import { equals } from "../commands/DataCommand.ts"
import type { Group } from "../types/stream/Group.ts"
import type { Entry, Stream } from "../types/stream/Stream.ts"
import type { Id } from "../types/stream/StreamId.ts"
import * as StreamId from "../types/stream/StreamId.ts"
import { EntryFlag } from "./Format.ts"
import { ListpackBuilder } from "./ListpackBuilder.ts"
import type { Output } from "./Output.ts"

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

/** Builds a node. Its entries omit their fields if these are the fields of the first. */
class Node {
  readonly #elements = new ListpackBuilder()
  #firstId: Id = StreamId.MIN
  #fields: ReadonlyArray<Uint8Array> = []

  get isEmpty(): boolean {
    return this.#elements.count === 0
  }

  begin(first: Entry, entryCount: number): void {
    this.#firstId = first.id
    this.#fields = wordsOf(first).filter(isField)
    const deletedCount = 0
    for (const count of [entryCount, deletedCount, this.#fields.length]) {
      this.#elements.integer(count)
    }
    for (const field of this.#fields) this.#elements.string(field)
    this.#elements.integer(0)
  }

  add(entry: Entry): void {
    const words = wordsOf(entry)
    const hasSameFields = words.length === 2 * this.#fields.length &&
      this.#fields.every((field, at) => equals(field, words[2 * at]!))
    const countBefore = this.#elements.count
    this.#elements.integer(hasSameFields ? EntryFlag.SAME_FIELDS : 0)
    this.#elements.integer(StreamId.millisOf(entry.id) - StreamId.millisOf(this.#firstId))
    this.#elements.integer(BigInt.asIntN(64, entry.id - this.#firstId))
    if (!hasSameFields) this.#elements.integer(words.length / 2)
    for (const [at, word] of words.entries()) {
      if (!hasSameFields || !isField(word, at)) this.#elements.string(word)
    }
    this.#elements.integer(this.#elements.count - countBefore)
  }

  moveTo(output: Output): void {
    output.length(ID_BYTES)
    writeId(output, this.#firstId)
    output.string(this.#elements.take())
  }
}
