/**
 * Lists, as a type of value that the store can hold:
 * https://redis.io/docs/latest/develop/data-types/lists. The elements are the items of one tree,
 * from left to right.
 */
import { LIST } from "../../values/SnapshotKind.ts"
import { treeType, TreeValue } from "../../values/TreeType.ts"

export class List extends TreeValue {
  readonly elements = this.trees[0]!
}

export const lists = treeType({
  code: 3,
  name: "list",
  Value: List,
  treeCount: 1,
  partKind: LIST,
  encodingOf: () => "quicklist"
})
