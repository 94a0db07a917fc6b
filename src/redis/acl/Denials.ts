/**
 * Decides whether permissions allow a request of a client. Adds to kv/acl/Denials.ts what concerns
 * only the commands that a node answers by itself.
 */
import * as Denials from "../../kv/acl/Denials.ts"
import type { Permissions } from "../../kv/acl/Permissions.ts"
import type { Runnable, Words } from "../commands/Command.ts"

/** `AllKeys`: the command reads all keys, and the user may not. */
export type Denial = Denials.Denial | { readonly _tag: "AllKeys"; readonly command: string }

/** Returns the command for a request, or an error (commands/Commands.ts). */
export type Find = (words: Words) => Runnable | string

/** Commands that return the values of all keys. */
const READS_ALL_KEYS: ReadonlySet<string> = new Set(["raft|backup"])

/** Returns why the request is not permitted, or undefined if it is. */
export const denialOf = (
  permissions: Permissions,
  command: Runnable,
  words: Words,
  find: Find
): Denial | undefined => {
  const denial = Denials.denialOf(permissions, command, words)
  if (denial !== undefined) return denial
  if (READS_ALL_KEYS.has(command.name) && !permissions.keys.read.matchesAll) {
    return { _tag: "AllKeys", command: command.name }
  }
  if (command.kind !== "Prefix") return undefined
  // A prefix runs only a valid read. In all other cases the request fails anyway.
  const inner = command.unwrap(words)
  if (typeof inner === "string") return undefined
  const read = find(inner.words)
  if (typeof read === "string" || read.kind !== "Read") return undefined
  return denialOf(permissions, read, inner.words, find)
}

export const describe = (denial: Denial, isNamed: boolean): string =>
  denial._tag === "AllKeys"
    ? `has no permissions to read all keys, which the '${denial.command}' command does`
    : Denials.describe(denial, isNamed)
