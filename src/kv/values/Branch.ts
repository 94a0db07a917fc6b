/** The inner nodes of a tree (Tree.ts). All leaves below a branch have the same depth. */
import type { Leaf, LongLeaf } from "./Leaf.ts"
import { prefixOf } from "./Leaf.ts"

export type Node = Branch | Leaf | LongLeaf

const UNKNOWN = -1

const firstLeafOf = (node: Node): Leaf | LongLeaf =>
  node instanceof Branch ? firstLeafOf(node.children[0]!) : node

export class Branch {
  /** Only the tree that has this token may modify the branch. */
  readonly owner: object
  readonly children: Array<Node>
  /** The size of each child, so that a search by rank need not load the children that it skips. */
  readonly sizes: Array<number>
  size = 0
  lengthBytes = 0
  /**
   * A cache of the prefix of each child's first key, for the same purpose in a search by key. It is
   * valid for searches that ignore `#ignoredBytes`.
   */
  #prefixes: Array<number> | undefined
  #ignoredBytes = 0

  constructor(owner: object, children: Array<Node>) {
    this.owner = owner
    this.children = children
    this.sizes = children.map(({ size }) => size)
    for (const { lengthBytes, size } of children) {
      this.size += size
      this.lengthBytes += lengthBytes
    }
  }

  /** Must be called when a child was modified. The caller adjusts `size` and `lengthBytes`. */
  set(at: number, node: Node): void {
    this.children[at] = node
    this.sizes[at] = node.size
    if (this.#prefixes !== undefined) this.#prefixes[at] = UNKNOWN
  }

  /** Like `set`, but replaces `count` children. */
  splice(at: number, count: number, nodes: ReadonlyArray<Node>): void {
    this.children.splice(at, count, ...nodes)
    this.sizes.splice(at, count, ...nodes.map(({ size }) => size))
    this.#prefixes?.splice(at, count, ...nodes.map(() => UNKNOWN))
  }

  /** The index of the child in which `key` belongs (see `Tree.search`). */
  childFor(key: Uint8Array, ignoredBytes: number): number {
    if (this.#prefixes === undefined || ignoredBytes !== this.#ignoredBytes) {
      this.#prefixes = this.children.map(() => UNKNOWN)
      this.#ignoredBytes = ignoredBytes
    }
    const prefixes = this.#prefixes
    const prefix = prefixOf(key, key.length)
    let [low, high] = [0, prefixes.length]
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if (prefixes[middle] === UNKNOWN) {
        const leaf = firstLeafOf(this.children[middle]!)
        prefixes[middle] = prefixOf(leaf.bytes, leaf.startOf(1) - ignoredBytes)
      }
      const order = prefixes[middle]! - prefix ||
        firstLeafOf(this.children[middle]!).compare(0, key, ignoredBytes)
      if (order <= 0) low = middle
      else high = middle
    }
    return low
  }
}
