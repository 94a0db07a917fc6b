/**
 * WAIT, and the subcommands of LATENCY that tools and frameworks send routinely. This server has no
 * latency samples, so there is nothing to show or to delete. The replies have the format of Redis.
 */
import * as Integer from "../../base/bytes/Integer.js"
import { container, entriesOf, NOT_AN_INTEGER } from "./Command.js"
import type { RedisCommand, Run, Task } from "./Command.js"

const EVERY_NODE = ["request_policy:all_nodes"] as const
const EVERY_SHARD = ["request_policy:all_shards"] as const

/**
 * WAIT: replies how many other members are certain to have the earlier writes of the connection.
 * WAIT is a `Task` (Command.ts), so it starts only after these writes are acknowledged. By
 * then, a majority has them.
 */
const wait: Task["begin"] = (words, _client, server, done) => {
  const replicas = Integer.parse(words[1]!)
  const timeoutMillis = Integer.parse(words[2]!)
  if (replicas === undefined) return done((out) => out.error(NOT_AN_INTEGER))
  if (timeoutMillis === undefined) {
    return done((out) => out.error("ERR timeout is not an integer or out of range"))
  }
  if (timeoutMillis < 0) return done((out) => out.error("ERR timeout is negative"))
  const { membership: { members } } = server.status()
  const voters = members.filter(({ role }) => role !== "Learner").length
  done((out) => out.integer(Math.floor(voters / 2)))
}

const none: Run = (_words, out) => out.array(0)

const zero: Run = (_words, out) => out.integer(0)

const ofLatencies = entriesOf({
  group: "server",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["nondeterministic_output", ...EVERY_NODE, "response_policy:special"]
})
const SAMPLED = { differs: "No latencies are sampled." } as const

const LATENCY: ReadonlyArray<RedisCommand> = [
  ofLatencies.local("latency|history", "event", 3, "2.8.13", none, "Returns nothing.", SAMPLED),
  ofLatencies.local("latency|latest", "", 2, "2.8.13", none, "Returns nothing.", SAMPLED),
  ofLatencies.local("latency|reset", "[event ...]", -2, "2.8.13", zero, "Returns 0.", {
    ...SAMPLED,
    tips: [...EVERY_NODE, "response_policy:all_succeeded"]
  })
]

const { task } = entriesOf({ group: "generic", flags: ["noscript"] })
const WAIT = "Returns how many other members certainly hold every acknowledged write."

export const commands: ReadonlyArray<RedisCommand> = [
  task("wait", "numreplicas timeout", 3, "3.0.0", wait, WAIT, {
    categories: ["connection"],
    tips: [...EVERY_SHARD, "response_policy:agg_min"],
    differs: "Never waits: an acknowledged write is on a majority.",
    mayQueue: true
  }),
  container({
    name: "latency",
    group: "server",
    since: "2.8.13",
    helpSince: "2.8.13",
    summary: "Shows latency samples."
  }, LATENCY)
]
