/**
 * Splits the two commands with which the stores of Effect clear themselves: `KEYS`, and one `DEL`
 * of all keys. They grow with the store, and an application cannot split them. Only a command that
 * was refused for its size is split, so all others stay atomic.
 */
import { Effect } from "effect"
import type { Reply } from "../../api/Data.ts"
import { UnknownOutcome } from "../../cache/CacheError.ts"
import type { RaftCache, WriteError } from "../../cache/CacheService.ts"
import * as Commands from "../../cache/commands/Commands.ts"
import * as Key from "../../contract/Key.ts"

/** Number of keys in a page of `SCAN`. A page fits into one reply even with the longest keys. */
const PAGE_KEYS = 250

type Words = ReadonlyArray<string>

type Request<A> = Effect.Effect<A, WriteError, RaftCache>

const partlyDeleted = (error: WriteError): WriteError =>
  error._tag === "UnknownOutcome" ? error : new UnknownOutcome({
    message: `only some of the keys are deleted, so send the command again: ${error.message}`
  })

const deleteHalves = (keys: Words): Request<Reply> => {
  const middle = Math.floor(keys.length / 2)
  return Effect.zipWith(
    send(["DEL", ...keys.slice(0, middle)]),
    // The other errors would say that nothing was done.
    Effect.mapError(send(["DEL", ...keys.slice(middle)]), partlyDeleted),
    (first, second) => Number(first) + Number(second)
  )
}

const scan = (pattern: string): Request<Reply> =>
  Effect.gen(function*() {
    const found = new Set<string>()
    let cursor = "0"
    do {
      const page = yield* Commands.command(["SCAN", cursor, "MATCH", pattern, "COUNT", PAGE_KEYS])
      const [next, keys] = page as [string, Array<string>]
      for (const key of keys) found.add(key)
      cursor = next
    } while (cursor !== "0")
    return [...found]
  })

/** Like `command`, but `KEYS` and `DEL` have no limit of size. */
export const send = (words: Words, waiting?: Commands.Waiting<Reply>): Request<Reply> =>
  Effect.catchTag(Commands.run(words, undefined, waiting), "Invalid", (error) => {
    const isTooLong = (word: string): boolean => Buffer.byteLength(String(word)) > Key.LIMIT_BYTES
    if (error.reason !== "TooLarge" || words.some(isTooLong)) return Effect.fail(error)
    switch (String(words[0]).toUpperCase()) {
      case "DEL":
        return deleteHalves(words.slice(1))
      case "KEYS":
        return scan(words[1]!)
      default:
        return Effect.fail(error)
    }
  })
