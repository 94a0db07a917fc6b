/**
 * The tables of docs/redis-commands.md: every command, and those of Redis that are not supported.
 */
import type { Group } from "../../src/kv/commands/Description.js"
import type { RedisCommand } from "../../src/redis/commands/Command.js"
import * as Commands from "../../src/redis/commands/Commands.js"
import * as Unsupported from "../../src/redis/commands/Unsupported.js"

/** In the order of the table. */
const TITLES: Readonly<Record<Group, string>> = {
  string: "strings",
  bitmap: "bits",
  hash: "hashes",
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

const row = (...cells: ReadonlyArray<string>): string => `| ${cells.join(" | ")} |`

const nameOf = (name: string): string => `\`${name.toUpperCase().replace("|", " ")}\``

const rowOf = ({ differs = "", name, reply, since, summary }: RedisCommand): string =>
  row(nameOf(name), since, summary, (reply ?? "").replaceAll(" | ", ", "), differs)

export const commands = (): string =>
  [
    row("command", "since", "what it does", "reply", "what is not as in Redis 7.0"),
    row("---", "---", "---", "---", "---"),
    ...Object.entries(TITLES).flatMap(([group, title]) => {
      const rows = asked.filter((command) => command.group === group).map(rowOf)
      return rows.length === 0 ? [] : [row(`**${title}**`, "", "", "", ""), ...rows]
    })
  ].join("\n")

const capitalized = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

export const missing = (): string =>
  Unsupported.families.map(({ names, why }) =>
    `- ${capitalized(why)}: ${names.map(nameOf).join(", ")}.`
  ).join("\n")
