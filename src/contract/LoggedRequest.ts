/**
 * Turns a request into what enters the log. Lengths are checked here and never when an entry is
 * applied, so that a later version may change their limits.
 */
import * as Integer from "../base/bytes/Integer.ts"
import * as Latin1 from "../base/bytes/Latin1.ts"
import * as Command from "./Command.ts"
import * as Key from "./Key.ts"
import type { KeyPositions } from "./KeyPositions.ts"
import { indexesOf } from "./KeyPositions.ts"
import { tooLarge } from "./replies/ErrorTexts.ts"

type Logged = KeyPositions & { readonly name: string }

export const KEY_TOO_LONG = `ERR the key is longer than ${Key.LIMIT_BYTES} bytes. Use a shorter one`

export const COMMAND_TOO_LONG = tooLarge(
  "command is longer",
  `${Command.LIMIT_BYTES} bytes. Write fewer keys at once`
)

/** The most negative duration, in seconds, that Redis accepts for EXPIRE. */
const LEAST_SECONDS = -(2n ** 63n / 1_000n)

const FAR_BELOW = Latin1.encode(String(-(2n ** 63n)))

/**
 * Returns the arguments for the Raft log. Replaces a duration of EXPIRE below `LEAST_SECONDS` by
 * `FAR_BELOW`, which `expire` always refuses.
 *
 * Such a duration overflows 64 bits in milliseconds, so it must be refused. But `expire` checks
 * only the sum of the duration and the current time. If that sum fits, `expire` deletes the key.
 * `expire` cannot be fixed, because entries in existing logs must keep their effect.
 */
export const reword = ({ name }: Logged, words: Command.Words): Command.Words => {
  if (name !== "expire") return words
  const seconds = Integer.parse(words[2]!)
  if (seconds === undefined || seconds >= LEAST_SECONDS) return words
  return [...words.slice(0, 2), FAR_BELOW, ...words.slice(3)]
}

/** Returns the words that `command` is applied with, or the error to reply. */
export const wordsOf = (command: Logged, words: Command.Words): Command.Words | string => {
  for (const at of indexesOf(command, words)) {
    if (words[at]!.length > Key.LIMIT_BYTES) return KEY_TOO_LONG
  }
  return reword(command, words)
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
