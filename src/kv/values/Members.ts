/**
 * The members of a set or a sorted set, in a tree that is sorted by their hashes, so that a hash
 * can be the cursor of a scan (HashOrderedMap.ts). An item consists of the hash in big-endian
 * order, the member, and a value of fixed length, such as a score.
 */
import { placeOfWord } from "./HashOrderedMap.ts"
import { allocate, partOf } from "./Leaf.ts"
import type { Tree } from "./Tree.ts"
import { TreeValue } from "./TreeType.ts"

export const PLACE_BYTES = 4

const NO_VALUE = new Uint8Array(0)

/** An item that begins with `place`, and has room for `restBytes` more. */
const itemAt = (place: number, restBytes: number): Uint8Array => {
  const item = allocate(PLACE_BYTES + restBytes)
  for (let at = 0; at < PLACE_BYTES; at++) item[at] = place >>> 8 * (PLACE_BYTES - 1 - at)
  return item
}

const itemOf = (member: Uint8Array, value: Uint8Array): Uint8Array => {
  const item = itemAt(placeOfWord(member), member.length + value.length)
  item.set(member, PLACE_BYTES)
  if (value.length > 0) item.set(value, PLACE_BYTES + member.length)
  return item
}

/** The hash of the member in an item. */
export const placeIn = (item: Uint8Array): number =>
  (item[0]! << 24 | item[1]! << 16 | item[2]! << 8 | item[3]!) >>> 0

/** Reads and writes the members in `tree`. It has no state of its own. */
export class Members {
  readonly tree: Tree
  readonly valueBytes: number

  constructor(tree: Tree, valueBytes: number) {
    this.tree = tree
    this.valueBytes = valueBytes
  }

  get size(): number {
    return this.tree.size
  }

  memberIn(item: Uint8Array): Uint8Array {
    return partOf(item, PLACE_BYTES, item.length - this.valueBytes)
  }

  valueIn(item: Uint8Array): Uint8Array {
    return partOf(item, item.length - this.valueBytes, item.length)
  }

  /** The rank of a member in the tree, or else `~rank` for the rank at which it belongs. */
  search(member: Uint8Array): number {
    return this.tree.search(itemOf(member, NO_VALUE), this.valueBytes)
  }

  has(member: Uint8Array): boolean {
    return this.search(member) >= 0
  }

  /** The value of a member; undefined if it is absent. */
  get(member: Uint8Array): Uint8Array | undefined {
    const rank = this.search(member)
    return rank < 0 ? undefined : this.valueIn(this.tree.get(rank))
  }

  /**
   * Adds a member or replaces its value. Returns whether it is new. `found` is the result of
   * `search`, for a caller that has it.
   */
  set(member: Uint8Array, value: Uint8Array = NO_VALUE, found?: number): boolean {
    const item = itemOf(member, value)
    // Without a value the item is its own key, so the member need not be hashed again.
    const rank = found ?? (value.length === 0 ? this.tree.search(item) : this.search(member))
    if (rank < 0) this.tree.insert(~rank, item)
    else if (value.length > 0) this.tree.replace(rank, item)
    return rank < 0
  }

  /** Returns whether the member existed. */
  delete(member: Uint8Array): boolean {
    const rank = this.search(member)
    if (rank >= 0) this.tree.remove(rank)
    return rank >= 0
  }

  /** The number of members whose hashes are less than `place`. */
  rankOfPlace(place: number): number {
    const rank = this.tree.search(itemAt(place, 0), this.valueBytes)
    return rank < 0 ? ~rank : rank
  }

  /** Returns a copy, in constant time. */
  copy(): Members {
    return new Members(this.tree.copy(), this.valueBytes)
  }
}

/** The value of a set. It is here because the commands of sorted sets read sets, too. */
export class MemberSet extends TreeValue {
  readonly members = new Members(this.trees[0]!, 0)
}
