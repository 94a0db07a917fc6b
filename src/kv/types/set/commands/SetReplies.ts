/** Replies with members of a set. */
import type { Steps } from "../../../../base/Steps.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import type { Context } from "../../../commands/DataCommand.ts"
import * as Items from "../../../commands/Items.ts"
import { partOf } from "../../../values/Leaf.ts"
import { PLACE_BYTES } from "../../../values/Members.ts"
import type { Tree } from "../../../values/Tree.ts"
import { integersIn } from "../Sets.ts"

export const writeMember = (item: Uint8Array, reply: Reply): void =>
  reply.bulk(partOf(item, PLACE_BYTES, item.length))

export const formatOf = (kind: "array" | "set", reply: Reply): Items.Format => ({
  begin: (count) => reply[kind](count),
  write: (item) => writeMember(item, reply)
})

/** Replies with all members. Few integers are sorted, because applications see that in Redis. */
export const replyAll = (tree: Tree, context: Context): Steps | void => {
  const { reply } = context
  const integers = integersIn(tree)
  if (integers === undefined) {
    const all = { from: 0, to: tree.size }
    return Items.replyRange(tree, all, false, formatOf("set", reply), context)
  }
  reply.set(integers.length)
  for (const integer of integers.sort((one, other) => one < other ? -1 : 1)) {
    reply.text(String(integer))
  }
}
