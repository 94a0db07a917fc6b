/**
 * The commands on lists: https://redis.io/docs/latest/commands/?group=list. Arguments, options,
 * replies and errors are those of Redis 7.0.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import { inParts } from "../../../../base/Steps.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { keyAt } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import { little } from "../../../commands/CommandCost.ts"
import type { DataCommand, Run } from "../../../commands/DataCommand.ts"
import { entriesOf, LOOKS, NOT_AN_INTEGER } from "../../../commands/DataCommand.ts"
import * as Items from "../../../commands/Items.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import { Tree } from "../../../values/Tree.ts"
import { lists } from "../Lists.ts"
import type { End } from "./ListPops.ts"
import * as ListPops from "./ListPops.ts"
import * as ListSearches from "./ListSearches.ts"

const push = (end: End, creates: boolean): Run =>
  Items.writing(lists, (list, words, { index, reply, store }) => {
    if (list === undefined && !creates) return reply.integer(0)
    const key = keyAt(words, 1)
    const size = (list?.elements.size ?? 0) + words.length - 2
    const pushSome = (from: number, to: number) =>
      store.change(lists, key, index, ({ elements }) => {
        for (let at = from; at < to; at++) ListPops.pushTo(elements, end, words[at]!)
      })
    return inParts(words, 2, pushSome, () => {
      store.notify("list", `${end}push`, key)
      reply.integer(size)
    })
  })

const length = Items.reading(lists, (list, _, { reply }) => reply.integer(list?.elements.size ?? 0))

/** The rank for an index; undefined if it is outside the list; or the error to reply. */
const rankOf = (word: Uint8Array, { size }: Tree): number | undefined | string => {
  const index = Integer.parse(word)
  if (index === undefined) return NOT_AN_INTEGER
  if (index < -size || index >= size) return undefined
  return index < 0 ? size + Number(index) : Number(index)
}

const get = Items.reading(lists, (list, words, { reply }) => {
  if (list === undefined) return reply.nil()
  const rank = rankOf(words[2]!, list.elements)
  if (typeof rank === "string") return reply.error(rank)
  return rank === undefined ? reply.nil() : reply.bulk(list.elements.get(rank))
})

const set = Items.writing(lists, (list, words, { index, reply, store }) => {
  if (list === undefined) return reply.error("ERR no such key")
  const rank = rankOf(words[2]!, list.elements) ?? "ERR index out of range"
  if (typeof rank === "string") return reply.error(rank)
  const key = keyAt(words, 1)
  store.change(lists, key, index, ({ elements }) => elements.replace(rank, words[3]!))
  store.notify("list", "lset", key)
  reply.simple("OK")
})

const range: Run = (words, context) => {
  const { reply } = context
  const indexes = Items.indexesAt(words, 2)
  if (typeof indexes === "string") return reply.error(indexes)
  const format: Items.Format = {
    begin: (count) => reply.array(count),
    write: (element) => reply.bulk(element)
  }
  return Items.reading(lists, (list) => {
    const elements = list?.elements ?? new Tree()
    return Items.replyRange(elements, Items.rangeOf(indexes, elements.size), false, format, context)
  })(words, context)
}

const rangeWork: CommandCost = (words, store) => {
  const [indexes, list] = [Items.indexesAt(words, 2), Items.peek(store, lists, keyAt(words, 1))]
  if (list === undefined || typeof indexes === "string") return 0
  return Items.workIn(list.elements, Items.rangeOf(indexes, list.elements.size))
}

/** As in Redis, it counts as a write of the key even if it removes nothing. */
const trim: Run = (words, context) => {
  const { index, reply, store } = context
  const indexes = Items.indexesAt(words, 2)
  if (typeof indexes === "string") return reply.error(indexes)
  const key = keyAt(words, 1)
  return Items.writing(lists, (list) => {
    if (list === undefined) return reply.simple("OK")
    store.change(lists, key, index, ({ elements }) => {
      const { from, to } = Items.rangeOf(indexes, elements.size)
      elements.remove(to, elements.size)
      elements.remove(0, from)
      store.notify("list", "ltrim", key)
    })
    reply.simple("OK")
  })(words, context)
}

const { read, write } = entriesOf("list")

const READS = { flags: ["readonly"] } as const
const ADDS = { access: "RW insert" } as const
const TAKES = "RW access delete"
const REMOVES = { flags: ["write"], access: "RW delete" } as const
const MOVES = { flags: ["write", "denyoom"], access: [TAKES, "RW insert"], work: little } as const
const BLOCKS_TO_MOVE = { ...MOVES, flags: ["write", "denyoom", "noscript", "blocking"] } as const

const ELEMENTS = "key element [element ...]"
const ENDS = "<LEFT | RIGHT> <LEFT | RIGHT>"
const MULTI_POP = "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]"
const OR_WAITS = "Waits until there is one."

const atEnd = (end: End, which: string): ReadonlyArray<DataCommand> => [
  write(
    `${end}push`,
    ELEMENTS,
    "integer",
    "1.0.0",
    push(end, true),
    `Adds elements to a list, each as its ${which} one.`,
    ADDS
  ),
  write(
    `${end}pushx`,
    ELEMENTS,
    "integer",
    "2.2.0",
    push(end, false),
    `Adds elements to a list, each as its ${which} one, only if the list exists.`,
    ADDS
  ),
  write(
    `${end}pop`,
    "key [count]",
    "string | array | nil",
    "1.0.0",
    ListPops.pop(end),
    `Removes and returns the ${which} elements of a list.`,
    {
      flags: ["write", "fast"],
      access: TAKES,
      work: ListPops.popWork(end),
      ifLarge: LargeWrites.popping
    }
  ),
  write(
    `b${end}pop`,
    "key [key ...] timeout:double",
    "array | nil",
    "2.0.0",
    ListPops.blockingPop(end).run,
    `Removes and returns the ${which} element of one of several lists. ${OR_WAITS}`,
    {
      flags: ["write", "noscript", "blocking"],
      keys: [1, -2, 1],
      access: TAKES,
      work: little,
      waits: ListPops.blockingPop(end).waits
    }
  )
]

export const commands: ReadonlyArray<DataCommand> = [
  ...atEnd("l", "first"),
  ...atEnd("r", "last"),
  read("llen", "key", "integer", "1.0.0", length, "Returns the length of a list.", {
    access: LOOKS
  }),
  read("lindex", "key index", "string | nil", "1.0.0", get, "Returns an element by its index.", {
    ...READS,
    work: little
  }),
  read(
    "lrange",
    "key start stop:integer",
    "array",
    "1.0.0",
    range,
    "Returns a range of elements of a list.",
    { ...READS, work: rangeWork }
  ),
  read(
    "lpos",
    "key element [RANK rank:integer] [COUNT num-matches:integer] [MAXLEN len]",
    "integer | array | nil",
    "6.0.6",
    ListSearches.position,
    "Returns the indexes of matching elements in a list.",
    { ...READS, work: ListSearches.positionWork, differs: "Refuses the rank -2^63." }
  ),
  write("lset", "key index element", "OK", "1.0.0", set, "Sets an element by its index.", {
    flags: ["write", "denyoom"],
    work: little
  }),
  write(
    "linsert",
    "key <BEFORE | AFTER> pivot element",
    "integer",
    "2.2.0",
    ListSearches.insert,
    "Inserts an element before or after another one in a list.",
    {
      ...ADDS,
      flags: ["write", "denyoom"],
      work: ListSearches.insertWork,
      ifLarge: LargeWrites.visiting
    }
  ),
  write(
    "lrem",
    "key count element",
    "integer",
    "1.0.0",
    ListSearches.remove,
    "Removes matching elements from a list.",
    { ...REMOVES, work: ListSearches.removeWork, ifLarge: LargeWrites.visiting }
  ),
  write(
    "ltrim",
    "key start stop:integer",
    "OK",
    "1.0.0",
    trim,
    "Removes the elements of a list that are outside a range.",
    { ...REMOVES, work: little }
  ),
  write(
    "lmpop",
    MULTI_POP,
    "array | nil",
    "7.0.0",
    ListPops.multiPop.run,
    "Removes and returns elements of the first of several lists that exists.",
    { flags: ["write"], access: TAKES, work: ListPops.multiPop.work, ifLarge: LargeWrites.popping }
  ),
  write(
    "blmpop",
    `timeout:double ${MULTI_POP}`,
    "array | nil",
    "7.0.0",
    ListPops.blockingMultiPop.run,
    `Removes and returns elements of the first of several lists that exists. ${OR_WAITS}`,
    {
      flags: ["write", "blocking"],
      access: TAKES,
      work: ListPops.blockingMultiPop.work,
      ifLarge: LargeWrites.popping,
      waits: ListPops.blockingMultiPop.waits
    }
  ),
  write(
    "lmove",
    `source destination ${ENDS}`,
    "string | nil",
    "6.2.0",
    ListPops.move.run,
    "Moves an element from an end of a list to an end of another.",
    MOVES
  ),
  write(
    "blmove",
    `source destination ${ENDS} timeout:double`,
    "string | nil",
    "6.2.0",
    ListPops.blockingMove.run,
    `Moves an element from an end of a list to an end of another. ${OR_WAITS}`,
    { ...BLOCKS_TO_MOVE, waits: ListPops.blockingMove.waits }
  ),
  write(
    "rpoplpush",
    "source destination",
    "string | nil",
    "1.2.0",
    ListPops.rotate.run,
    "Moves the last element of a list to the start of another.",
    MOVES
  ),
  write(
    "brpoplpush",
    "source destination timeout:double",
    "string | nil",
    "2.2.0",
    ListPops.blockingRotate.run,
    `Moves the last element of a list to the start of another. ${OR_WAITS}`,
    { ...BLOCKS_TO_MOVE, waits: ListPops.blockingRotate.waits }
  )
].map((command) => ({ ...command, featureLevel: Levels.DATA_TYPES }))
