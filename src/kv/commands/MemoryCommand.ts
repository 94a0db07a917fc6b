/**
 * MEMORY USAGE: https://redis.io/docs/latest/commands/memory-usage. Reports the size estimate that
 * eviction uses (values/Size.ts). It is the same on every node.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import type { Words } from "../../contract/Command.ts"
import { keyAt, matches } from "../../contract/Words.ts"
import * as CommandCost from "./CommandCost.ts"
import type { DataCommand, Run } from "./DataCommand.ts"
import { entriesOf, LOOKS, NOT_AN_INTEGER, SYNTAX_ERROR } from "./DataCommand.ts"

/**
 * Returns the error if the options are invalid. Valid options have no effect: a value is always
 * counted as a whole.
 */
const refusalOf = (words: Words): string | undefined => {
  for (let at = 3; at < words.length; at += 2) {
    const word = words[at + 1]
    if (!matches(words[at]!, "samples") || word === undefined) return SYNTAX_ERROR
    const samples = Integer.parse(word)
    if (samples === undefined) return NOT_AN_INTEGER
    if (samples < 0) return SYNTAX_ERROR
  }
  return undefined
}

const usage: Run = (words, { reply, store }) => {
  const refusal = refusalOf(words)
  if (refusal !== undefined) return reply.error(refusal)
  const key = keyAt(words, 2)
  const record = store.find(key)
  if (record === undefined) reply.nil()
  else reply.integer(store.sizeOf(record))
}

const { read } = entriesOf("server")

export const commands: ReadonlyArray<DataCommand> = [
  read(
    "memory|usage",
    "key [SAMPLES count]",
    "integer | nil",
    "4.0.0",
    usage,
    "Estimates the memory usage of a key, in bytes.",
    {
      flags: ["readonly"],
      access: LOOKS,
      work: CommandCost.little,
      differs: "Keys take a different amount of memory than in Redis."
    }
  )
]
