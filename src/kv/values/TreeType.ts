/**
 * Types whose values consist of a short head and a fixed number of trees (Tree.ts): lists, sets,
 * sorted sets and streams. The store needs the same of each: its packed form, its parts in a
 * snapshot, its digest and its size. None of these depends on what the items mean.
 */
import type { Digest } from "../../base/bytes/Digest.ts"
import * as VarInt from "../../base/bytes/VarInt.ts"
import type { Steps } from "../../base/Steps.ts"
import { over, VISIT_BYTES } from "../../base/Steps.ts"
import { allocate, copyBytes, ENTRY_BYTES, Leaf, LEAF_LIMIT_BYTES, partOf } from "./Leaf.ts"
import { Tree } from "./Tree.ts"
import type { BeginPart, Collection, CollectionType, Packed } from "./Value.ts"

/** A type's value extends this class with methods. All its state is in the head and the trees. */
export class TreeValue implements Collection {
  generation = 0
  readonly trees: ReadonlyArray<Tree>
  /** A few bytes, at first none. Copies share the array, so a write must replace it. */
  head: Uint8Array

  constructor(trees: ReadonlyArray<Tree>, head: Uint8Array) {
    this.trees = trees
    this.head = head
  }
}

export interface Definition<A extends TreeValue, Name extends string>
  extends Pick<CollectionType<A, Name>, "code" | "name" | "encodingOf">
{
  readonly Value: new(trees: ReadonlyArray<Tree>, head: Uint8Array) => A
  /** At most `TREES_LIMIT`. */
  readonly treeCount: number
  /** The kind of its parts in a snapshot (SnapshotKind.ts). */
  readonly partKind: number
  /** Whether the key is deleted. By default it is if its first tree is empty. */
  readonly isEmpty?: (value: A) => boolean
}

/**
 * The cost of reading or writing a number of `items` whose total length is `lengthBytes`
 * (commands/CommandCost.ts).
 */
export const workOf = (lengthBytes: number, items: number): number =>
  lengthBytes + items * ITEM_VISIT_BYTES

/** Less than `VISIT_BYTES`, because neighbouring items are stored together. */
export const ITEM_VISIT_BYTES = VISIT_BYTES / 4

/**
 * Maximum length of a value that is packed into the record of its key. It is low, because each
 * command copies the value.
 */
const PACKED_LIMIT_BYTES = 1024

/**
 * A leaf or a long item takes this much of the V8 heap. Leaves are at least half full on average.
 */
const LEAF_HEAP_BYTES = 250

/** The estimated memory usage is this multiple of the bytes that leaves use. */
const ROOM = 1.2

/** The estimated memory usage of a value that is too long to be packed has this for each tree. */
const TREE_BYTES = 450

const sizeOf = (usedBytes: number, treeCount: number): number =>
  Math.ceil(ROOM * usedBytes) + (usedBytes > PACKED_LIMIT_BYTES ? treeCount * TREE_BYTES : 0)

/** The estimated memory usage of a value that has these trees. */
export const sizeOfTrees = (trees: ReadonlyArray<Tree>): number =>
  sizeOf(
    trees.reduce((sum, { lengthBytes, size }) => sum + lengthBytes + ENTRY_BYTES * size, 0),
    trees.length
  )

/**
 * In a snapshot, an item follows one number: its length × `TREES_LIMIT` + the index of its tree.
 */
const TREES_LIMIT = 8

/** A part of a snapshot ends with the item that makes it as long as this many leaves: 64 KiB. */
const PART_LEAVES = 16

/** Added to the kind of a part that continues a value. Only the first part begins with the head. */
const CONTINUED = 64

export const NO_HEAD = new Uint8Array(0)

const itemsOf = ({ trees }: TreeValue): number => trees.reduce((sum, { size }) => sum + size, 0)

const wordBytesOf = ({ head, trees }: TreeValue): number =>
  trees.reduce((sum, { lengthBytes }) => sum + lengthBytes, head.length)

/**
 * The packed form has, for each tree, the number of its items and their total length, in two bytes
 * each, and then its leaf. The head follows the last tree.
 */
const COUNTS_BYTES = 4

const pack = (value: TreeValue): Packed | undefined => {
  const { head, trees } = value
  const items = itemsOf(value)
  const lengthBytes = COUNTS_BYTES * trees.length + ENTRY_BYTES * items + wordBytesOf(value)
  if (lengthBytes > PACKED_LIMIT_BYTES) return undefined
  const bytes = allocate(lengthBytes)
  let at = 0
  for (const { onlyLeaf: leaf } of trees) {
    if (leaf === undefined) return undefined
    bytes[at] = leaf.size
    bytes[at + 1] = leaf.size >> 8
    bytes[at + 2] = leaf.lengthBytes
    bytes[at + 3] = leaf.lengthBytes >> 8
    leaf.writeTo(bytes, at + COUNTS_BYTES)
    at += COUNTS_BYTES + leaf.usedBytes
  }
  bytes.set(head, at)
  return { bytes, items, ttlCount: 0 }
}

const unpack = <A extends TreeValue>(
  { treeCount, Value }: Definition<A, string>,
  bytes: Uint8Array
): A => {
  const trees: Array<Tree> = []
  let at = 0
  while (trees.length < treeCount) {
    const size = bytes[at]! | bytes[at + 1]! << 8
    const from = at + COUNTS_BYTES
    at = from + (bytes[at + 2]! | bytes[at + 3]! << 8) + ENTRY_BYTES * size
    trees.push(
      new Tree(size === 0 ? undefined : new Leaf(undefined, bytes.subarray(from, at), size))
    )
  }
  return new Value(trees, at === bytes.length ? NO_HEAD : bytes.slice(at))
}

function* partsOf(value: TreeValue, kind: number, begin: BeginPart): Generator<Uint8Array> {
  let pieces = [value.head]
  let tags = [value.head.length]
  let lengthBytes = VarInt.sizeOf(value.head.length) + value.head.length
  const encode = (): Uint8Array => {
    const part = begin(kind, lengthBytes)
    let at = part.length - lengthBytes
    for (const [index, piece] of pieces.entries()) {
      at = VarInt.write(tags[index]!, part, at)
      copyBytes(piece, 0, piece.length, part, at)
      at += piece.length
    }
    return part
  }
  for (const [index, tree] of value.trees.entries()) {
    for (const item of tree.items()) {
      if (lengthBytes >= PART_LEAVES * tree.shape.leafBytes) {
        yield encode()
        kind |= CONTINUED
        pieces = []
        tags = []
        lengthBytes = 0
      }
      const tag = item.length * TREES_LIMIT + index
      pieces.push(item)
      tags.push(tag)
      lengthBytes += VarInt.sizeOf(tag) + item.length
    }
  }
  yield encode()
}

/** Adds the contents of a part of a snapshot to `value`. */
const load = <A extends TreeValue>(value: A, bytes: Uint8Array, isFirst: boolean): A => {
  const cursor = { bytes, at: 0 }
  if (isFirst) {
    const headBytes = VarInt.read(cursor)!
    value.head = Uint8Array.from(bytes.subarray(cursor.at, cursor.at += headBytes))
  }
  while (cursor.at < bytes.length) {
    const tag = VarInt.read(cursor)!
    const item = partOf(bytes, cursor.at, cursor.at += Math.floor(tag / TREES_LIMIT))
    value.trees[tag % TREES_LIMIT]!.push(item)
  }
  return value
}

function* addTo(digest: Digest, { head, trees }: TreeValue): Steps {
  digest.addBytes(head)
  for (const { size } of trees) digest.addNumber(size)
  yield* over(trees.map((tree) => tree.items()), (item) => {
    digest.addBytes(item)
    return item.length
  })
}

export const treeType = <A extends TreeValue, Name extends string>(
  definition: Definition<A, Name>
): CollectionType<A, Name> => {
  const { code, encodingOf, isEmpty, name, partKind, treeCount, Value } = definition
  const create = (): A => {
    const trees: Array<Tree> = []
    while (trees.length < treeCount) trees.push(new Tree())
    return new Value(trees, NO_HEAD)
  }
  return {
    code,
    name,
    encodingOf,
    partKinds: [partKind],
    itemExpiry: undefined,
    holds: (value): value is A => value instanceof Value,
    create,
    change: (value, write, _, shape) => {
      for (const tree of value.trees) tree.shape = shape
      return write(value) !== false
    },
    isEmpty: isEmpty ?? (({ trees }) => trees[0]!.size === 0),
    itemsOf,
    wordBytesOf,
    wordBytesOfPacked: (lengthBytes, items) =>
      lengthBytes - COUNTS_BYTES * treeCount - ENTRY_BYTES * items,
    sizeOf: (_, wordBytes, items) => sizeOf(wordBytes + ENTRY_BYTES * items, treeCount),
    workOf,
    heapBytesOf: (value) => {
      const usedBytes = wordBytesOf(value) + ENTRY_BYTES * itemsOf(value)
      const leaves = Math.min(itemsOf(value), Math.floor(2 * usedBytes / LEAF_LIMIT_BYTES))
      return LEAF_HEAP_BYTES * (treeCount + 1 + leaves)
    },
    pack,
    unpack: ({ bytes }) => unpack(definition, bytes),
    own: (value) => {
      for (const tree of value.trees) tree.detach()
      return value
    },
    copy: ({ head, trees }) => new Value(trees.map((tree) => tree.copy()), head),
    toTry: ({ head, trees }) => new Value(trees.map((tree) => tree.draft()), head),
    addTo,
    partsOf: (value, begin) => partsOf(value, partKind, begin),
    load: (kind, bytes, earlier) =>
      (kind & CONTINUED) === 0 ? load(create(), bytes, true) : load(earlier(), bytes, false)
  }
}
