/**
 * The reads that sets and sorted sets share: scans and random members (values/Members.ts). A
 * `Format` gets whole items, from which `Members` takes the member and its value.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import { tooLong } from "../../contract/replies/Reply.ts"
import type { Members } from "../values/Members.ts"
import { placeIn } from "../values/Members.ts"
import type { Tree } from "../values/Tree.ts"
import type { Context } from "./DataCommand.ts"
import * as Items from "./Items.ts"
import * as Sampling from "./Sampling.ts"
import * as Scanning from "./Scanning.ts"

/**
 * Replies to `key cursor [options]`, whose cursor is `place`. `members` is undefined if the key
 * does not exist. `format` writes the array that follows the next cursor.
 */
export const scan = (
  members: Members | undefined,
  place: number,
  words: Words,
  format: Items.Format,
  { charge, reply }: Context
): Steps.Steps | void => {
  if (members === undefined) return Scanning.reply(reply, 0, [])
  const options = Scanning.options(words, 3)
  if (typeof options === "string") return reply.error(options)
  const { count, pattern } = options
  const found: Array<Uint8Array> = []
  let [visited, workBytes, last, next] = [0, 0, -1, 0]
  for (const item of members.tree.items(members.rankOfPlace(place))) {
    // A cursor cannot point between members that have the same hash.
    if ((visited++ >= count || workBytes > Scanning.PAGE_BYTES) && placeIn(item) !== last) {
      next = placeIn(item)
      break
    }
    last = placeIn(item)
    if (pattern?.isMatch(textOf(members.memberIn(item))) !== false) found.push(item)
    workBytes += Steps.VISIT_BYTES + item.length + (pattern?.steps ?? 0)
  }
  charge?.(workBytes)
  reply.array(2)
  reply.text(String(next))
  format.begin(found.length)
  for (const item of found) format.write(item)
  return Steps.spent(workBytes)
}

const textOf = (member: Uint8Array): string => Latin1.decode(member, 0, member.length)

/** The cost of `scan`. */
export const scanWork = (members: Members | undefined, words: Words): number => {
  const [place, options] = [Scanning.cursorOf(words[2]!), Scanning.options(words, 3)]
  if (members === undefined || place === undefined || typeof options === "string") return 0
  const from = members.rankOfPlace(place)
  const to = Math.min(members.size, from + options.count)
  return (to - from) * Steps.VISIT_BYTES + members.tree.bytesIn(from, to)
}

/** Finding an item by a random rank costs as much as reading this many bytes. */
const DRAW_BYTES = 2 * Steps.VISIT_BYTES

/** The item for a request without a count. The tree must not be empty. */
export const randomItem = (tree: Tree, { draw }: Context): Uint8Array => {
  const [rank] = Sampling.positions(tree.size, -1, draw)
  return tree.get(rank!)
}

/** Replies with `count` random items (Sampling.ts). The tree must not be empty. */
export const random = (
  tree: Tree,
  count: number,
  format: Items.Format,
  context: Context
): Steps.Steps | void => {
  if (count < -Sampling.DRAWS_LIMIT) return context.reply.error(Sampling.OUT_OF_RANGE)
  return count >= tree.size
    ? Items.replyRange(tree, { from: 0, to: tree.size }, false, format, context)
    : replyDrawn(tree.copy(), count, format, context)
}

/** Draws the same ranks twice, first to add up the lengths, so that no items are kept in memory. */
function* replyDrawn(
  tree: Tree,
  count: number,
  { begin, write }: Items.Format,
  { draw, reply, store: { limits: { repliedBytes } } }: Context
): Steps.Steps {
  let lengthBytes = 0
  yield* Steps.over([Sampling.positions(tree.size, count, draw)], (rank) => {
    lengthBytes += tree.bytesIn(rank, rank + 1)
    return 0
  })
  if (lengthBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
  begin(Math.abs(count))
  yield* Steps.over([Sampling.positions(tree.size, count, draw)], (rank) => {
    const item = tree.get(rank)
    write(item)
    return item.length
  })
}

/** The cost of drawing `count` items, if they have the average length. */
export const randomWork = (tree: Tree | undefined, count: number): number => {
  if (tree === undefined || count < -Sampling.DRAWS_LIMIT) return 0
  const draws = count < 0 ? -count : Math.min(count, tree.size)
  return draws * (DRAW_BYTES + Math.ceil(tree.lengthBytes / tree.size))
}
