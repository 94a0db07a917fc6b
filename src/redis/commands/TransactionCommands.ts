/**
 * The definitions of MULTI, EXEC, DISCARD, WATCH and UNWATCH, for the lookup of commands and for
 * `COMMAND`. What these commands do depends on earlier requests of the same connection, so
 * Transaction.ts executes them.
 */
import type { RedisCommand } from "./Command.ts"
import { entriesOf, ok } from "./Command.ts"

const { local } = entriesOf({
  group: "transactions",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"]
})

export const commands: ReadonlyArray<RedisCommand> = [
  local("multi", "", 1, "1.2.0", ok, "Starts a transaction."),
  local("exec", "", 1, "1.2.0", ok, "Executes the queued commands of a transaction atomically.", {
    flags: ["noscript", "loading", "stale", "skip_slowlog"]
  }),
  local("discard", "", 1, "2.0.0", ok, "Discards the queued commands of a transaction."),
  local(
    "watch",
    "key [key ...]",
    -2,
    "2.2.0",
    ok,
    "Makes EXEC fail if one of the given keys changes before EXEC runs.",
    { keys: [1, -1, 1], access: "RO" }
  ),
  local("unwatch", "", 1, "2.2.0", ok, "Removes all keys from the watch list.")
]
