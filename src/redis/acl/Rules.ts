/**
 * Reads the rules of a user, in the notation of Redis 7.0, such as `+@read -@dangerous ~app:*`:
 * https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/#acl-rules. Rules
 * apply from left to right, to a user who may do nothing at first.
 */
import { PatternList } from "../../kv/acl/PatternList.ts"
import type { Granted } from "../../kv/acl/Permissions.ts"
import * as Permissions from "../../kv/acl/Permissions.ts"
import type { RedisCommand } from "../commands/Command.ts"
import { CATEGORIES, categoriesOf } from "../commands/CommandInfo.ts"
import * as Commands from "../commands/Commands.ts"
import * as Unsupported from "../commands/Unsupported.ts"

/** Maximum number of key patterns of one user, and of channel patterns. */
export const PATTERNS_LIMIT = 1_000

/** The result of the rules that were read so far. */
interface Draft {
  isOn: boolean
  readonly commands: Set<string>
  /** The last `+@all` or `-@all`, and the rules for commands after it. */
  commandRules: Array<string>
  readonly keys: Map<string, Granted>
  readonly channels: Set<string>
}

const everyCommand = Commands.all.flatMap((command) => [command, ...command.subcommands ?? []])

/** The commands that `name` stands for after a + or -, or a message that says why it is wrong. */
const commandsOf = (name: string): ReadonlyArray<RedisCommand> | string => {
  if (name === "@all") return everyCommand
  if (name.startsWith("@")) {
    const category = name.slice(1)
    return CATEGORIES.includes(category)
      ? everyCommand.filter((command) => categoriesOf(command).includes(category))
      : "names no category. ACL CAT lists the categories"
  }
  // A user who may delete a key may invalidate it.
  if (name === "del") return everyCommand.filter((each) => /^(del|invalidate)$/.test(each.name))
  const found = everyCommand.find((command) => command.name === name)
  if (found !== undefined) return [found, ...found.subcommands ?? []]
  // Rules that were written for Redis often name commands that this server does not have.
  return Unsupported.has(name) || Unsupported.has(name.split("|")[0]!)
    ? []
    : "names no command or subcommand. COMMAND LIST lists the commands"
}

const changeCommands = (draft: Draft, rule: string): string | void => {
  const commands = commandsOf(rule.slice(1))
  if (typeof commands === "string") return commands
  for (const { name } of commands) {
    if (rule.startsWith("+")) draft.commands.add(name)
    else draft.commands.delete(name)
  }
  if (rule.slice(1) === "@all") draft.commandRules = []
  draft.commandRules.push(rule)
}

const TOO_MANY = `exceeds the limit of ${PATTERNS_LIMIT} patterns. Use fewer and wider ones`

const addKeys = ({ keys }: Draft, pattern: string, access: Granted): string | void => {
  if (keys.get("*") === "both" && pattern !== "*") {
    return "has no effect after allkeys or ~*. Remove one of the two"
  }
  if (pattern === "*" && access === "both") keys.clear()
  keys.set(pattern, (keys.get(pattern) ?? access) === access ? access : "both")
  if (keys.size > PATTERNS_LIMIT) return TOO_MANY
}

const addChannels = ({ channels }: Draft, pattern: string): string | void => {
  if (channels.has("*") && pattern !== "*") {
    return "has no effect after allchannels or &*. Remove one of the two"
  }
  if (pattern === "*") channels.clear()
  if (channels.add(pattern).size > PATTERNS_LIMIT) return TOO_MANY
}

const KEYWORDS = new Map<string, (draft: Draft) => string | void>([
  ["on", (draft) => void (draft.isOn = true)],
  ["off", (draft) => void (draft.isOn = false)],
  ["allcommands", (draft) => changeCommands(draft, "+@all")],
  ["nocommands", (draft) => changeCommands(draft, "-@all")],
  ["allkeys", (draft) => addKeys(draft, "*", "both")],
  ["resetkeys", ({ keys }) => keys.clear()],
  ["allchannels", (draft) => addChannels(draft, "*")],
  ["resetchannels", ({ channels }) => channels.clear()],
  // Redis and Valkey print these in ACL LIST. They concern what this server does not have.
  ...["sanitize-payload", "skip-sanitize-payload", "clearselectors", "alldbs"]
    .map((keyword) => [keyword, () => {}] as const)
])

const KEY_RULE = /^(?:%(R|W|RW|WR))?~(.*)$/is
const PASSWORD_RULE = /^([><#!]|nopass$|resetpass$)/i

/** Returns a message if the rule is wrong. The message continues "the rule ...". */
const apply = (draft: Draft, rule: string): string | void => {
  const keyword = KEYWORDS.get(rule.toLowerCase())
  if (keyword !== undefined) return keyword(draft)
  if (/^[+-]/.test(rule)) return changeCommands(draft, rule.toLowerCase())
  // Clients send names as bytes, so a pattern is compared by the bytes of its UTF-8.
  const bytes = Buffer.from(rule).toString("latin1")
  if (rule.startsWith("&")) return addChannels(draft, bytes.slice(1))
  const [, letters = "RW", pattern] = KEY_RULE.exec(bytes) ?? []
  if (pattern !== undefined) {
    return addKeys(
      draft,
      pattern,
      letters.length > 1 ? "both" : /r/i.test(letters) ? "read" : "write"
    )
  }
  return rule.startsWith("(")
    ? "begins a selector, and selectors are not supported. Add another user instead"
    : "is unknown. Rules look like +get, -@dangerous, ~app:*, %R~app:*, &news, on or off"
}

const KEY_PREFIXES: Readonly<Record<Granted, string>> = { read: "%R~", write: "%W~", both: "~" }

const permissionsOf = (draft: Draft): Permissions.Permissions => {
  const keys = [...draft.keys]
  const shown = {
    commands: draft.commandRules.join(" "),
    keys: keys.map(([pattern, access]) => KEY_PREFIXES[access] + pattern).join(" "),
    channels: [...draft.channels].map((pattern) => `&${pattern}`).join(" ")
  }
  if (shown.commands === "+@all" && shown.keys === "~*" && shown.channels === "&*") {
    return Permissions.ALL
  }
  return {
    commands: draft.commands,
    ...Permissions.ofKeys(keys),
    channels: new PatternList(draft.channels),
    shown
  }
}

/** The beginnings that a mistyped rule has. Any other word may be a password, and is not quoted. */
const QUOTABLE = /^[-+~%&(][!-~]{0,64}$/

/**
 * Returns what the rules permit, or a message that says which one is wrong. A user without rules
 * may do everything.
 */
export const parse = (rules: ReadonlyArray<string>): Permissions.Grant | string => {
  if (rules.length === 0) return Permissions.UNRESTRICTED
  const draft: Draft = {
    isOn: true,
    commands: new Set(),
    commandRules: ["-@all"],
    keys: new Map(),
    channels: new Set()
  }
  for (const [at, rule] of rules.entries()) {
    const mistake = PASSWORD_RULE.test(rule)
      ? "is about passwords or begins a comment. The hash after the name is the only password, " +
        "and a comment needs a line of its own"
      : apply(draft, rule)
    if (typeof mistake !== "string") continue
    return `${QUOTABLE.test(rule) ? `the rule ${rule}` : `rule ${at + 1}`} ${mistake}`
  }
  return { isOn: draft.isOn, permissions: permissionsOf(draft) }
}
