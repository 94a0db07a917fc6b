/**
 * Writes the description of a command for `COMMAND INFO`. Flags, ACL categories and key
 * specifications repeat the same information, because old and new clients read different ones. All
 * are derived from the definition of the command (Command.ts).
 */
import type { Keys, MovableKeys } from "../../contract/KeyPositions.ts"
import { NO_KEYS } from "../../contract/KeyPositions.ts"
import type { Description } from "../../kv/commands/Description.ts"
import type { Writer } from "../../wire/RespReply.ts"
import type { RedisCommand } from "./Command.ts"

/** All ACL categories, in Redis's order. */
export const CATEGORIES: ReadonlyArray<string> = [
  ..."keyspace read write set sortedset list hash string bitmap hyperloglog geo stream".split(" "),
  ..."pubsub admin fast slow blocking dangerous connection transaction scripting".split(" ")
]

/** The ACL category of each group of commands. Groups without a category are absent. */
const OF_GROUP: Partial<Record<Description["group"], string>> = {
  bitmap: "bitmap",
  connection: "connection",
  generic: "keyspace",
  geo: "geo",
  hash: "hash",
  hyperloglog: "hyperloglog",
  list: "list",
  scripting: "scripting",
  set: "set",
  "sorted-set": "sortedset",
  stream: "stream",
  string: "string",
  transactions: "transaction"
}

/** The ACL categories of a command, without the leading @. */
export const categoriesOf = (
  { categories, flags, group }: Description
): ReadonlyArray<string> => {
  const found = new Set(categories ?? [OF_GROUP[group]])
  if (flags.includes("readonly") && !found.has("scripting")) found.add("read")
  if (flags.includes("write")) found.add("write")
  if (flags.includes("pubsub")) found.add("pubsub")
  if (flags.includes("blocking")) found.add("blocking")
  if (flags.includes("admin")) found.add("admin").add("dangerous")
  found.add(flags.includes("fast") ? "fast" : "slow")
  return CATEGORIES.filter((category) => found.has(category))
}

type Search = readonly [type: string, fields: Readonly<Record<string, number | string>>]

interface KeySpecification {
  readonly flags: ReadonlyArray<string>
  readonly begin: Search
  readonly find: Search
  readonly notes?: string
}

export const keySpecificationsOf = (
  { access, keys = NO_KEYS, movableKeys }: Description
): ReadonlyArray<KeySpecification> => {
  if (access === undefined) return []
  const [first, last, step] = keys
  const [ofFirst, ofOthers] = typeof access === "string" ? [access, access] : access
  const movable = movableKeys === undefined ? [] : ofMovable(ofOthers, movableKeys)
  if (first === 0) return movable
  if (typeof access === "string" || movable.length > 0) return [ofFixed(ofFirst, keys), ...movable]
  return [ofFixed(ofFirst, [first, first, step]), ofFixed(ofOthers, [first + 1, last, step])]
}

const ofFixed = (access: string, [first, last, step]: Keys): KeySpecification => ({
  flags: access.split(" "),
  begin: ["index", { index: first }],
  find: ["range", { lastkey: last < 0 ? last : last - first, keystep: step, limit: 0 }]
})

const ofMovable = (access: string, movable: MovableKeys): ReadonlyArray<KeySpecification> => {
  const flags = access.split(" ")
  const after = (keyword: string, lastkey: number, limit: number): KeySpecification => ({
    flags,
    begin: ["keyword", { keyword, startfrom: movable.index }],
    find: ["range", { lastkey, keystep: 1, limit }]
  })
  switch (movable._tag) {
    case "Counted":
      return [{
        flags,
        begin: ["index", { index: movable.index }],
        find: ["keynum", { keynumidx: 0, firstkey: 1, keystep: movable.step ?? 1 }]
      }]
    case "AfterKeyword":
      return [after(movable.keyword, -1, 2)]
    case "InOptions":
      // A search for the keyword could find a pattern that is spelt like it.
      return movable.patterns.length === 0
        ? movable.destinations.map((keyword) => after(keyword, 0, 0))
        : [OF_PATTERNS, ...movable.destinations.map((keyword) => ofUnknown(flags, keyword))]
  }
}

const UNKNOWN = { begin: ["unknown", {}], find: ["unknown", {}] } as const

const OF_PATTERNS: KeySpecification = {
  ...UNKNOWN,
  flags: ["RO", "access"],
  notes: "For the optional BY/GET keyword. It is marked 'unknown' because the key names derive " +
    "from the content of the key we sort"
}

const ofUnknown = (flags: ReadonlyArray<string>, keyword: string): KeySpecification => ({
  ...UNKNOWN,
  flags,
  notes: `For the optional ${keyword} keyword. It is marked 'unknown' because the keyword can ` +
    "appear anywhere in the argument array"
})

const writeKeySpecification = (specification: KeySpecification, out: Writer): void => {
  const { begin, find, flags, notes } = specification
  out.map(notes === undefined ? 3 : 4)
  if (notes !== undefined) {
    out.text("notes")
    out.text(notes)
  }
  out.text("flags")
  out.set(flags.length)
  for (const flag of flags) out.simple(flag)
  out.text("begin_search")
  writeSearch(begin, out)
  out.text("find_keys")
  writeSearch(find, out)
}

const writeSearch = ([type, fields]: Search, out: Writer): void => {
  const entries = Object.entries(fields)
  out.map(2)
  out.text("type")
  out.text(type)
  out.text("spec")
  out.map(entries.length)
  for (const [name, value] of entries) {
    out.text(name)
    if (typeof value === "string") out.text(value)
    else out.integer(value)
  }
}

export const write = (command: RedisCommand, out: Writer): void => {
  const { arity, keys = NO_KEYS, movableKeys, name, subcommands = [], tips = [] } = command
  const flags = movableKeys === undefined ? command.flags : [...command.flags, "movablekeys"]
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
