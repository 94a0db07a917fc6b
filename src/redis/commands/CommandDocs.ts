/**
 * Writes the description of a command for `COMMAND DOCS`, which people and tools read.
 */
import type { Argument } from "../../kv/commands/Syntax.ts"
import * as Syntax from "../../kv/commands/Syntax.ts"
import type { Writer } from "../../wire/RespReply.ts"
import type { RedisCommand } from "./Command.ts"
import { keySpecificationsOf } from "./CommandInfo.ts"

/**
 * Counter for the `key_spec_index` of a command's key arguments. The arguments get 0, 1, 2 and so
 * on. Once the counter reaches `last`, all further key arguments get `last`.
 */
interface Keys {
  next: number
  readonly last: number
}

export const write = (command: RedisCommand, out: Writer): void => {
  const { group, name, since, subcommands = [], summary, syntax } = command
  const specifications = keySpecificationsOf(command)
  const inner = Syntax.parse(syntax, specifications.length > 0)
  const hasArguments = inner.length > 0
  const hasSubcommands = subcommands.length > 0
  out.text(name)
  out.map(3 + (hasArguments ? 1 : 0) + (hasSubcommands ? 1 : 0))
  out.text("summary")
  out.text(summary)
  out.text("since")
  out.text(since)
  out.text("group")
  out.text(group)
  if (hasArguments) {
    out.text("arguments")
    writeArguments(inner, { next: 0, last: specifications.length - 1 }, out)
  }
  if (!hasSubcommands) return
  out.text("subcommands")
  out.map(subcommands.length)
  for (const subcommand of subcommands) write(subcommand, out)
}

const writeArguments = (inner: ReadonlyArray<Argument>, keys: Keys, out: Writer): void => {
  out.array(inner.length)
  for (const argument of inner) writeArgument(argument, keys, out)
}

const writeArgument = (argument: Argument, keys: Keys, out: Writer): void => {
  const { arguments: inner, isMultiple, isOptional, isTokenMultiple, name, token, type } = argument
  const flags = [
    ...(isOptional ? ["optional"] : []),
    ...(isMultiple ? ["multiple"] : []),
    ...(isTokenMultiple ? ["multiple_token"] : [])
  ]
  const isPattern = Syntax.isKeyPattern(argument)
  const isKey = type === "key" || isPattern
  const parts = [isKey, token !== undefined, flags.length > 0, inner.length > 0]
  out.map(2 + parts.filter((isPresent) => isPresent).length)
  out.text("name")
  out.text(name)
  out.text("type")
  out.text(type)
  if (isKey) {
    out.text("key_spec_index")
    // The patterns of SORT share the specification after that of its first key.
    out.integer(isPattern ? 1 : keys.next)
    keys.next = Math.min(keys.last, keys.next + 1)
  }
  if (token !== undefined) {
    out.text("token")
    out.text(token)
  }
  if (flags.length > 0) {
    out.text("flags")
    out.set(flags.length)
    for (const flag of flags) out.simple(flag)
  }
  if (inner.length === 0) return
  out.text("arguments")
  writeArguments(inner, keys, out)
}
