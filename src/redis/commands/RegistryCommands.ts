/**
 * `COMMAND`: describes the commands of this server, from the registry (Commands.ts).
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as Pattern from "../../base/bytes/Pattern.ts"
import * as Steps from "../../base/Steps.ts"
import { indexesOf, namesKeys } from "../../contract/KeyPositions.ts"
import type { Writer } from "../../wire/RespReply.ts"
import type { Description, RedisCommand, Run, Words } from "./Command.ts"
import { entriesOf, fits, matches, SYNTAX_ERROR, withHelp } from "./Command.ts"
import * as CommandDocs from "./CommandDocs.ts"
import * as CommandInfo from "./CommandInfo.ts"

type All = () => ReadonlyArray<RedisCommand>

const textOf = (word: Uint8Array): string => Latin1.decode(word, 0, word.length).toLowerCase()

/**
 * Finds a command by name. The name of a subcommand begins with that of its container: "client|id".
 */
const find = (name: string, all: All): RedisCommand | undefined => {
  const [container] = name.split("|")
  const command = all().find((each) => each.name === container)
  return name === container ? command : command?.subcommands?.find((each) => each.name === name)
}

/** All commands, each followed by its subcommands. */
const everyName = (all: All): ReadonlyArray<RedisCommand> =>
  all().flatMap((command) => [command, ...(command.subcommands ?? [])])

/** The command or subcommand that `words` call, as in `GET key`. */
const commandOf = (words: Words, all: All): Description | undefined => {
  const command = find(textOf(words[0]!), all)
  if (command?.subcommands === undefined || words.length === 1) return command
  return find(`${command.name}|${textOf(words[1]!)}`, all)
}

interface KeyAccess {
  readonly key: Uint8Array
  readonly access: ReadonlyArray<string>
}

/** The keys in a request such as `GET key` and how each is accessed, or an error reply. */
const keysOf = (words: Words, all: All): ReadonlyArray<KeyAccess> | string => {
  const command = commandOf(words, all)
  if (command === undefined) return "ERR Invalid command specified"
  if (!namesKeys(command)) return "ERR The command has no key arguments"
  if (!fits(command.arity, words)) return "ERR Invalid number of arguments specified for command"
  const access = command.accessIn?.(words) ?? command.access ?? ""
  return indexesOf(command, words).map((index, at) => ({
    key: words[index]!,
    access: (typeof access === "string" ? access : access[at === 0 ? 0 : 1]).split(" ")
  }))
}

const getKeys = (all: All, write: (found: KeyAccess, out: Writer) => void): Run => (words, out) => {
  const found = keysOf(words.slice(2), all)
  if (typeof found === "string") return out.error(found)
  out.array(found.length)
  for (const each of found) write(each, out)
}

const writeKey = ({ key }: KeyAccess, out: Writer): void => out.bulk(key)

const writeKeyAndFlags = ({ access, key }: KeyAccess, out: Writer): void => {
  out.array(2)
  out.bulk(key)
  out.set(access.length)
  for (const flag of access) out.simple(flag)
}

type Filter = (command: RedisCommand) => boolean

const filterOf = (words: Words): Filter | string => {
  const [, , by, filter, value] = words
  if (words.length !== 5 || !matches(by!, "filterby")) return SYNTAX_ERROR
  const text = textOf(value!)
  if (matches(filter!, "pattern")) return ({ name }) => Pattern.isMatch(text, name)
  if (matches(filter!, "aclcat")) {
    return (command) => CommandInfo.categoriesOf(command).includes(text)
  }
  // No command belongs to a module, because there are no modules.
  return matches(filter!, "module") ? () => false : SYNTAX_ERROR
}

const list = (all: All): Run => (words, out) => {
  const filter = words.length === 2 ? () => true : filterOf(words)
  if (typeof filter === "string") return out.error(filter)
  const found = everyName(all).filter(filter)
  out.array(found.length)
  for (const { name } of found) out.text(name)
}

const count = (all: All): Run => (_words, out) => out.integer(all().length)

/**
 * Estimated work to describe one command, as a number of bytes copied (kv/commands/CommandCost.ts).
 */
const DESCRIBED_BYTES = 8 * 1024

const info = (all: All): Run => (words, out) => {
  const names = words.length > 2 ? words.slice(2).map(textOf) : all().map(({ name }) => name)
  out.array(names.length)
  return Steps.over([names], (name) => {
    const command = find(name, all)
    if (command === undefined) out.nil()
    else CommandInfo.write(command, out)
    return DESCRIBED_BYTES
  })
}

const docs = (all: All): Run => (words, out) =>
  words.length > 2 ? docsOf(words.slice(2), all, out) : writeDocs(all(), out)

function* docsOf(names: Words, all: All, out: Writer): Steps.Steps {
  const found: Array<RedisCommand> = []
  yield* Steps.over([names], (name) => {
    const command = find(textOf(name), all)
    if (command !== undefined) found.push(command)
    return DESCRIBED_BYTES
  })
  yield* writeDocs(found, out)
}

const writeDocs = (commands: ReadonlyArray<RedisCommand>, out: Writer): Steps.Steps => {
  out.map(commands.length)
  return Steps.over([commands], (command) => {
    CommandDocs.write(command, out)
    return DESCRIBED_BYTES
  })
}

const CATEGORIES = ["connection"] as const
const { local } = entriesOf({
  group: "server",
  flags: ["loading", "stale"],
  categories: CATEGORIES,
  tips: ["nondeterministic_output_order"]
})
const ORDERED = { tips: [] } as const

const HELP = {
  name: "command",
  categories: CATEGORIES,
  group: "server",
  since: "5.0.0"
} as const

const NAMES = "[command-name ...]"
const FULL_COMMAND = "command argument [argument ...]"
const FILTER = "[FILTERBY <MODULE module-name | ACLCAT category | PATTERN pattern>]"

/** `COMMAND` and its subcommands. `all` returns all commands of the server, including these. */
export const commands = (all: All): ReadonlyArray<RedisCommand> => {
  const subcommands = [
    local("command|count", "", 2, "2.8.13", count(all), "Returns the number of commands.", ORDERED),
    local(
      "command|docs",
      NAMES,
      -2,
      "7.0.0",
      docs(all),
      "Returns documentation about the given commands, or all.",
      {
        differs: "Without complexity and history."
      }
    ),
    local(
      "command|getkeys",
      FULL_COMMAND,
      -4,
      "2.8.13",
      getKeys(all, writeKey),
      "Extracts the keys from a command with its arguments.",
      ORDERED
    ),
    local(
      "command|getkeysandflags",
      FULL_COMMAND,
      -4,
      "7.0.0",
      getKeys(all, writeKeyAndFlags),
      "Extracts the keys and their access flags from a command with its arguments.",
      ORDERED
    ),
    local(
      "command|info",
      NAMES,
      -2,
      "2.8.13",
      info(all),
      "Returns details about the given commands, or all."
    ),
    local(
      "command|list",
      FILTER,
      -2,
      "7.0.0",
      list(all),
      "Returns the names of all commands, or of those that match a filter."
    )
  ]
  return [
    local("command", "", -1, "2.8.13", info(all), "Returns details about all commands.", {
      subcommands: withHelp(HELP, subcommands)
    })
  ]
}
