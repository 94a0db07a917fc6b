/**
 * EVAL and its relatives, and the subcommands of SCRIPT that use the table of scripts:
 * https://redis.io/docs/latest/commands/eval. None is a `Read`, because even a script that only
 * reads may change that table. One that changes nothing is answered by a dry run (kv/DryRun.ts).
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import { matches } from "../../contract/Words.ts"
import { little } from "../commands/CommandCost.ts"
import type { DataCommand, Run } from "../commands/DataCommand.ts"
import {
  entriesOf,
  NOT_AN_INTEGER,
  READS_AND_CHANGES,
  READS_VALUE
} from "../commands/DataCommand.ts"
import type { Find } from "./Caller.ts"
import type { Input } from "./Evaluation.ts"
import { evaluate, load, NO_SCRIPT, textOf } from "./Evaluation.ts"

const SHA_BYTES = 40
const KEYS_AT = 3

/** Divides the arguments into keys and others, or returns the error to reply. */
export const inputOf = (words: Words, isReadOnly: boolean, notANumber: string): Input | string => {
  const count = Integer.parse(words[2]!)
  if (count === undefined) return notANumber
  if (count > words.length - KEYS_AT) {
    return "ERR Number of keys can't be greater than number of args"
  }
  if (count < 0) return "ERR Number of keys can't be negative"
  const end = KEYS_AT + Number(count)
  return { words, isReadOnly, keys: words.slice(KEYS_AT, end), args: words.slice(end) }
}

const run = (isSha: boolean, isReadOnly: boolean, find: Find): Run => (words, context) => {
  if (isSha && words[1]!.length !== SHA_BYTES) return context.reply.error(NO_SCRIPT)
  const input = inputOf(words, isReadOnly, NOT_AN_INTEGER)
  if (typeof input === "string") return context.reply.error(input)
  return evaluate(input, isSha, context, find)
}

const exists: Run = (words, { reply, store }) => {
  reply.array(words.length - 2)
  return Steps.inParts(words, 2, (from, to) => {
    for (const word of words.slice(from, to)) {
      const isThere = word.length === SHA_BYTES &&
        store.shared.scripts.has(textOf(word).toLowerCase())
      reply.integer(isThere ? 1 : 0)
    }
  }, () => {})
}

export const isFlushMode = (word: Uint8Array | undefined): boolean =>
  word === undefined || matches(word, "sync") || matches(word, "async")

const flush: Run = ([, , mode, more], { reply, store }) => {
  if (!isFlushMode(mode) || more !== undefined) {
    return reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
  }
  store.shared.scripts.clear()
  reply.simple("OK")
}

export const NOT_BUSY = "NOTBUSY No scripts in execution right now."

/**
 * Runs only in a transaction, where no script can be running. As an entry of its own, SCRIPT KILL
 * is a verdict (Trial.ts), and has done its work before it is applied.
 */
const kill: Run = (_, { reply }) => reply.error(NOT_BUSY)

const { timed, write } = entriesOf("scripting")

/** A script counts its own work, and `run` decides what a full store refuses. */
const COMMON = { featureLevel: Levels.DATA_TYPES, work: little, flags: ["noscript"] } as const

const FLAGS = ["noscript", "stale", "skip_monitor", "no_mandatory_keys"]
const EVERY_NODE = ["request_policy:all_nodes", "response_policy:all_succeeded"]

/** A command that runs Lua. `what` names its first argument. */
export const calling = (
  name: string,
  what: string,
  since: string,
  call: Run,
  summary: string,
  others: Partial<DataCommand>
): DataCommand => {
  const isReadOnly = name.endsWith("_ro")
  const syntax = `${what} numkeys [key ...] [arg ...]`
  return (isReadOnly ? timed : write)(name, syntax, "any", since, call, summary, {
    ...COMMON,
    flags: isReadOnly ? ["readonly", ...FLAGS] : FLAGS,
    access: isReadOnly ? READS_VALUE : READS_AND_CHANGES,
    ...others
  })
}

const evaluating = (name: string, since: string, summary: string, find: Find): DataCommand => {
  const isSha = name.includes("sha")
  const call = run(isSha, name.endsWith("_ro"), find)
  return calling(name, isSha ? "sha1" : "script", since, call, summary, {
    differs: "At the limit of time, it is stopped and undone ([scripts](../scripts.md))."
  })
}

export const killing = (name: string, since: string): DataCommand =>
  timed(name, "", "OK", since, kill, "Ends the running script or function, and undoes it.", {
    ...COMMON,
    featureLevel: Levels.TRIALS,
    flags: ["noscript", "allow_busy"],
    tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
    differs: "Also ends a script that has written, and the long scripts that wait behind it."
  })

/** `find` looks up the commands that scripts call. */
export const commands = (find: Find): ReadonlyArray<DataCommand> => [
  evaluating("eval", "2.6.0", "Runs a script in Lua.", find),
  evaluating("evalsha", "2.6.0", "Runs the script with the given SHA-1.", find),
  evaluating("eval_ro", "7.0.0", "Runs a script that must not write.", find),
  evaluating("evalsha_ro", "7.0.0", "Runs the script with the given SHA-1, read-only.", find),
  timed(
    "script|exists",
    "sha1 [sha1 ...]",
    "array",
    "2.6.0",
    exists,
    "Returns for each SHA-1 whether its script is known.",
    { ...COMMON, tips: ["request_policy:all_shards", "response_policy:agg_logical_and"] }
  ),
  write("script|flush", "[ASYNC | SYNC]", "OK", "2.6.0", flush, "Deletes all scripts.", {
    ...COMMON,
    tips: EVERY_NODE
  }),
  killing("script|kill", "2.6.0"),
  write(
    "script|load",
    "script",
    "string",
    "2.6.0",
    (words, context) => load(words[2]!, context),
    "Stores a script on all nodes, and returns its SHA-1.",
    { ...COMMON, flags: ["noscript", "stale"], tips: EVERY_NODE }
  )
]
