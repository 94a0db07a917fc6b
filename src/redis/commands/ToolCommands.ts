/**
 * WAIT, WAITAOF, and the subcommands of LATENCY that tools and frameworks send routinely. This
 * server has no latency samples, so there is nothing to show or to delete. The replies have the
 * format of Redis.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import type { SyncedCopies } from "../../node/SyncedCopies.ts"
import type { Writer } from "../../wire/RespReply.ts"
import type { RedisCommand, Run, Task, Words } from "./Command.ts"
import { container, entriesOf, NOT_AN_INTEGER } from "./Command.ts"

const EVERY_NODE = ["request_policy:all_nodes"] as const
const EVERY_SHARD = ["request_policy:all_shards"] as const

/** Returns milliseconds, or the error to reply. */
const readTimeout = (word: Uint8Array): number | string => {
  const millis = Integer.parse(word)
  if (millis === undefined) return "ERR timeout is not an integer or out of range"
  return millis < 0 ? "ERR timeout is negative" : Number(millis)
}

/**
 * WAIT: replies how many other members are certain to have the earlier writes of the connection.
 * WAIT is a `Task` (Command.ts), so it starts only after these writes are acknowledged. By
 * then, a majority has them.
 */
const wait: Task["begin"] = (words, _client, server, done) => {
  const replicas = Integer.parse(words[1]!)
  const timeout = readTimeout(words[2]!)
  if (replicas === undefined) return done((out) => out.error(NOT_AN_INTEGER))
  if (typeof timeout === "string") return done((out) => out.error(timeout))
  const { membership: { members } } = server.status()
  const voters = members.filter(({ role }) => role !== "Learner").length
  done((out) => out.integer(Math.floor(voters / 2)))
}

/** The pauses between the checks of WAITAOF double up to this length. Most syncs end at once. */
const SYNC_POLL_MILLIS = 25

/** The first sentence is that of Redis. */
const NO_DISK = "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled. " +
  "This node keeps its log in memory: start it with a data folder"

/** Returns for how many milliseconds WAITAOF may wait for this node's sync, or the error. */
const readWaitAof = (words: Words, hasDisk: boolean): number | string => {
  const local = Integer.parse(words[1]!)
  if (local === undefined) return NOT_AN_INTEGER
  if (local < 0 || local > 1) return "ERR value is out of range, value must between 0 and 1"
  if ((Integer.parse(words[2]!) ?? -1) < 0) return "ERR value is out of range, must be positive"
  const timeout = readTimeout(words[3]!)
  if (typeof timeout === "string") return timeout
  if (local === 0) return 0
  if (!hasDisk) return NO_DISK
  return timeout === 0 ? Infinity : timeout
}

const writeCopies = (copies: SyncedCopies | undefined, out: Writer): void => {
  out.array(2)
  out.integer(copies?.isSyncedHere() === true ? 1 : 0)
  out.integer(copies?.others ?? 0)
}

/**
 * WAITAOF: like WAIT, but counts only synced copies, first that of this node. It never waits for
 * other members, because they do not report their syncs.
 */
const waitAof: Task["begin"] = (words, _client, { loop, syncedCopies }, done, signal) => {
  const waitMillis = readWaitAof(words, syncedCopies !== undefined)
  if (typeof waitMillis === "string") return done((out) => out.error(waitMillis))
  // A transaction does not wait. It counts at its reply, so that its own writes are included.
  if (signal === undefined || syncedCopies === undefined) {
    return done((out) => writeCopies(syncedCopies?.(), out))
  }
  const copies = syncedCopies()
  const deadlineMillis = loop.monotonicMillis() + waitMillis
  const poll = (pauseMillis: number): void => {
    const leftMillis = deadlineMillis - loop.monotonicMillis()
    if (copies.isSyncedHere() || leftMillis <= 0 || signal.aborted) {
      return done((out) => writeCopies(copies, out))
    }
    loop.after(Math.min(leftMillis, pauseMillis, SYNC_POLL_MILLIS), () => poll(2 * pauseMillis))
  }
  poll(1)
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
const WAITAOF = "Returns whether this node, and how many others, have synced the earlier writes."

export const commands: ReadonlyArray<RedisCommand> = [
  task("wait", "numreplicas timeout", 3, "3.0.0", wait, WAIT, {
    categories: ["connection"],
    tips: [...EVERY_SHARD, "response_policy:agg_min"],
    differs: "Never waits: an acknowledged write is on a majority.",
    mayQueue: true
  }),
  task("waitaof", "numlocal numreplicas timeout", 4, "7.2.0", waitAof, WAITAOF, {
    categories: ["blocking", "connection"],
    tips: [...EVERY_SHARD, "response_policy:agg_min"],
    differs: "Waits only for the disk of this node ([synced copies](#synced-copies)).",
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
