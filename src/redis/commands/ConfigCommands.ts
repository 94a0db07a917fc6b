/**
 * `CONFIG`: shows and changes the settings of the node that receives the command. It shows only
 * those settings of Redis that apply to this server. Some of them can be changed while the node
 * runs.
 */
import type { Steps } from "../../base/Steps.ts"
import type { Writer } from "../../wire/RespReply.ts"
import * as ServerSettings from "../state/ServerSettings.ts"
import * as Settings from "../state/Settings.ts"
import * as Totals from "../state/Totals.ts"
import type { Client, RedisCommand, Run, Server, Words } from "./Command.ts"
import { concealing, container, entriesOf, textOf } from "./Command.ts"

function* get(words: Words, out: Writer, client: Client, server: Server): Steps {
  const found = yield* Settings.matching(ServerSettings.make(server, client), words.slice(2))
  out.map(found.length)
  for (const [name, value] of found) {
    out.text(name)
    out.text(value)
  }
}

const set: Run = (words, out, client, server) => {
  const refusal = Settings.change(ServerSettings.make(server, client), words.slice(2))
  if (refusal === undefined) out.simple("OK")
  else out.error(refusal)
}

const resetStatistics: Run = (_words, out, _client, { stats, store, totals }) => {
  store.evictedKeys = store.shedValues = 0
  store.lookups.reset()
  Totals.reset(totals)
  stats.reset()
  out.simple("OK")
}

const rewrite: Run = (_words, out) => out.error("ERR The server is running without a config file")

const { local } = entriesOf({
  group: "server",
  flags: ["admin", "noscript", "loading", "stale"]
})

/** Such as `requirepass` and `masterauth`, which tools made for Redis try to set. */
const SECRET_SETTING = /pass|auth/i

const PAIRS = "parameter value [parameter value ...]"

const subcommands: ReadonlyArray<RedisCommand> = [
  local(
    "config|get",
    "parameter [parameter ...]",
    -3,
    "2.0.0",
    get,
    "Returns the values of settings.",
    {
      differs: "Returns only settings that apply to this server."
    }
  ),
  local("config|resetstat", "", 2, "2.0.0", resetStatistics, "Resets the statistics of INFO."),
  local("config|rewrite", "", 2, "2.8.0", rewrite, "Refused.", {
    differs: "There is no configuration file."
  }),
  local("config|set", PAIRS, -4, "2.0.0", set, "Changes settings of this node until it restarts.", {
    isBarrier: true,
    conceal: concealing((at, words) => SECRET_SETTING.test(textOf(words[at - 1]!))),
    tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
    differs:
      "Only some settings can change while a node runs. Others accept only their current value."
  })
]

export const commands: ReadonlyArray<RedisCommand> = [
  container({
    name: "config",
    group: "server",
    since: "2.0.0",
    helpSince: "5.0.0",
    summary: "Shows and changes the settings of this node."
  }, subcommands)
]
