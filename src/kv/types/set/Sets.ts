/**
 * Sets, as a type of value that the store can hold:
 * https://redis.io/docs/latest/develop/data-types/sets. The members are the items of one tree
 * (values/Members.ts).
 */
import * as Integer from "../../../base/bytes/Integer.ts"
import { MemberSet, PLACE_BYTES } from "../../values/Members.ts"
import { SET } from "../../values/SnapshotKind.ts"
import type { Tree } from "../../values/Tree.ts"
import { treeType } from "../../values/TreeType.ts"

/** Redis keeps a set of up to this many integers sorted (`set-max-intset-entries`). */
export const INTSET_LIMIT = 512

/** The members in the tree of a set, if Redis would keep them as an "intset". */
export const integersIn = (tree: Tree): Array<Integer.Integer> | undefined => {
  if (tree.size > INTSET_LIMIT) return undefined
  const integers: Array<Integer.Integer> = []
  for (const item of tree.items()) {
    const integer = Integer.parse(item, PLACE_BYTES)
    if (integer === undefined) return undefined
    integers.push(integer)
  }
  return integers
}

export const sets = treeType({
  code: 4,
  name: "set",
  Value: MemberSet,
  treeCount: 1,
  partKind: SET,
  encodingOf: ({ members }) => integersIn(members.tree) === undefined ? "hashtable" : "intset"
})
