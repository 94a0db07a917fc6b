/**
 * The value of a key that holds a stream: entries in the order of their ids, and consumer groups
 * (Group.ts). A stream without entries keeps its key, so that its ids never go back.
 */
import * as VarInt from "../../../base/bytes/VarInt.ts"
import { copyBytes } from "../../values/Leaf.ts"
import * as SnapshotKind from "../../values/SnapshotKind.ts"
import { treeType, TreeValue } from "../../values/TreeType.ts"
import { Group } from "./Group.ts"
import type { Id } from "./StreamId.ts"
import * as StreamId from "./StreamId.ts"
import { Reader, Span, Writer } from "./Tuples.ts"

/** What a stream remembers of entries that it may no longer have. */
export interface History {
  readonly lastId: Id
  /** The greatest id that XDEL has deleted. */
  readonly deletedId: Id
  /** Number of entries that were ever added. */
  readonly added: bigint
}

const NO_HISTORY: History = { lastId: StreamId.MIN, deletedId: StreamId.MIN, added: 0n }

/** In its item, the id is followed by the number of words, and the length and bytes of each. */
export class Entry {
  readonly id: Id
  /** Number of fields and values together. */
  readonly wordCount: number
  readonly #item: Uint8Array
  readonly #wordsAt: number

  constructor(reader: Reader) {
    this.id = reader.id()
    this.wordCount = VarInt.read(reader)!
    this.#item = reader.bytes
    this.#wordsAt = reader.at
  }

  get lengthBytes(): number {
    return this.#item.length
  }

  /** Visits the fields and their values in turn. */
  forEachWord(visit: (word: Uint8Array) => void): void {
    const cursor = { bytes: this.#item, at: this.#wordsAt }
    for (let left = this.wordCount; left > 0; left--) {
      const length = VarInt.read(cursor)!
      visit(cursor.bytes.subarray(cursor.at, cursor.at += length))
    }
  }
}

const readEntry = (reader: Reader): Entry => new Entry(reader)

const keyOf = (id: Id): Uint8Array => new Writer().id(id).end()

export class Stream extends TreeValue {
  get history(): History {
    if (this.head.length === 0) return NO_HISTORY
    const reader = new Reader(this.head)
    return { lastId: reader.id(), deletedId: reader.id(), added: reader.signed() }
  }

  set history({ added, deletedId, lastId }: History) {
    this.head = new Writer().id(lastId).id(deletedId).number(added).end()
  }

  get entries(): Span<Entry> {
    return new Span(this.trees[0]!, readEntry)
  }

  get groups(): Span<Group> {
    return Group.allIn(this.trees[1]!)
  }

  /** The cost of reading all groups with their consumers and pending entries. */
  get groupsWorkBytes(): number {
    return new Span(this.trees[1]!, () => {}).workBytes
  }

  /** The entries from `first` to `last`, both included. */
  between(first: Id, last: Id): Span<Entry> {
    return Span.of(this.trees[0]!, readEntry, keyOf(first), keyOf(last))
  }

  after(id: Id): Span<Entry> {
    return id === StreamId.MAX ? this.entries.take(0) : this.between(id + 1n, StreamId.MAX)
  }

  before(id: Id): Span<Entry> {
    return this.entries.take(this.trees[0]!.rankOf(keyOf(id)))
  }

  find(id: Id): Entry | undefined {
    return this.#at(id).first
  }

  /** The group of this name, which need not exist. */
  group(name: string): Group {
    return new Group(this.trees[1]!, name)
  }

  /** Adds an entry. `id` must be greater than the last id. */
  add(id: Id, words: ReadonlyArray<Uint8Array>): void {
    let wordBytes = VarInt.sizeOf(words.length)
    for (const { length } of words) wordBytes += VarInt.sizeOf(length) + length
    const item = new Writer().id(id).end(wordBytes)
    let at = VarInt.write(words.length, item, item.length - wordBytes)
    for (const word of words) {
      at = VarInt.write(word.length, item, at)
      copyBytes(word, 0, word.length, item, at)
      at += word.length
    }
    this.trees[0]!.push(item)
    const { added, deletedId } = this.history
    this.history = { lastId: id, deletedId, added: added + 1n }
  }

  delete(id: Id): boolean {
    if (this.#at(id).remove() === 0) return false
    const { history } = this
    if (id > history.deletedId) this.history = { ...history, deletedId: id }
    return true
  }

  #at(id: Id): Span<Entry> {
    return Span.of(this.trees[0]!, readEntry, keyOf(id))
  }
}

export const streams = treeType({
  code: 5,
  name: "stream",
  Value: Stream,
  treeCount: 2,
  partKind: SnapshotKind.STREAM,
  encodingOf: () => "stream",
  isEmpty: () => false
})
