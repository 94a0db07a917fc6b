/**
 * `CLIENT`: sets and shows the properties of the client's own connection, and lists and closes the
 * connections of this node.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Steps from "../../base/Steps.ts"
import type { Writer } from "../../wire/RespReply.ts"
import { shownName } from "../state/ConnectedClient.ts"
import * as Subscriptions from "../state/Subscriptions.ts"
import { INVALID_NAME } from "./Authentication.ts"
import type { Client, RedisCommand, Run, Server, Words } from "./Command.ts"
import {
  container,
  entriesOf,
  isPlain,
  matches,
  NOT_AN_INTEGER,
  ok,
  quotable,
  subcommandSyntaxError,
  SYNTAX_ERROR,
  textOf
} from "./Command.ts"
import * as TrackingCommands from "./TrackingCommands.ts"

/** Maximum number of characters of an invalid argument that an error quotes, as in Redis. */
const QUOTED_CHARACTERS = 128

const setName: Run = (words, out, client) => {
  if (!isPlain(words[2]!)) return out.error(INVALID_NAME)
  client.name = textOf(words[2]!)
  out.simple("OK")
}

const setInfo: Run = (words, out, client) => {
  const [, , attribute, value] = words as readonly [Uint8Array, Uint8Array, Uint8Array, Uint8Array]
  const isName = matches(attribute, "lib-name")
  if (!isName && !matches(attribute, "lib-ver")) {
    return out.error(`ERR Unrecognized option '${quotable(attribute, QUOTED_CHARACTERS)}'`)
  }
  if (!isPlain(value)) {
    const shown = quotable(attribute, QUOTED_CHARACTERS)
    return out.error(`ERR ${shown} cannot contain spaces, newlines or special characters.`)
  }
  if (isName) client.libraryName = textOf(value)
  else client.libraryVersion = textOf(value)
  out.simple("OK")
}

const getName: Run = (_words, out, client) => {
  if (client.name === "") out.nil()
  else out.text(client.name)
}

const flagsOf = (client: Client, isMonitor: boolean): string => {
  const { caching } = client
  const flags = [
    ...isMonitor ? ["O"] : [],
    ...Subscriptions.isSubscribed(client) ? ["P"] : [],
    ...client.blocked === undefined ? [] : ["b"],
    ...caching?.mode === undefined ? [] : ["t"],
    ...caching?.isBroken === true ? ["R"] : [],
    ...caching?.mode?.prefixes === undefined ? [] : ["B"]
  ]
  return flags.length > 0 ? flags.join("") : "N"
}

/**
 * The line of CLIENT LIST for a client. The fields have the order of Redis 7.0, followed by the
 * library fields of Redis 7.2, and by `holder` for a client of `connect` that has leases.
 */
const describe = (client: Client, { loop, monitors }: Server): string => {
  const secondsSince = (millis: number): number => Math.floor((loop.nowMillis() - millis) / 1000)
  const { channel, pattern, shard } = client.subscribed
  const usage = client.usage()
  const holder = client.link?.holder
  const { argumentBytes, freeBytes, queryBytes, queuedBytes, replyBytes } = usage
  const fields = {
    id: client.id,
    addr: client.address(),
    laddr: client.localAddress(),
    fd: client.descriptor(),
    name: shownName(client.name),
    age: secondsSince(client.connectedAtMillis),
    idle: secondsSince(client.lastReceivedAtMillis),
    flags: flagsOf(client, monitors.has(client)),
    db: client.database,
    sub: channel.size,
    psub: pattern.size,
    ssub: shard.size,
    multi: usage.queuedCommands ?? -1,
    qbuf: queryBytes,
    "qbuf-free": freeBytes,
    "argv-mem": argumentBytes,
    "multi-mem": queuedBytes,
    // No client has a reply buffer of its own: all connections share one. What the socket has not
    // sent yet counts as `oll` and `omem`.
    rbs: 0,
    rbp: 0,
    obl: 0,
    oll: replyBytes > 0 ? 1 : 0,
    omem: replyBytes,
    "tot-mem": queryBytes + freeBytes + argumentBytes + queuedBytes + replyBytes,
    events: replyBytes > 0 ? "rw" : "r",
    cmd: client.command,
    user: client.user ?? "(none)",
    redir: TrackingCommands.redirectOf(client),
    resp: client.protocol,
    "lib-name": shownName(client.libraryName),
    "lib-ver": shownName(client.libraryVersion),
    ...holder !== undefined && { holder: shownName(holder.replace(/[^!-~]/g, "?")) }
  }
  return `${Object.entries(fields).map(([name, value]) => `${name}=${value}`).join(" ")}\n`
}

type Filter = (client: Client) => boolean

const TYPES: ReadonlyArray<string> = ["normal", "master", "replica", "slave", "pubsub"]

const ofType = (word: Uint8Array): Filter | string => {
  const type = TYPES.find((each) => matches(word, each))
  if (type === undefined) {
    return `ERR Unknown client type '${quotable(word, QUOTED_CHARACTERS)}'`
  }
  return (client) => type === (Subscriptions.isSubscribed(client) ? "pubsub" : "normal")
}

const withId = (word: Uint8Array): Filter | string => {
  const id = Integer.parse(word)
  return id === undefined || id < 1
    ? "ERR client-id should be greater than 0"
    : (client) => client.id === id
}

const ofUser = (word: Uint8Array, { users }: Server): Filter | string => {
  const name = textOf(word)
  return users.names.includes(name)
    ? (client) => client.user === name
    : `ERR No such user '${quotable(word, QUOTED_CHARACTERS)}'`
}

const olderThan = (word: Uint8Array, { loop }: Server): Filter | string => {
  const seconds = Integer.parse(word)
  if (seconds === undefined) return "ERR maxage is not an integer or out of range"
  if (seconds < 1) return "ERR maxage should be greater than 0"
  return (client) => (loop.nowMillis() - client.connectedAtMillis) / 1000 >= seconds
}

const clientsOf = (server: Server): ReadonlyArray<Client> =>
  Array.from(server.connections, ({ client }) => client)

const readListFilter = (words: Words): Filter | string => {
  if (words.length === 2) return () => true
  if (words.length === 4 && matches(words[2]!, "type")) return ofType(words[3]!)
  if (words.length < 4 || !matches(words[2]!, "id")) return SYNTAX_ERROR
  const ids = new Set(words.slice(3).map((word) => Integer.parse(word)))
  return ids.has(undefined) ? "ERR Invalid client ID" : (client) => ids.has(client.id)
}

const list: Run = (words, out, _client, server) => {
  const filter = readListFilter(words)
  if (typeof filter === "string") return out.error(filter)
  return describeAll(clientsOf(server).filter(filter), server, out)
}

/**
 * Estimated work to describe one client, as a number of bytes copied (kv/commands/CommandCost.ts).
 */
const DESCRIBED_BYTES = 8 * 1024

function* describeAll(clients: ReadonlyArray<Client>, server: Server, out: Writer): Steps.Steps {
  const lines: Array<string> = []
  yield* Steps.over([clients], (client) => {
    lines.push(describe(client, server))
    return DESCRIBED_BYTES
  })
  out.verbatim(lines.join(""))
}

const readKillFilter = (
  name: Uint8Array,
  value: Uint8Array,
  server: Server
): Filter | string => {
  const text = textOf(value)
  if (matches(name, "id")) return withId(value)
  if (matches(name, "type")) return ofType(value)
  if (matches(name, "user")) return ofUser(value, server)
  if (matches(name, "maxage")) return olderThan(value, server)
  if (matches(name, "addr")) return (client) => client.address() === text
  if (matches(name, "laddr")) return (client) => client.localAddress() === text
  return SYNTAX_ERROR
}

/**
 * Parses the options of CLIENT KILL. Returns filters, all of which a client must match to be
 * killed, and whether to skip the caller. Returns the error to reply if an option is invalid.
 */
const readKill = (words: Words, server: Server) => {
  const filters: Array<Filter> = []
  let skipsMe = true
  for (let at = 2; at < words.length; at += 2) {
    const [name, value] = [words[at]!, words[at + 1]]
    if (value === undefined) return SYNTAX_ERROR
    if (matches(name, "skipme")) {
      skipsMe = matches(value, "yes")
      if (!skipsMe && !matches(value, "no")) return SYNTAX_ERROR
      continue
    }
    const filter = readKillFilter(name, value, server)
    if (typeof filter === "string") return filter
    filters.push(filter)
  }
  return { filters, skipsMe }
}

const kill: Run = (words, out, client, server) => {
  if (words.length === 3) {
    const address = textOf(words[2]!)
    const victim = clientsOf(server).find((each) => each.address() === address)
    if (victim === undefined) return out.error("ERR No such client")
    victim.kill(client)
    return out.simple("OK")
  }
  const selection = readKill(words, server)
  if (typeof selection === "string") return out.error(selection)
  const victims = clientsOf(server).filter((each) =>
    !(selection.skipsMe && each === client) && selection.filters.every((filter) => filter(each))
  )
  for (const victim of victims) victim.kill(client)
  out.integer(victims.length)
}

const reply: Run = (words, out, client) => {
  if (matches(words[2]!, "on")) {
    client.replies = "on"
    out.simple("OK")
  } else if (matches(words[2]!, "off")) {
    client.replies = "off"
  } else if (!matches(words[2]!, "skip")) {
    out.error(SYNTAX_ERROR)
  } else if (client.replies !== "off") {
    client.replies = "skip"
  }
}

const UNBLOCKED = "UNBLOCKED client unblocked via CLIENT UNBLOCK"

const unblock: Run = (words, out, _client, server) => {
  const [, , id, reason, more] = words
  if (more !== undefined) return out.error(subcommandSyntaxError(words))
  if (reason !== undefined && !matches(reason, "timeout") && !matches(reason, "error")) {
    return out.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
  }
  const wanted = Integer.parse(id!)
  if (wanted === undefined) return out.error(NOT_AN_INTEGER)
  const blocked = clientsOf(server).find((each) => each.id === wanted)?.blocked
  blocked?.unblock(reason !== undefined && matches(reason, "error") ? UNBLOCKED : undefined)
  out.integer(blocked === undefined ? 0 : 1)
}

const onOrOff = (set: (client: Client, isOn: boolean) => void): Run => (words, out, client) => {
  const isOn = matches(words[2]!, "on")
  if (!isOn && !matches(words[2]!, "off")) return out.error(SYNTAX_ERROR)
  set(client, isOn)
  out.simple("OK")
}

const FLAGS = ["noscript", "loading", "stale"] as const
const { local } = entriesOf({ group: "connection", flags: FLAGS })
const ADMIN = { flags: ["admin", ...FLAGS] } as const
const TIPS = ["nondeterministic_output"] as const
const ON_OFF = "<ON | OFF>"
const KILL = "<ip:port | [ID client-id] [TYPE <NORMAL | MASTER | SLAVE | REPLICA | PUBSUB>] " +
  "[USER username] [ADDR ip:port] [LADDR ip:port] [SKIPME yes/no] [MAXAGE maxage]>"
const LIST = "[TYPE <NORMAL | MASTER | REPLICA | PUBSUB>] [ID client-id [client-id ...]]"

const subcommands: ReadonlyArray<RedisCommand> = [
  local("client|getname", "", 2, "2.6.9", getName, "Returns the name of the connection."),
  local(
    "client|id",
    "",
    2,
    "5.0.0",
    (_words, out, client) => out.integer(client.id),
    "Returns the id of the connection.",
    {
      differs: "Ids do not begin at 1, and differ between the nodes. Each node knows only its own."
    }
  ),
  local(
    "client|info",
    "",
    2,
    "6.2.0",
    (_words, out, client, server) => out.verbatim(describe(client, server)),
    "Returns information about the connection.",
    { tips: TIPS }
  ),
  local(
    "client|kill",
    KILL,
    -3,
    "2.4.0",
    kill,
    "Closes the connections that match the given filters.",
    ADMIN
  ),
  local("client|list", LIST, -2, "2.4.0", list, "Returns information about each connection.", {
    ...ADMIN,
    tips: TIPS,
    differs: "Lists only the connections of this node."
  }),
  local("client|no-evict", ON_OFF, 3, "7.0.0", onOrOff(() => {}), "Does nothing.", {
    ...ADMIN,
    differs: "Any connection may be closed when memory is short."
  }),
  local(
    "client|no-touch",
    ON_OFF,
    3,
    "7.2.0",
    onOrOff((client, isOn) => {
      client.countsAccess = !isOn
    }),
    "Sets whether reads of this connection update the last access time of keys.",
    { isBarrier: true }
  ),
  local(
    "client|reply",
    "<ON | OFF | SKIP>",
    3,
    "3.2.0",
    reply,
    "Turns replies to this connection on or off."
  ),
  local(
    "client|setinfo",
    "<LIB-NAME libname | LIB-VER libver>",
    4,
    "7.2.0",
    setInfo,
    "Sets the name or version of the client library."
  ),
  local(
    "client|setname",
    "connection-name",
    3,
    "2.6.9",
    setName,
    "Sets the name of the connection."
  ),
  local(
    "client|unblock",
    "client-id [TIMEOUT | ERROR]",
    -3,
    "5.0.0",
    unblock,
    "Ends the wait of a client in a blocking command.",
    {
      ...ADMIN,
      differs:
        "Finds only the clients of this node. A client whose pop is in flight gets its reply."
    }
  ),
  local("client|unpause", "", 2, "6.2.0", ok, "Does nothing.", {
    ...ADMIN,
    differs: "Clients are never paused."
  }),
  ...TrackingCommands.subcommands
]

export const commands: ReadonlyArray<RedisCommand> = [
  container({
    name: "client",
    group: "connection",
    since: "2.4.0",
    helpSince: "5.0.0",
    summary: "Shows and manages client connections."
  }, subcommands)
]
