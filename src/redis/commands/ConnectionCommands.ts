/**
 * Commands that concern the connection and not the data, such as PING, SELECT, RESET and QUIT.
 */
import * as Integer from "../../base/bytes/Integer.js"
import * as Login from "../acl/Login.js"
import * as Subscriptions from "../state/Subscriptions.js"
import { entriesOf, NOT_AN_INTEGER, ok, wrongArity } from "./Command.js"
import type { RedisCommand, Run } from "./Command.js"

const OUT_OF_RANGE = "ERR value is out of range, value must between -2147483648 and 2147483647"

const ONLY_DATABASE_0 = "ERR DB index is out of range: there is only database 0. Set the " +
  "client's database to 0, as in redis://host:6379/0, and separate applications by key prefixes"

/**
 * Replies PONG, or the argument. A RESP2 client with subscriptions receives the reply in the form
 * of a push message.
 */
const ping: Run = (words, out, client) => {
  if (words.length > 2) return out.error(wrongArity("ping"))
  if (out.protocol === 2 && Subscriptions.isSubscribed(client)) {
    out.array(2)
    out.text("pong")
    out.bulk(words[1] ?? NOTHING)
  } else if (words.length === 2) out.bulk(words[1]!)
  else out.simple("PONG")
}

const NOTHING = new Uint8Array(0)

const echo: Run = (words, out) => out.bulk(words[1]!)

const select: Run = (words, out) => {
  const database = Integer.parse(words[1]!)
  if (database === undefined) out.error(NOT_AN_INTEGER)
  else if (Number(database) !== (Number(database) | 0)) out.error(OUT_OF_RANGE)
  else if (database !== 0) out.error(ONLY_DATABASE_0)
  else out.simple("OK")
}

const reset: Run = (_, out, client, { subscriptions, tracking, users }) => {
  subscriptions.removeAll(client)
  client.protocol = 2
  out.protocol = 2
  client.name = ""
  client.replies = "on"
  client.isReadOnly = false
  tracking.stop(client)
  Login.setUser(client, users.initial, users, client)
  out.simple("RESET")
}

const setReadOnly = (isReadOnly: boolean): Run => (words, out, client, server) => {
  client.isReadOnly = isReadOnly
  ok(words, out, client, server)
}

const { local } = entriesOf({ group: "connection", flags: ["loading", "stale", "fast"] })

const NO_AUTH = {
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"]
} as const

const CLUSTER = { group: "cluster", categories: ["connection"] } as const

export const commands: ReadonlyArray<RedisCommand> = [
  local("ping", "[message]", -1, "1.0.0", ping, "Returns PONG, or the given message.", {
    flags: ["fast"],
    tips: ["request_policy:all_shards", "response_policy:all_succeeded"]
  }),
  local("echo", "message", 2, "1.0.0", echo, "Returns the given message."),
  local("select", "index", 2, "1.0.0", select, "Selects the database.", {
    differs: "There is only database 0."
  }),
  local("reset", "", 1, "6.2.0", reset, "Resets the connection to its initial state.", {
    ...NO_AUTH,
    isBarrier: true
  }),
  local("quit", "", -1, "1.0.0", ok, "Closes the connection.", {
    ...NO_AUTH,
    closesConnection: true
  }),
  local(
    "readonly",
    "",
    1,
    "3.0.0",
    setReadOnly(true),
    "Declares that this connection accepts reads from a replica.",
    {
      ...CLUSTER,
      isBarrier: true,
      differs:
        "Every node answers reads anyway; after READONLY a follower answers writes with `-MOVED`."
    }
  ),
  local("readwrite", "", 1, "3.0.0", setReadOnly(false), "Reverts READONLY.", {
    ...CLUSTER,
    isBarrier: true,
    differs: "Followers forward writes to the leader again."
  })
]
