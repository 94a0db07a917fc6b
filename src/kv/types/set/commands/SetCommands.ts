/**
 * The commands on sets: https://redis.io/docs/latest/commands/?group=set. Arguments, options,
 * replies and errors are those of Redis 7.0.
 */
import * as PseudoRandom from "../../../../base/PseudoRandom.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { keyAt } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  access,
  collectionIn,
  entriesOf,
  LOOKS,
  OVERWRITES,
  READS_VALUE,
  SYNTAX_ERROR,
  UNCERTAIN,
  UNORDERED
} from "../../../commands/DataCommand.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as Items from "../../../commands/Items.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import * as MemberReads from "../../../commands/MemberReads.ts"
import * as Sampling from "../../../commands/Sampling.ts"
import * as Scanning from "../../../commands/Scanning.ts"
import type { Database } from "../../../store/Database.ts"
import type { Members } from "../../../values/Members.ts"
import type { Tree } from "../../../values/Tree.ts"
import { workOf } from "../../../values/TreeType.ts"
import { sets } from "../Sets.ts"
import * as SetAlgebra from "./SetAlgebra.ts"
import { formatOf, replyAll, writeMember } from "./SetReplies.ts"

const addAll = (key: Key, words: Words, { index, store }: Context): number => {
  let added = 0
  store.change(sets, key, index, ({ members }) => {
    for (const word of words) if (members.set(word)) added++
    return added > 0
  })
  return added
}

const add = Items.writing(sets, (_, words, context) => {
  const key = keyAt(words, 1)
  let added = 0
  const addSome = (from: number, to: number) =>
    void (added += addAll(key, words.slice(from, to), context))
  return Steps.inParts(words, 2, addSome, () => {
    if (added > 0) context.store.notify("set", "sadd", key)
    context.reply.integer(added)
  })
})

const remove = Items.writing(sets, (_, words, { index, reply, store }) => {
  const key = keyAt(words, 1)
  let removed = 0
  const removeSome = (from: number, to: number) =>
    store.change(sets, key, index, ({ members }) => {
      const before = removed
      for (let at = from; at < to; at++) {
        if (members.delete(words[at]!) && removed++ === 0) store.notify("set", "srem", key)
      }
      return removed > before
    })
  return Steps.inParts(words, 2, removeSome, () => reply.integer(removed))
})

const move = Items.writing(sets, (set, words, context) => {
  const { index, reply, store } = context
  const [source, destination, member] = [keyAt(words, 1), keyAt(words, 2), words[3]!]
  const existing = collectionIn(context, sets, access(context, destination))
  if (set === undefined) return reply.integer(0)
  if (typeof existing === "string") return reply.error(existing)
  const rank = set.members.search(member)
  if (rank < 0) return reply.integer(0)
  if (source === destination) return reply.integer(1)
  store.change(sets, source, index, ({ members }) => {
    members.tree.remove(rank)
    store.notify("set", "srem", source)
  })
  if (addAll(destination, [member], context) > 0) store.notify("set", "sadd", destination)
  reply.integer(1)
})

const size = Items.reading(sets, (set, _, { reply }) => reply.integer(set?.members.size ?? 0))

const has = Items.reading(
  sets,
  (set, words, { reply }) => reply.integer(set?.members.has(words[2]!) === true ? 1 : 0)
)

const hasMany = Items.reading(sets, (set, words, { reply }) => {
  const isLong = words.length > Steps.WORDS_AT_ONCE
  const members = isLong ? set?.members.copy() : set?.members
  reply.array(words.length - 2)
  const steps = Steps.over([words.slice(2)], (word) => {
    reply.integer(members?.has(word) === true ? 1 : 0)
    return word.length
  })
  return isLong ? steps : Steps.finish(steps)
})

const all = Items.reading(
  sets,
  (set, _, context) =>
    set === undefined ? context.reply.set(0) : replyAll(set.members.tree, context)
)

const membersAt = (words: Words, store: Database): Members | undefined =>
  Items.peek(store, sets, keyAt(words, 1))?.members

const scan: Run = (words, context) => {
  const place = Scanning.cursorOf(words[2]!)
  if (place === undefined) return context.reply.error(Scanning.INVALID_CURSOR)
  const format = formatOf("array", context.reply)
  return Items.reading(
    sets,
    (set) => MemberReads.scan(set?.members, place, words, format, context)
  )(words, context)
}

const random: Run = (words, context) => {
  const { reply } = context
  const count = words.length > 3 ? SYNTAX_ERROR : words[2] && Items.signedCountOf(words[2])
  if (typeof count === "string") return reply.error(count)
  return Items.reading(sets, (set) => {
    if (set === undefined) return count === undefined ? reply.nil() : reply.array(0)
    const { tree } = set.members
    return count === undefined
      ? writeMember(MemberReads.randomItem(tree, context), reply)
      : MemberReads.random(tree, count, formatOf("array", reply), context)
  })(words, context)
}

const drawWork: CommandCost = (words, store) => {
  const count = words[2] && Items.signedCountOf(words[2])
  return typeof count === "number"
    ? MemberReads.randomWork(membersAt(words, store)?.tree, count)
    : 0
}

/** Removes `count` random members, which are fewer than all, and replies with each. */
const popSome = (key: Key, count: number, context: Context): Steps.Steps | void => {
  const { draw, index, reply, store } = context
  const next = PseudoRandom.from(draw)
  const popPart = (from: number, to: number) =>
    store.change(sets, key, index, ({ members: { tree } }) => {
      if (from === 0) store.notify("set", "spop", key)
      for (let at = from; at < to; at++) {
        const rank = next(tree.size)
        writeMember(tree.get(rank), reply)
        tree.remove(rank)
      }
    })
  return Steps.inParts({ length: count }, 0, popPart, () => {})
}

const popAll = (key: Key, tree: Tree, context: Context): Steps.Steps | void => {
  const { index, reply, store } = context
  reply.set(tree.size)
  const steps = Items.visitRange(
    tree,
    { from: 0, to: tree.size },
    false,
    (item) => writeMember(item, reply)
  )
  store.change(sets, key, index, ({ members }) => {
    members.tree.remove(0, members.size)
    store.notify("set", "spop", key)
  })
  return steps
}

const pop: Run = (words, context) => {
  const { reply } = context
  const count = words.length > 3 ? SYNTAX_ERROR : words[2] && Items.countOf(words[2])
  if (typeof count === "string") return reply.error(count)
  const key = keyAt(words, 1)
  return Items.writing(sets, (set) => {
    if (count === undefined) return set === undefined ? reply.nil() : popSome(key, 1, context)
    if (set === undefined || count === 0) return reply.set(0)
    if (count >= set.members.size) return popAll(key, set.members.tree, context)
    reply.set(count)
    return popSome(key, count, context)
  })(words, context)
}

const popWork: CommandCost = (words, store) => {
  const count = words[2] && Items.countOf(words[2])
  const tree = typeof count === "number" ? membersAt(words, store)?.tree : undefined
  if (tree === undefined) return 0
  return Math.ceil(Math.min(1, Number(count) / tree.size) * workOf(tree.lengthBytes, tree.size))
}

const { read, write } = entriesOf("set")

const READS = { flags: ["readonly"] } as const
const FREES = { flags: ["write", "fast"] } as const
const TAKES = "RW access delete"
const MEMBERS = "key member [member ...]"

const algebra = (
  operation: SetAlgebra.Operation,
  result: string,
  ofDestination = OVERWRITES
): ReadonlyArray<DataCommand> => [
  read(
    `s${operation.name}`,
    "key [key ...]",
    "array",
    "1.0.0",
    SetAlgebra.reply(operation),
    `Returns ${result}.`,
    { ...READS, tips: UNORDERED, work: SetAlgebra.replyWork(operation) }
  ),
  write(
    `s${operation.name}store`,
    "destination key [key ...]",
    "integer",
    "1.0.0",
    SetAlgebra.store(operation),
    `Stores ${result} in a key.`,
    {
      flags: ["write", "denyoom"],
      access: [ofDestination, READS_VALUE],
      work: SetAlgebra.storeWork(operation),
      growth: Growth.visitedItems,
      ifLarge: LargeWrites.storing
    }
  )
]

export const commands: ReadonlyArray<DataCommand> = [
  write("sadd", MEMBERS, "integer", "1.0.0", add, "Adds members to a set.", {
    access: "RW insert"
  }),
  write("srem", MEMBERS, "integer", "1.0.0", remove, "Removes members from a set.", {
    ...FREES,
    access: "RW delete"
  }),
  write(
    "smove",
    "source destination member",
    "integer",
    "1.0.0",
    move,
    "Moves a member from one set to another.",
    { ...FREES, access: [TAKES, "RW insert"] }
  ),
  write(
    "spop",
    "key [count]",
    "string | array | nil",
    "1.0.0",
    pop,
    "Removes and returns random members of a set.",
    { ...FREES, access: TAKES, tips: UNCERTAIN, work: popWork, ifLarge: LargeWrites.popping }
  ),
  read("scard", "key", "integer", "1.0.0", size, "Returns the number of members in a set.", {
    access: LOOKS
  }),
  read(
    "sismember",
    "key member",
    "integer",
    "1.0.0",
    has,
    "Determines whether a set has a member.",
    {
      access: LOOKS
    }
  ),
  read("smismember", MEMBERS, "array", "6.2.0", hasMany, "Determines which members a set has."),
  read("smembers", "key", "array", "1.0.0", all, "Returns all members of a set.", {
    ...READS,
    tips: UNORDERED
  }),
  read(
    "srandmember",
    "key [count]",
    "string | array | nil",
    "1.0.0",
    random,
    "Returns random members of a set.",
    {
      ...READS,
      isRandom: true,
      tips: UNCERTAIN,
      work: drawWork,
      differs: `A negative count asks for at most ${Sampling.DRAWS_LIMIT} members.`
    }
  ),
  read(
    "sscan",
    "key cursor [MATCH pattern] [COUNT count]",
    "array",
    "2.8.0",
    scan,
    "Iterates over the members of a set.",
    {
      ...READS,
      tips: UNCERTAIN,
      work: (words, store) => MemberReads.scanWork(membersAt(words, store), words)
    }
  ),
  ...algebra(SetAlgebra.intersection, "the intersection of sets", "RW update"),
  ...algebra(SetAlgebra.union, "the union of sets"),
  ...algebra(SetAlgebra.difference, "the members of a set that other sets lack"),
  read(
    "sintercard",
    "numkeys key [key ...] [LIMIT limit:integer]",
    "integer",
    "7.0.0",
    SetAlgebra.count,
    "Returns the number of members in the intersection of sets.",
    { ...READS, work: SetAlgebra.countWork }
  )
].map((command) => ({ ...command, featureLevel: Levels.DATA_TYPES }))
