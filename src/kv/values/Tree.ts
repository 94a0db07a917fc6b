/**
 * A sequence of byte strings, called items, as a counted B+ tree (ADR 32). Each branch knows the
 * number of items and bytes below it, so an item is found by its rank: its position, from 0. If the
 * caller keeps the items sorted, they are also found by their bytes. All ranges include `from` and
 * exclude `to`, and must lie within the tree.
 *
 * Copies share their nodes. A write after a copy copies one path from the root to a leaf.
 *
 * The borders of the leaves depend on the history of the tree, and differ between replicas. No
 * result of a method shows them, except that of `onlyLeaf`.
 */
import * as Slab from "../../base/bytes/Slab.ts"
import type { Steps, StepsTo } from "../../base/Steps.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import type { Node } from "./Branch.ts"
import { Branch } from "./Branch.ts"
import type { ItemTest } from "./Leaf.ts"
import { ENTRY_BYTES, Leaf, LEAF_LIMIT_BYTES, LongLeaf } from "./Leaf.ts"

/**
 * The sizes at which nodes are split. Tests use small ones, so that a few items make a deep tree.
 */
export interface Shape {
  /** At most `LEAF_LIMIT_BYTES`. */
  readonly leafBytes: number
  /** At least 4. */
  readonly children: number
}

export const standardShape: Shape = { leafBytes: LEAF_LIMIT_BYTES, children: 64 }

/** An item that is longer than this fraction of a leaf gets a leaf of its own. */
const LONG = 1 / 4

/** Two neighbours are joined if they fill at most this fraction of a node together. */
const JOINED = 3 / 4

/** A leaf gets a shorter array if a removal leaves more of it unused. */
const UNUSED_LIMIT_BYTES = LEAF_LIMIT_BYTES / 2

const EMPTY = new Leaf(undefined, new Uint8Array(0), 0)

const bytesIn = (node: Node, from: number, to: number): number => {
  if (from <= 0 && to >= node.size) return node.lengthBytes
  if (!(node instanceof Branch)) {
    return node.startOf(Math.min(to, node.size)) - node.startOf(Math.max(from, 0))
  }
  let bytes = 0
  for (let at = 0, first = 0; at < node.sizes.length && first < to; first += node.sizes[at++]!) {
    if (first + node.sizes[at]! > from) {
      bytes += bytesIn(node.children[at]!, from - first, to - first)
    }
  }
  return bytes
}

export class Tree {
  /** Applies to later writes. */
  shape = standardShape
  #root: Node
  /** A token. Nodes with this token as `owner` are not shared, so a write need not copy them. */
  #owner: object = {}

  /** Starts empty, or with the items of a leaf, which the tree does not modify. */
  constructor(leaf: Leaf = EMPTY) {
    this.#root = leaf
  }

  get size(): number {
    return this.#root.size
  }

  /** Total length of the items. */
  get lengthBytes(): number {
    return this.#root.lengthBytes
  }

  /** The leaf that holds all items, if there is one. */
  get onlyLeaf(): Leaf | undefined {
    return this.#root instanceof Leaf ? this.#root : undefined
  }

  /** Returns a copy, in constant time. Later writes to either tree do not change the other. */
  copy(): Tree {
    this.#owner = {}
    return this.draft()
  }

  /** A copy that is valid only until the next write to this tree, which then copies nothing. */
  draft(): Tree {
    const draft = new Tree()
    draft.#root = this.#root
    draft.shape = this.shape
    return draft
  }

  /** Returns an item, which later writes do not change. The caller must not modify it. */
  get(rank: number): Uint8Array {
    const { first, leaf } = this.#leafAt(rank)
    return leaf.get(rank - first)
  }

  /** Total length of the items in a range. Does not visit them. */
  bytesIn(from: number, to: number): number {
    return from < to ? bytesIn(this.#root, from, to) : 0
  }

  /**
   * Yields the items of a range, as `get` returns them; the last one first if `isReversed`. The
   * tree must not be modified meanwhile: to pause between items, iterate over a copy.
   */
  *items(from = 0, to = this.size, isReversed = false): Generator<Uint8Array, undefined> {
    const step = isReversed ? -1 : 1
    for (let rank = isReversed ? to - 1 : from; rank >= from && rank < to;) {
      const { first, leaf } = this.#leafAt(rank)
      const [low, high] = [Math.max(from, first), Math.min(to, first + leaf.size)]
      for (; rank >= low && rank < high; rank += step) yield leaf.get(rank - first)
    }
  }

  /** Like `items`, but yields the ranks of those that equal `item`, and copies none. */
  *ranksOf(item: Uint8Array, from: number, to: number, isReversed: boolean): Generator<number> {
    const step = isReversed ? -1 : 1
    for (let rank = isReversed ? to - 1 : from; rank >= from && rank < to;) {
      const { first, leaf } = this.#leafAt(rank)
      const [low, high] = [Math.max(from, first), Math.min(to, first + leaf.size)]
      for (; rank >= low && rank < high; rank += step) {
        const lengthBytes = leaf.startOf(rank - first + 1) - leaf.startOf(rank - first)
        if (lengthBytes === item.length && leaf.compare(rank - first, item, 0) === 0) yield rank
      }
    }
  }

  /**
   * Searches a tree whose items are sorted by their bytes and distinct. Returns the rank of `key`,
   * or else `~rank` for the rank at which it belongs. The last `ignoredBytes` of each item are not
   * compared: they hold a value that belongs to the item's key.
   */
  search(key: Uint8Array, ignoredBytes = 0): number {
    let node = this.#root
    let first = 0
    while (node instanceof Branch) {
      const child = node.childFor(key, ignoredBytes)
      for (let at = 0; at < child; at++) first += node.sizes[at]!
      node = node.children[child]!
    }
    let [low, high] = [0, node.size]
    while (low < high) {
      const middle = (low + high) >> 1
      const order = node.compare(middle, key, ignoredBytes)
      if (order === 0) return first + middle
      if (order < 0) low = middle + 1
      else high = middle
    }
    return ~(first + low)
  }

  /** In a sorted tree, the number of items before `key`, which may be the start of an item. */
  rankOf(key: Uint8Array): number {
    const rank = this.search(key)
    return rank < 0 ? ~rank : rank
  }

  /** Inserts an item before that at `rank`. A long item is not copied, and must not change. */
  insert(rank: number, item: Uint8Array): void {
    if (!(rank >= 0 && rank <= this.size)) throw new Error(`a tree has no rank ${rank}`)
    const nodes = this.#insert(this.#root, rank, item)
    if (!Array.isArray(nodes)) this.#root = nodes
    else this.#root = nodes.length === 1 ? nodes[0]! : new Branch(this.#owner, nodes)
  }

  push(item: Uint8Array): void {
    this.insert(this.size, item)
  }

  replace(rank: number, item: Uint8Array): void {
    this.remove(rank)
    this.insert(rank, item)
  }

  /** Removes a range, by default one item. Visits only the nodes at the two ends of the range. */
  remove(from: number, to = from + 1): void {
    if (from >= to) return
    if (!(from >= 0 && to <= this.size)) throw new Error(`a tree has no ranks ${from} to ${to}`)
    this.#plant(to - from === this.size ? EMPTY : this.#remove(this.#root, from, to))
  }

  /** Removes the items that fail the test, in steps. The tree must not be used meanwhile. */
  *retain(keeps: ItemTest): Steps {
    const root = yield* this.#filter(this.#root, keeps)
    this.#plant(root.size === 0 ? EMPTY : root)
  }

  /** Copies the leaf that the tree has started with, if it retains a much larger buffer. */
  detach(): void {
    const leaf = this.onlyLeaf
    if (leaf !== undefined && leaf.isBrief && leaf !== EMPTY) {
      this.#root = new Leaf({}, Slab.own(leaf.bytes), leaf.size)
    }
  }

  #plant(root: Node): void {
    while (root instanceof Branch && root.children.length === 1) root = root.children[0]!
    this.#root = root
  }

  /** The leaf that holds the item at `rank`, and the rank of its first item. */
  #leafAt(rank: number): { readonly leaf: Leaf | LongLeaf; readonly first: number } {
    if (!(rank >= 0 && rank < this.size)) throw new Error(`a tree has no rank ${rank}`)
    let node = this.#root
    let first = 0
    while (node instanceof Branch) {
      let at = 0
      while (first + node.sizes[at]! <= rank) first += node.sizes[at++]!
      node = node.children[at]!
    }
    return { leaf: node, first }
  }

  #ownBranch(branch: Branch): Branch {
    return branch.owner === this.#owner ? branch : new Branch(this.#owner, branch.children.slice())
  }

  /** Returns the leaf, or a copy, so that it can be modified and has room for `moreBytes`. */
  #ownLeaf(leaf: Leaf, moreBytes: number): Leaf {
    return leaf.owner === this.#owner && leaf.usedBytes + moreBytes <= leaf.bytes.length
      ? leaf
      : leaf.slice(this.#owner, 0, leaf.size, moreBytes, leaf.owner === undefined)
  }

  /** Returns the node that replaces `node`, or the nodes if it was split. */
  #insert(node: Node, rank: number, item: Uint8Array): Node | Array<Node> {
    if (!(node instanceof Branch)) return this.#insertInLeaf(node, rank, item)
    const branch = this.#ownBranch(node)
    const { children, sizes } = branch
    let [at, first] = [0, 0]
    if (rank === branch.size) first = rank - sizes[at = sizes.length - 1]!
    else while (first + sizes[at]! < rank) first += sizes[at++]!
    const nodes = this.#insert(children[at]!, rank - first, item)
    branch.size++
    branch.lengthBytes += item.length
    if (!Array.isArray(nodes)) {
      branch.set(at, nodes)
      return branch
    }
    branch.splice(at, 1, nodes)
    this.#join(branch, at + nodes.length - 1)
    this.#join(branch, at - 1)
    if (children.length <= this.shape.children) return branch
    const second = children.splice(children.length >> 1)
    return [new Branch(this.#owner, children), new Branch(this.#owner, second)]
  }

  #insertInLeaf(leaf: Leaf | LongLeaf, rank: number, item: Uint8Array): Node | Array<Node> {
    const { leafBytes } = this.shape
    const moreBytes = item.length + ENTRY_BYTES
    const isLong = item.length > LONG * leafBytes
    if (!isLong && leaf instanceof Leaf && leaf.usedBytes + moreBytes <= leafBytes) {
      const own = this.#ownLeaf(leaf, moreBytes)
      own.insert(rank, item)
      return own
    }
    const added = isLong ? new LongLeaf(item) : Leaf.withRoom(this.#owner, moreBytes)
    if (added instanceof Leaf) added.insert(0, item)
    if (leaf.size === 0) return [added]
    // An item at either end begins a new leaf, so that the leaves of a list or a stream are full.
    if (leaf instanceof LongLeaf || rank === 0 || rank === leaf.size) {
      const kept = leaf instanceof Leaf && leaf.isBrief
        ? leaf.slice(this.#owner, 0, leaf.size, 0)
        : leaf
      return rank === 0 ? [added, kept] : [kept, added]
    }
    const cut = isLong ? rank : leaf.size >> 1
    const left = leaf.slice(this.#owner, 0, cut, 0)
    const right = leaf.slice(this.#owner, cut, leaf.size, 0)
    if (isLong) return [left, added, right]
    return rank <= cut
      ? [this.#insertInLeaf(left, rank, item), right].flat()
      : [left, this.#insertInLeaf(right, rank - cut, item)].flat()
  }

  /** Returns the node that replaces `node`. The range must leave at least one of its items. */
  #remove(node: Node, from: number, to: number): Node {
    if (!(node instanceof Branch)) {
      const leaf = this.#ownLeaf(node as Leaf, 0)
      leaf.remove(from, to)
      const isSparse = leaf.bytes.length - leaf.usedBytes > UNUSED_LIMIT_BYTES
      return isSparse ? leaf.slice(this.#owner, 0, leaf.size, 0) : leaf
    }
    const branch = this.#ownBranch(node)
    const { children, sizes } = branch
    let [at, first] = [0, 0]
    while (first + sizes[at]! <= from) first += sizes[at++]!
    const firstChanged = at
    while (first < to) {
      const child = children[at]!
      const { size } = child
      branch.lengthBytes -= child.lengthBytes
      if (from <= first && first + size <= to) branch.splice(at, 1, [])
      else {
        const rest = this.#remove(child, Math.max(from - first, 0), Math.min(to - first, size))
        branch.lengthBytes += rest.lengthBytes
        branch.set(at++, rest)
      }
      first += size
    }
    branch.size -= to - from
    while (at >= firstChanged) this.#join(branch, --at)
    return branch
  }

  /** Returns the node that replaces `node`. It may be empty. */
  *#filter(node: Node, keeps: ItemTest): StepsTo<Node> {
    if (node instanceof Leaf) return node.filter(this.#owner, keeps)
    if (node instanceof LongLeaf) return keeps(node.bytes, 0, node.lengthBytes) ? node : EMPTY
    const children: Array<Node> = []
    let bytes = 0
    for (const child of node.children) {
      const kept = yield* this.#filter(child, keeps)
      if (kept.size > 0) children.push(kept)
      if ((bytes += child.lengthBytes) < STEP_BYTES) continue
      yield
      bytes = 0
    }
    const branch = new Branch(this.#owner, children)
    for (let at = children.length - 2; at >= 0; at--) this.#join(branch, at)
    return branch
  }

  /** Joins the child at `at` with the next one, if both exist and are sparse. */
  #join(branch: Branch, at: number): void {
    if (at < 0 || at + 1 >= branch.children.length) return
    const [left, right] = [branch.children[at], branch.children[at + 1]]
    if (left instanceof Leaf && right instanceof Leaf) {
      if (left.usedBytes + right.usedBytes > JOINED * this.shape.leafBytes) return
      const joined = this.#ownLeaf(left, right.usedBytes)
      joined.append(right, 0, right.size)
      branch.splice(at, 2, [joined])
    } else if (left instanceof Branch && right instanceof Branch) {
      if (left.children.length + right.children.length > JOINED * this.shape.children) return
      const joined = new Branch(this.#owner, [...left.children, ...right.children])
      this.#join(joined, left.children.length - 1)
      branch.splice(at, 2, [joined])
    }
  }
}
