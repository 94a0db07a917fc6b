/**
 * The Pub/Sub commands: https://redis.io/docs/latest/develop/pubsub. Published messages go through
 * the log (kv/commands/PublishCommands.ts). Each node knows the subscriptions of its own clients
 * (Subscriptions.ts), and the number of subscribers at the other nodes.
 *
 * A subscription waits, like a read, until this node has applied all messages that were published
 * earlier. So the client does not receive old messages, for example while the node catches up after
 * a restart. If the node cannot find out how far it is behind, because there is no leader, the
 * subscription begins nevertheless. A later write ends the wait (WaitingSubscriptions.ts).
 */
import * as Pattern from "../../base/bytes/Pattern.ts"
import * as Steps from "../../base/Steps.ts"
import type { Parser } from "../../wire/Resp.ts"
import type { Writer } from "../../wire/RespReply.ts"
import * as Subscriptions from "../state/Subscriptions.ts"
import type { Client, RedisCommand, Run, Runnable } from "./Command.ts"
import { container, entriesOf, subcommandSyntaxError, textOf } from "./Command.ts"

const confirm = (out: Writer, verb: string, name: string | undefined, count: number): void => {
  out.push(3)
  out.text(verb)
  if (name === undefined) out.nil()
  else out.text(name)
  out.integer(count)
}

const subscribe = (verb: string, kind: Subscriptions.Kind): Run => (words, out, client, server) =>
  Steps.over([words.slice(1)], (word) => {
    const name = textOf(word)
    // ACL LOAD may withdraw the permission between two steps.
    if (Subscriptions.isPermitted(client.permissions, kind, name)) {
      server.subscriptions.add(client, kind, name)
    }
    confirm(out, verb, name, Subscriptions.countOf(client, kind))
    return word.length
  })

/** Unsubscribes from the given channels or patterns, or from all of this kind. */
const unsubscribe =
  (verb: string, kind: Subscriptions.Kind): Run => (words, out, client, server) => {
    const names = words.length > 1 ? words.slice(1).map(textOf) : [...client.subscribed[kind]]
    if (names.length === 0) confirm(out, verb, undefined, Subscriptions.countOf(client, kind))
    return Steps.over([names], (name) => {
      server.subscriptions.remove(client, kind, name)
      confirm(out, verb, name, Subscriptions.countOf(client, kind))
      return name.length
    })
  }

const { local, read } = entriesOf({
  group: "pubsub",
  flags: ["pubsub", "noscript", "loading", "stale"]
})

/** Properties of the commands for each kind of subscription. */
const KINDS = {
  channel: { since: "2.0.0", syntax: "channel [channel ...]" },
  pattern: { since: "2.0.0", syntax: "pattern [pattern ...]" },
  shard: {
    since: "7.0.0",
    syntax: "shardchannel [shardchannel ...]",
    keys: [1, -1, 1],
    access: "not_key"
  }
} as const

/**
 * Properties of all commands that subscribe or unsubscribe: they write push messages instead of a
 * reply, and change which commands the client may send next.
 */
const PUSHED = { isBarrier: true, pushes: true } as const

const begin = (name: string, kind: Subscriptions.Kind, summary: string): RedisCommand => {
  const { since, syntax, ...keys } = KINDS[kind]
  return read(name, syntax, -2, since, subscribe(name, kind), summary, {
    ...keys,
    ...PUSHED,
    isNeverRefused: true,
    subscribe: (words, client, { subscriptions }) => {
      for (const channel of words.slice(1).map(textOf)) {
        subscriptions.add(client, kind, channel)
        const count = Subscriptions.countOf(client, kind)
        client.push((out) => confirm(out, name, channel, count))
      }
    }
  })
}

/**
 * Whether a request and the next one both subscribe. They then wait together, although the first is
 * a barrier, so that a later PUBLISH overtakes neither.
 */
export const areInRow = ({ command }: { command: Runnable | undefined }, parser: Parser): boolean =>
  command?.kind === "Read" && command.subscribe !== undefined &&
  /^(\*\d+\r\n\$\d+\r\n)?[ps]?subscribe\s/i.test(parser.peek())

const end = (name: string, kind: Subscriptions.Kind, summary: string): RedisCommand => {
  const { since, syntax, ...keys } = KINDS[kind]
  const run = unsubscribe(name, kind)
  return local(name, `[${syntax}]`, -1, since, run, summary, { ...keys, ...PUSHED })
}

const channels = (kind: Subscriptions.Kind): Run => (words, out, _client, { subscriptions }) => {
  if (words.length > 3) return out.error(subcommandSyntaxError(words))
  const pattern = words[2] === undefined ? undefined : textOf(words[2])
  return findNames(subscriptions.names(kind), pattern, out)
}

function* findNames(
  names: ReadonlyArray<string>,
  pattern: string | undefined,
  out: Writer
): Steps.Steps {
  const found: Array<string> = []
  yield* Steps.over([names], (name) => {
    if (pattern === undefined || Pattern.isChannelMatch(pattern, name)) found.push(name)
    return name.length
  })
  out.array(found.length)
  yield* Steps.over([found], (name) => {
    out.text(name)
    return name.length
  })
}

const numbers = (kind: Subscriptions.Kind): Run => (words, out, _client, { subscriptions }) => {
  const names = words.slice(2)
  out.array(2 * names.length)
  return Steps.over([names], (word) => {
    out.bulk(word)
    out.integer(subscriptions.count(kind, textOf(word)))
    return word.length
  })
}

const patterns: Run = (_words, out, _client, { subscriptions }) =>
  out.integer(subscriptions.names("pattern").length)

const COUNTED = {
  flags: ["pubsub", "loading", "stale"],
  differs: "Counts the clients of all nodes."
} as const

const subcommands: ReadonlyArray<RedisCommand> = [
  local(
    "pubsub|channels",
    "[pattern]",
    -2,
    "2.8.0",
    channels("channel"),
    "Returns the channels that have subscribers.",
    COUNTED
  ),
  local(
    "pubsub|numpat",
    "",
    2,
    "2.8.0",
    patterns,
    "Returns the number of patterns that have subscribers.",
    COUNTED
  ),
  local(
    "pubsub|numsub",
    "[channel [channel ...]]",
    -2,
    "2.8.0",
    numbers("channel"),
    "Returns the number of subscribers of each channel. Subscriptions to patterns do not count.",
    COUNTED
  ),
  local(
    "pubsub|shardchannels",
    "[pattern]",
    -2,
    "7.0.0",
    channels("shard"),
    "Returns the shard channels that have subscribers.",
    COUNTED
  ),
  local(
    "pubsub|shardnumsub",
    "[shardchannel [shardchannel ...]]",
    -2,
    "7.0.0",
    numbers("shard"),
    "Returns the number of subscribers of each shard channel.",
    COUNTED
  )
]

export const commands: ReadonlyArray<RedisCommand> = [
  begin("subscribe", "channel", "Subscribes to channels."),
  begin("psubscribe", "pattern", "Subscribes to all channels that match the given patterns."),
  begin("ssubscribe", "shard", "Subscribes to shard channels."),
  end("unsubscribe", "channel", "Unsubscribes from the given channels, or from all of them."),
  end("punsubscribe", "pattern", "Unsubscribes from the given patterns, or from all of them."),
  end("sunsubscribe", "shard", "Unsubscribes from the given shard channels, or from all of them."),
  container({
    name: "pubsub",
    group: "pubsub",
    since: "2.8.0",
    helpSince: "6.2.0",
    summary: "Shows channels, patterns and their subscribers."
  }, subcommands)
]

/**
 * The only commands that a RESP2 client with subscriptions may send. It could not distinguish the
 * replies to other commands from push messages.
 */
const ALLOWED: ReadonlyArray<string> = [
  "subscribe",
  "psubscribe",
  "ssubscribe",
  "unsubscribe",
  "punsubscribe",
  "sunsubscribe",
  "ping",
  "quit",
  "reset"
]

/** Returns the command if the client may send it now, or the error to reply. */
export const allowed = (client: Client, command: Runnable | string): Runnable | string =>
  typeof command === "string" || client.protocol === 3 || !Subscriptions.isSubscribed(client) ||
    ALLOWED.includes(command.name)
    ? command
    : `ERR Can't execute '${command.name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / ` +
      "QUIT / RESET are allowed in this context"
