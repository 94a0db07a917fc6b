/**
 * Turns a request into what enters the log. Lengths are checked here and never when an entry is
 * applied, so that a later version may change their limits.
 */
import * as Command from "../Command.js"
import * as Key from "../Key.js"
import { tooLarge } from "../replies/ErrorTexts.js"
import type { DataCommand } from "./DataCommand.js"
import { indexesOf } from "./KeyPositions.js"
import type { KeyPositions } from "./KeyPositions.js"

type Logged = KeyPositions & Pick<DataCommand, "reword">

export const KEY_TOO_LONG = `ERR the key is longer than ${Key.LIMIT_BYTES} bytes. Use a shorter one`

export const COMMAND_TOO_LONG = tooLarge(
  "command is longer",
  `${Command.LIMIT_BYTES} bytes. Write fewer keys at once`
)

/** Returns the words that `command` is applied with, or the error to reply. */
export const wordsOf = (command: Logged, words: Command.Words): Command.Words | string => {
  for (const at of indexesOf(command, words)) {
    if (words[at]!.length > Key.LIMIT_BYTES) return KEY_TOO_LONG
  }
  return command.reword === undefined ? words : command.reword(words)
}

/**
 * Returns the command for the log, or the error to reply. `words` must fit the arity of `command`.
 * Without `settings`, a script has the default limit of work and may do everything.
 */
export const encode = (
  command: Logged,
  words: Command.Words,
  settings?: Command.ScriptSettings,
  database?: number
): Uint8Array | string => {
  const logged = wordsOf(command, words)
  if (typeof logged === "string") return logged
  const call = Command.withSettings(Command.encodeCall(logged), settings)
  const bytes = Command.inDatabase(call, database)
  return bytes.length > Command.LIMIT_BYTES ? COMMAND_TOO_LONG : bytes
}
