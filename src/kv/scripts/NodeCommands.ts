/**
 * The commands that a node answers by itself for a client, and that scripts may call. These forms
 * give the same reply on every replica.
 */
import { over } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import { matches, wrongArity } from "../../contract/Words.ts"
import type { DataCommand, Run } from "../commands/DataCommand.ts"
import { entriesOf } from "../commands/DataCommand.ts"
import { SELECT } from "../commands/Selection.ts"
import * as SubscriberCounts from "../commands/SubscriberCounts.ts"
import type { Reach } from "../store/Events.ts"

const time: Run = (_, { reply, store: { timeMillis } }) => {
  reply.array(2)
  reply.text(String(Math.floor(timeMillis / 1000)))
  reply.text(String(timeMillis % 1000 * 1000))
}

const echo: Run = ([, message], { reply }) => reply.bulk(message!)

const ping: Run = (words, context) => {
  if (words.length > 2) return context.reply.error(wrongArity("ping"))
  return words.length === 2 ? echo(words, context) : context.reply.simple("PONG")
}

const { read, timed } = entriesOf("server")

const counting = (name: string, since: string, reach: Reach): DataCommand => {
  const run: Run = (words, { subscriberCounts, reply }) => {
    reply.array(2 * (words.length - 2))
    return over([words.slice(2)], (channel) => {
      reply.bulk(channel)
      reply.integer(SubscriberCounts.find(subscriberCounts, channel)[reach])
      return channel.length
    })
  }
  return read(name, "[channel [channel ...]]", "array", since, run, "Counts subscribers.")
}

export const all: ReadonlyArray<DataCommand> = [
  timed("time", "", "array", "2.6.0", time, "Returns the time of the log."),
  SELECT,
  ...[
    read("echo", "message", "string", "1.0.0", echo, "Returns the message."),
    read("ping", "[message]", "status | string", "1.0.0", ping, "Returns PONG, or the message."),
    counting("pubsub|numsub", "2.8.0", "channel"),
    counting("pubsub|shardnumsub", "7.0.0", "shard")
  ].map((command) => ({ ...command, featureLevel: Levels.SUBSCRIBER_COUNTS }))
]

/** `name` is the first of `words`, in lower case. */
export const find = (name: string, [, second]: Words): DataCommand | undefined =>
  all.find((command) => {
    const [first, inner] = command.name.split("|")
    return first === name && (inner === undefined || second !== undefined && matches(second, inner))
  })
