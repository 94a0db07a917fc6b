/** Replies with members of a set. */
import type { Steps } from "../../../../base/Steps.js"
import type { Reply } from "../../../../contract/replies/Reply.js"
import type { Context } from "../../../commands/DataCommand.js"
import * as Items from "../../../commands/Items.js"
import { partOf } from "../../../values/Leaf.js"
import { PLACE_BYTES } from "../../../values/Members.js"
import type { Tree } from "../../../values/Tree.js"
import { integersIn } from "../Sets.js"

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
