/**
 * Checks the requests of a client against the permissions of its user. A request is checked when it
 * is parsed. Because ACL LOAD may change the permissions meanwhile, a transaction is checked again
 * at EXEC and before it runs or enters the log. A read or a local command is checked again when it
 * runs.
 */
import { wouldListHiddenKeys } from "../../kv/acl/Denials.ts"
import * as Permissions from "../../kv/acl/Permissions.ts"
import type { Client, Runnable, Words } from "../commands/Command.ts"
import * as Commands from "../commands/Commands.ts"
import * as Denials from "./Denials.ts"

/** Returns the error to reply if the client's user may not send this request. */
export const refusalOf = (
  { permissions, user }: Client,
  command: Runnable,
  words: Words
): string | undefined => {
  // A client that has not authenticated receives NOAUTH instead (server/Reply.ts).
  if (permissions === Permissions.ALL || user === undefined) return undefined
  const denial = Denials.denialOf(permissions, command, words, Commands.find)
  return denial && `NOPERM this user ${Denials.describe(denial, false)}`
}

/** Returns the command if the client's user may send it, or the error to reply. */
export const permitted = (
  client: Client,
  command: Runnable | string,
  words: Words
): Runnable | string =>
  typeof command === "string" ? command : refusalOf(client, command, words) ?? command

/** Like `refusalOf`, for a command in a transaction. */
export const refusalInTransaction = (
  client: Client,
  command: Runnable,
  words: Words
): string | undefined =>
  refusalOf(client, command, words) ??
    (wouldListHiddenKeys(client.permissions, command)
      ? `NOPERM this user has key patterns, so '${command.name}' cannot be part of a ` +
        "transaction. Send it outside of MULTI"
      : undefined)
