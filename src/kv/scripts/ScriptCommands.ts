/**
 * EVAL and its relatives, and the subcommands of SCRIPT that use the table of scripts:
 * https://redis.io/docs/latest/commands/eval. All of them go through the log, because even a script
 * that only reads changes the order of that table.
 */
import * as Integer from "../../base/bytes/Integer.js"
import * as Steps from "../../base/Steps.js"
import { little } from "../commands/CommandCost.js"
import {
  entriesOf,
  matches,
  NOT_AN_INTEGER,
  READS_AND_CHANGES,
  READS_VALUE
} from "../commands/DataCommand.js"
import type { DataCommand, Run } from "../commands/DataCommand.js"
import * as Levels from "../Levels.js"
import type { Find } from "./Caller.js"
import { evaluate, load, NO_SCRIPT, textOf } from "./Evaluation.js"

const SHA_BYTES = 40
const KEYS_AT = 3

const run = (isSha: boolean, isReadOnly: boolean, find: Find): Run => (words, context) => {
  const { reply } = context
  const script = words[1]!
  if (isSha && script.length !== SHA_BYTES) return reply.error(NO_SCRIPT)
  const count = Integer.parse(words[2]!)
  if (count === undefined) return reply.error(NOT_AN_INTEGER)
  if (count > words.length - KEYS_AT) {
    return reply.error("ERR Number of keys can't be greater than number of args")
  }
  if (count < 0) return reply.error("ERR Number of keys can't be negative")
  const end = KEYS_AT + Number(count)
  const [keys, args] = [words.slice(KEYS_AT, end), words.slice(end)]
  return evaluate({ script, isSha, isReadOnly, keys, args }, context, find)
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

const flush: Run = ([, , mode, more], { reply, store }) => {
  const isKnown = mode === undefined || matches(mode, "sync") || matches(mode, "async")
  if (!isKnown || more !== undefined) {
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

const evaluating = (name: string, since: string, summary: string, find: Find): DataCommand => {
  const [isSha, isReadOnly] = [name.includes("sha"), name.endsWith("_ro")]
  return (isReadOnly ? timed : write)(
    name,
    `${isSha ? "sha1" : "script"} numkeys [key ...] [arg ...]`,
    "any",
    since,
    run(isSha, isReadOnly, find),
    summary,
    {
      ...COMMON,
      flags: isReadOnly ? ["readonly", ...FLAGS] : FLAGS,
      access: isReadOnly ? READS_VALUE : READS_AND_CHANGES,
      differs: "At the limit of time, it is stopped and undone ([scripts](scripts.md))."
    }
  )
}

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
  timed("script|kill", "", "OK", "2.6.0", kill, "Ends the running script, and undoes it.", {
    ...COMMON,
    featureLevel: Levels.TRIALS,
    flags: ["noscript", "allow_busy"],
    tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
    differs: "Also ends a script that has written, and the long scripts that wait behind it."
  }),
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
