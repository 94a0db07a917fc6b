/**
 * PUBLISH and SPUBLISH: https://redis.io/docs/latest/commands/publish. They change nothing, but go
 * through the log, so that the subscribers of all nodes receive the same messages in the same
 * order, also relative to changes of keys. The number of receivers differs between nodes, so the
 * reply from the log is 0, and the connection replaces the 0 with the number of receivers in the
 * cluster (redis/server/Request.ts). A script gets the number that its entry states.
 */
import type { Reach } from "../store/Events.ts"
import type { DataCommand, Run } from "./DataCommand.ts"
import { entriesOf } from "./DataCommand.ts"
import * as SubscriberCounts from "./SubscriberCounts.ts"

const publish = (reach: Reach): Run => ([, channel, payload], context) => {
  const { index, isScripted, reply, store } = context
  store.reports.published({ reach, channel: channel!, payload: payload!, index, isScripted })
  const subscribers = SubscriberCounts.find(context.subscriberCounts, channel!)
  reply.integer(subscribers[reach] + (reach === "channel" ? subscribers.pattern : 0))
}

const { write } = entriesOf("pubsub")
const DIFFERS =
  "Messages go through the log: subscribers at all nodes receive the same ones in the same order."
const FLAGS = ["pubsub", "loading", "stale", "fast"] as const

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "publish",
    "channel message",
    "integer",
    "2.0.0",
    publish("channel"),
    "Publishes a message to a channel.",
    { flags: FLAGS, differs: DIFFERS, sparesEdits: true }
  ),
  write(
    "spublish",
    "shardchannel message",
    "integer",
    "7.0.0",
    publish("shard"),
    "Publishes a message to a shard channel.",
    { flags: FLAGS, keys: [1, 1, 1], access: "not_key", differs: DIFFERS, sparesEdits: true }
  )
]
