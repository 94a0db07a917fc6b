/**
 * `ACL`: shows the users and their permissions, and reads the users file again. Only that file
 * changes users (acl/UsersFile.ts), so there is no ACL SETUSER.
 */
import { Effect } from "effect"
import type { Writer } from "../../wire/RespReply.ts"
import * as Denials from "../acl/Denials.ts"
import * as Login from "../acl/Login.ts"
import * as Users from "../state/Users.ts"
import type { RedisCommand, Run, Task } from "./Command.ts"
import { container, entriesOf, quotable, subcommandSyntaxError, textOf } from "./Command.ts"
import { CATEGORIES, categoriesOf } from "./CommandInfo.ts"

/** The commands of the server (Commands.ts), which include those of this file. */
interface Registry {
  readonly all: () => ReadonlyArray<RedisCommand>
  readonly find: Denials.Find
}

/** Maximum number of characters of an argument that an error quotes, as in Redis. */
const QUOTED_CHARACTERS = 128

const quoted = (word: Uint8Array): string => `'${quotable(word, QUOTED_CHARACTERS)}'`

const flagsOf = (name: string, users: Users.Users): ReadonlyArray<string> => [
  Users.grantOf(users, name).isOn ? "on" : "off",
  ...users.initial === name ? ["nopass"] : []
]

/** A line of ACL LIST, without the hash of the password. */
const lineOf = (name: string, users: Users.Users): string => {
  const { channels, commands, keys } = Users.grantOf(users, name).permissions.shown
  const reset = channels === "&*" ? "" : "resetchannels"
  return ["user", name, ...flagsOf(name, users), keys, reset, channels, commands]
    .filter((part) => part !== "").join(" ")
}

const writeTexts = (items: ReadonlyArray<string>, out: Writer): void => {
  out.array(items.length)
  for (const item of items) out.text(item)
}

const getUser: Run = (words, out, _client, { users }) => {
  const name = textOf(words[2]!)
  if (!users.names.includes(name)) return out.nil()
  const { shown } = Users.grantOf(users, name).permissions
  const flags = flagsOf(name, users)
  out.map(6)
  out.text("flags")
  out.set(flags.length)
  for (const flag of flags) out.text(flag)
  out.text("passwords")
  out.array(0)
  for (const field of ["commands", "keys", "channels"] as const) {
    out.text(field)
    out.text(shown[field])
  }
  out.text("selectors")
  out.array(0)
}

const list: Run = (_words, out, _client, { users }) =>
  writeTexts(users.names.map((name) => lineOf(name, users)), out)

const categories = ({ all }: Registry): Run => (words, out) => {
  if (words.length > 3) return out.error(subcommandSyntaxError(words))
  if (words[2] === undefined) return writeTexts(CATEGORIES, out)
  const category = textOf(words[2]).toLowerCase()
  if (!CATEGORIES.includes(category)) return out.error(`ERR Unknown category ${quoted(words[2])}`)
  const found = all().flatMap((command) => [command, ...command.subcommands ?? []])
    .filter((command) => categoriesOf(command).includes(category))
  writeTexts(found.map(({ name }) => name), out)
}

const dryRun = ({ find }: Registry): Run => (words, out, _client, { users }) => {
  const name = textOf(words[2]!)
  if (!users.names.includes(name)) return out.error(`ERR User ${quoted(words[2]!)} not found`)
  const request = words.slice(3)
  const command = find(request)
  if (typeof command === "string") {
    const isUnknown = command.startsWith("ERR unknown")
    return out.error(isUnknown ? `ERR Command ${quoted(request[0]!)} not found` : command)
  }
  const denial = Denials.denialOf(Users.grantOf(users, name).permissions, command, request, find)
  if (denial === undefined) out.simple("OK")
  else out.text(`This user ${Denials.describe(denial, true)}`)
}

const NO_FILE = "ERR this node has no users file to load. Start it with --users"

/** A message may contain the name of a file, which may have line breaks and any letters. */
const notLoaded = (why: string): string => {
  const bytes = Buffer.from(why)
  return `ERR ${quotable(bytes, bytes.length)}. The previous users stay in force`
}

const load: Task["begin"] = (_words, client, server, done) => {
  if (server.users.reload === undefined) return done((out) => out.error(NO_FILE))
  Effect.runFork(Effect.match(Login.reload(server, client), {
    onFailure: (why) => done((out) => out.error(notLoaded(why))),
    onSuccess: () => done((out) => out.simple("OK"))
  }))
}

const { local, task } = entriesOf({
  group: "server",
  flags: ["admin", "noscript", "loading", "stale"]
})
const FOR_ALL = { flags: ["noscript", "loading", "stale"] } as const
const AS_WRITTEN = {
  differs: "Shows no hashes of passwords, and the rules for commands as they were written."
} as const

const subcommandsOf = (registry: Registry): ReadonlyArray<RedisCommand> => [
  local(
    "acl|cat",
    "[categoryname]",
    -2,
    "6.0.0",
    categories(registry),
    "Returns the categories of commands, or the commands of one category.",
    FOR_ALL
  ),
  local(
    "acl|dryrun",
    "username command [arg [arg ...]]",
    -4,
    "7.0.0",
    dryRun(registry),
    "Reports whether a user may run a command, without running it."
  ),
  local(
    "acl|getuser",
    "username",
    3,
    "6.0.0",
    getUser,
    "Returns the permissions of a user.",
    AS_WRITTEN
  ),
  local("acl|list", "", 2, "6.0.0", list, "Returns the permissions of all users.", AS_WRITTEN),
  task("acl|load", "", 2, "6.0.0", load, "Reads the users file of this node again.", {
    differs: "Keeps [most connections](../permissions.md#change-users) open. " +
      "Not allowed in a transaction.",
    isBarrier: true
  }),
  local(
    "acl|users",
    "",
    2,
    "6.0.0",
    (_words, out, _client, { users }) => writeTexts(users.names, out),
    "Returns the names of all users."
  ),
  local(
    "acl|whoami",
    "",
    2,
    "6.0.0",
    (_words, out, client) => out.text(client.user ?? Users.DEFAULT_USER),
    "Returns the user name of the connection.",
    FOR_ALL
  )
]

export const commands = (registry: Registry): ReadonlyArray<RedisCommand> => [
  container({
    name: "acl",
    group: "server",
    since: "6.0.0",
    helpSince: "6.0.0",
    summary: "Shows and loads the users and their permissions."
  }, subcommandsOf(registry))
]
