/**
 * Implements the option `--cluster-mode no`: cluster commands are refused, as by a Redis without
 * cluster support. Some clients treat any server that answers these commands as a cluster, and then
 * require all keys of a command to be in one slot.
 */
import type { Runnable, Words } from "../commands/Command.ts"
import { entriesOf, matches } from "../commands/Command.ts"
import * as Unsupported from "../commands/Unsupported.ts"

const { local } = entriesOf({ group: "cluster", flags: ["stale"] })

/**
 * Runs in place of every cluster command, and replies with an error. It is a command and not only
 * an error message, so that MULTI queues it, as in Redis.
 */
const refused = local(
  "cluster",
  "",
  -1,
  "3.0.0",
  (_words, out) => out.error("ERR This instance has cluster support disabled"),
  "Refused."
)

/**
 * Replaces a cluster command with `refused`, and returns anything else unchanged. If `command` is a
 * string, it is the error reply to an invalid request.
 */
export const withoutCluster = (command: Runnable | string, words: Words): Runnable | string => {
  if (typeof command !== "string") return command.group === "cluster" ? refused : command
  const [name, subcommand] = words
  const isUnsupported = subcommand !== undefined && matches(name!, "cluster") &&
    Unsupported.refusalOf(subcommand, "cluster") !== undefined
  return isUnsupported ? refused : command
}
