/**
 * The value of a key that holds a sorted set. It has each member in two trees. `byScore` has the
 * order of the set: its items are a score and then a member, and sort as bytes. `members` finds the
 * score of a member.
 */
import type { ItemTest } from "../../values/Leaf.ts"
import { allocate, compareBytes, copyBytes, partOf } from "../../values/Leaf.ts"
import { Members, PLACE_BYTES } from "../../values/Members.ts"
import { SORTED_SET } from "../../values/SnapshotKind.ts"
import type { Tree } from "../../values/Tree.ts"
import { treeType, TreeValue } from "../../values/TreeType.ts"

/**
 * A score is stored as a big-endian double with the sign bit inverted, and if it is negative with
 * all bits inverted. Its bytes then sort like the numbers.
 */
export const SCORE_BYTES = 8

const SIGN = 0x80

const view = new DataView(new ArrayBuffer(SCORE_BYTES))

const maskAt = (at: number, isNegative: boolean): number => isNegative ? 0xff : at === 0 ? SIGN : 0

const NO_MEMBER = new Uint8Array(0)

/** An item of `byScore`. The score -0 becomes 0, because the two must sort as equal. */
export const itemOf = (score: number, member: Uint8Array = NO_MEMBER): Uint8Array => {
  const item = allocate(SCORE_BYTES + member.length)
  view.setFloat64(0, score + 0)
  for (let at = 0; at < SCORE_BYTES; at++) item[at] = view.getUint8(at) ^ maskAt(at, score < 0)
  copyBytes(member, 0, member.length, item, SCORE_BYTES)
  return item
}

/** The score at the start of an item of `byScore`, or in a value of `members`. */
export const scoreIn = (bytes: Uint8Array): number => {
  const isNegative = bytes[0]! < SIGN
  for (let at = 0; at < SCORE_BYTES; at++) view.setUint8(at, bytes[at]! ^ maskAt(at, isNegative))
  return view.getFloat64(0)
}

export const memberIn = (item: Uint8Array): Uint8Array => partOf(item, SCORE_BYTES, item.length)

export class SortedSet extends TreeValue {
  readonly byScore: Tree = this.trees[0]!
  readonly members = new Members(this.trees[1]!, SCORE_BYTES)

  get size(): number {
    return this.byScore.size
  }

  scoreOf(member: Uint8Array): number | undefined {
    const value = this.members.get(member)
    return value && scoreIn(value)
  }

  rankOf(member: Uint8Array): number | undefined {
    const score = this.scoreOf(member)
    return score === undefined ? undefined : this.byScore.search(itemOf(score, member))
  }

  /**
   * Gives a member the score that `next` returns for its current one, which is undefined if the
   * member is new. If `next` returns undefined, nothing changes. Returns whether anything has.
   */
  update(member: Uint8Array, next: (score: number | undefined) => number | undefined): boolean {
    const { byScore, members } = this
    const found = members.search(member)
    const before = found < 0 ? undefined : scoreIn(members.valueIn(members.tree.get(found)))
    const score = next(before)
    if (score === undefined || score === before) return false
    if (before !== undefined) byScore.remove(byScore.search(itemOf(before, member)))
    const item = itemOf(score, member)
    byScore.insert(byScore.rankOf(item), item)
    members.set(member, partOf(item, 0, SCORE_BYTES), found)
    return true
  }

  /** Returns a test of whether an item of `members` has the rank `rank` or a higher one. */
  isFrom(rank: number): ItemTest {
    if (rank === 0 || rank === this.size) return () => rank === 0
    const first = this.byScore.get(rank)
    const [score, member] = [partOf(first, 0, SCORE_BYTES), memberIn(first)]
    return (bytes, from, to) => {
      const order = compareBytes(bytes, to - SCORE_BYTES, to, score) ||
        compareBytes(bytes, from + PLACE_BYTES, to - SCORE_BYTES, member)
      return order >= 0
    }
  }

  /** Adds an item of another set's `byScore`, which must sort after all items of this set. */
  append(item: Uint8Array): void {
    this.byScore.push(item)
    this.members.set(memberIn(item), partOf(item, 0, SCORE_BYTES))
  }

  /** Returns whether the member existed. */
  delete(member: Uint8Array): boolean {
    const rank = this.rankOf(member)
    if (rank === undefined) return false
    this.byScore.remove(rank)
    return this.members.delete(member)
  }
}

/** Limits for a set that OBJECT ENCODING reports as "listpack" (Redis's defaults). */
const LISTPACK_LIMIT_MEMBERS = 128
const LISTPACK_LIMIT_BYTES = 64

export const sortedSets = treeType({
  code: 2,
  name: "zset",
  Value: SortedSet,
  treeCount: 2,
  partKind: SORTED_SET,
  encodingOf: ({ byScore, size }) => {
    const isShort = ({ length }: Uint8Array) => length - SCORE_BYTES <= LISTPACK_LIMIT_BYTES
    const isListpack = size <= LISTPACK_LIMIT_MEMBERS && [...byScore.items()].every(isShort)
    return isListpack ? "listpack" : "skiplist"
  }
})
