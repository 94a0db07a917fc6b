/** Checks the permissions for the commands of a transaction: at EXEC, and after EXEC has waited. */
import * as Authorization from "../acl/Authorization.ts"
import * as ScriptSettings from "../acl/ScriptSettings.ts"
import type { Client, Runnable, Words } from "../commands/Command.ts"

const RIGHTS_CHANGED = "NOPERM the permissions of this user have changed while its scripts " +
  "waited. Send the transaction again"

export interface Call {
  readonly command: Runnable
  readonly words: Words
}

export const discarded = (error: string): string =>
  `EXECABORT Transaction discarded because of: ${error.replace(/^ERR /, "")}`

/** The error of the first command that the client may not send. */
export const refusalOf = (calls: ReadonlyArray<Call>, client: Client): string | undefined => {
  for (const { command, words } of calls) {
    const refusal = Authorization.refusalInTransaction(client, command, words)
    if (refusal !== undefined) return refusal
  }
  return undefined
}

/** See `Request.recheck`. The present permissions of the client allow all `calls`. */
export const recheckOf = (calls: ReadonlyArray<Call>, client: Client) => {
  const { permissions } = client
  return (): string | undefined => {
    if (client.permissions === permissions) return undefined
    // The entry has the old rights, by which its scripts would be checked.
    const isOutdated = calls.some(({ command }) => ScriptSettings.areNeeded(command)) &&
      !ScriptSettings.areStillHeld(permissions, client)
    const refusal = refusalOf(calls, client) ?? (isOutdated ? RIGHTS_CHANGED : undefined)
    return refusal && discarded(refusal)
  }
}
