/**
 * Writes the description of a command for `COMMAND INFO`. Flags, ACL categories and key
 * specifications repeat the same information, because old and new clients read different ones. All
 * are derived from the definition of the command (Command.ts).
 */
import { NO_KEYS } from "../../kv/commands/DataCommand.js"
import type { Description } from "../../kv/commands/Description.js"
import type { Writer } from "../../wire/RespReply.js"
import type { RedisCommand } from "./Command.js"

/** All ACL categories, in Redis's order. */
const CATEGORIES: ReadonlyArray<string> = [
  ..."keyspace read write set sortedset list hash string bitmap hyperloglog geo stream".split(" "),
  ..."pubsub admin fast slow blocking dangerous connection transaction scripting".split(" ")
]

/** The ACL category of each group of commands. Groups without a category are absent. */
const OF_GROUP: Partial<Record<Description["group"], string>> = {
  bitmap: "bitmap",
  connection: "connection",
  generic: "keyspace",
  hash: "hash",
  scripting: "scripting",
  string: "string",
  transactions: "transaction"
}

/** The ACL categories of a command, without the leading @. */
export const categoriesOf = (
  { categories, flags, group }: Description
): ReadonlyArray<string> => {
  const found = new Set(categories ?? [OF_GROUP[group]])
  if (flags.includes("readonly")) found.add("read")
  if (flags.includes("write")) found.add("write")
  if (flags.includes("pubsub")) found.add("pubsub")
  if (flags.includes("admin")) found.add("admin").add("dangerous")
  found.add(flags.includes("fast") ? "fast" : "slow")
  return CATEGORIES.filter((category) => found.has(category))
}

interface KeySpecification {
  readonly flags: ReadonlyArray<string>
  readonly first: number
  /** Index of the last key, counted from the first key, or from the end if negative. */
  readonly last: number
  readonly step: number
}

export const keySpecificationsOf = (
  { access, keys = NO_KEYS }: Description
): ReadonlyArray<KeySpecification> => {
  const [first, last, step] = keys
  if (access === undefined || first === 0) return []
  if (typeof access === "string") {
    return [{ flags: access.split(" "), first, last: last < 0 ? last : last - first, step }]
  }
  return access.map((each, at) => {
    const isRest = at === access.length - 1 && last < 0
    return { flags: each.split(" "), first: first + at, last: isRest ? last : 0, step }
  })
}

const writeKeySpecification = (
  { first, flags, last, step }: KeySpecification,
  out: Writer
): void => {
  out.map(3)
  out.text("flags")
  out.set(flags.length)
  for (const flag of flags) out.simple(flag)
  out.text("begin_search")
  writeSearch("index", { index: first }, out)
  out.text("find_keys")
  writeSearch("range", { lastkey: last, keystep: step, limit: 0 }, out)
}

const writeSearch = (type: string, fields: Readonly<Record<string, number>>, out: Writer): void => {
  const entries = Object.entries(fields)
  out.map(2)
  out.text("type")
  out.text(type)
  out.text("spec")
  out.map(entries.length)
  for (const [name, value] of entries) {
    out.text(name)
    out.integer(value)
  }
}

export const write = (command: RedisCommand, out: Writer): void => {
  const { arity, flags, keys = NO_KEYS, name, subcommands = [], tips = [] } = command
  const categories = categoriesOf(command)
  const specifications = keySpecificationsOf(command)
  out.array(10)
  out.text(name)
  out.integer(arity)
  out.set(flags.length)
  for (const flag of flags) out.simple(flag)
  for (const position of keys) out.integer(position)
  out.set(categories.length)
  for (const category of categories) out.simple(`@${category}`)
  out.set(tips.length)
  for (const tip of tips) out.text(tip)
  out.set(specifications.length)
  for (const specification of specifications) writeKeySpecification(specification, out)
  out.set(subcommands.length)
  for (const subcommand of subcommands) write(subcommand, out)
}
