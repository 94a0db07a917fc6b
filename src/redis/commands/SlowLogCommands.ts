/**
 * `SLOWLOG`: the slowest requests of the node that receives the command.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Steps from "../../base/Steps.ts"
import type { Writer } from "../../wire/RespReply.ts"
import type { Entry } from "../state/SlowLog.ts"
import type { RedisCommand, Run } from "./Command.ts"
import { container, entriesOf, subcommandSyntaxError } from "./Command.ts"

/** Number of entries that SLOWLOG GET returns by default, as in Redis. */
const SHOWN_ENTRIES = 10

/** Estimated work to write one entry, as a number of bytes copied (kv/commands/CommandCost.ts). */
const ENTRY_BYTES = 2 * 1024

const INVALID_COUNT = "ERR count should be greater than or equal to -1"

const get: Run = (words, out, _client, { slowLog }) => {
  const word = words[2]
  if (words.length > 3) return out.error(subcommandSyntaxError(words))
  const count = word === undefined ? SHOWN_ENTRIES : Integer.parse(word)
  if (count === undefined || count < -1) return out.error(INVALID_COUNT)
  const shown = count === -1 ? slowLog.length : Math.min(Number(count), slowLog.length)
  out.array(shown)
  return Steps.over([slowLog.latest(shown)], (entry) => {
    writeEntry(entry, out)
    return ENTRY_BYTES
  })
}

const writeEntry = (
  { address, atSeconds, clientName, id, micros, words }: Entry,
  out: Writer
): void => {
  out.array(6)
  out.integer(id)
  out.integer(atSeconds)
  out.integer(micros)
  out.array(words.length)
  for (const word of words) out.bulk(word)
  out.text(address)
  out.text(clientName)
}

const reset: Run = (_words, out, _client, { slowLog }) => {
  slowLog.clear()
  out.simple("OK")
}

const { local } = entriesOf({ group: "server", flags: ["admin", "loading", "stale"] })
const EVERY_NODE = "request_policy:all_nodes"
const UNSURE = "nondeterministic_output"

const subcommands: ReadonlyArray<RedisCommand> = [
  local(
    "slowlog|get",
    "[count]",
    -2,
    "2.2.12",
    get,
    "Returns the latest entries of the slow log, or all with -1.",
    {
      tips: [EVERY_NODE, UNSURE]
    }
  ),
  local(
    "slowlog|len",
    "",
    2,
    "2.2.12",
    (_words, out, _client, { slowLog }) => out.integer(slowLog.length),
    "Returns the number of entries in the slow log.",
    { tips: [EVERY_NODE, "response_policy:agg_sum", UNSURE] }
  ),
  local("slowlog|reset", "", 2, "2.2.12", reset, "Clears the slow log.", {
    tips: [EVERY_NODE, "response_policy:all_succeeded"]
  })
]

export const commands: ReadonlyArray<RedisCommand> = [
  container({
    name: "slowlog",
    group: "server",
    since: "2.2.12",
    helpSince: "6.2.0",
    summary: "Shows the slowest requests of this node."
  }, subcommands)
]
