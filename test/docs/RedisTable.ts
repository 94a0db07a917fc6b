/**
 * The lists of the pages on Redis commands: every command, how they differ from those of Redis, and the
 * commands of Redis that are not supported.
 */
import type { Group } from "../../src/kv/commands/Description.ts"
import type { RedisCommand } from "../../src/redis/commands/Command.ts"
import * as Commands from "../../src/redis/commands/Commands.ts"
import * as Unsupported from "../../src/redis/commands/Unsupported.ts"

/** In the order of the list. */
const TITLES: Readonly<Record<Group, string>> = {
  string: "strings",
  bitmap: "bits",
  hash: "hashes",
  list: "lists",
  set: "sets",
  "sorted-set": "sorted sets",
  geo: "geospatial indexes",
  hyperloglog: "HyperLogLogs",
  stream: "streams",
  generic: "keys",
  transactions: "transactions",
  pubsub: "publish and subscribe",
  connection: "connections",
  server: "the server",
  cluster: "Redis Cluster",
  sentinel: "Redis Sentinel",
  scripting: "scripts",
  raft: "the Raft cluster"
}

/** Commands that can be called, without the common names of subcommands and their `HELP`. */
const asked: ReadonlyArray<RedisCommand> = Commands.all
  .flatMap((one) => [one, ...(one.subcommands ?? [])])
  .filter(({ kind, name }) => kind !== "Container" && !name.endsWith("|help"))

const capitalized = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

const nameOf = (name: string): string => `\`${name.toUpperCase().replace("|", " ")}\``

const namesWhere = (isWanted: (command: RedisCommand) => boolean): string =>
  asked.filter(isWanted).map(({ name }) => nameOf(name)).join(", ")

export const commands = (): string =>
  Object.entries(TITLES).filter(([group]) => asked.some((each) => each.group === group)).map((
    [group, title]
  ) => `- **${capitalized(title)}:** ${namesWhere((command) => command.group === group)}.`).join(
    "\n"
  )

/** Commands that differ in the same way share a row. */
export const differences = (): string =>
  [
    "| command | difference |",
    "| --- | --- |",
    ...[...new Set(asked.flatMap(({ differs }) => differs ?? []))].map((difference) =>
      `| ${namesWhere(({ differs }) => differs === difference)} | ${difference} |`
    )
  ].join("\n")

export const missing = (): string =>
  Unsupported.families.map(({ names, why }) =>
    `- ${capitalized(why)}: ${names.map(nameOf).join(", ")}.`
  ).join("\n")
