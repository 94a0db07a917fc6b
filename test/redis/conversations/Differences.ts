/**
 * Where the replies of this server may differ from those of Redis, why, and what must still agree.
 * All other replies are compared byte for byte. `witness` is a conversation that shows the
 * difference. It is absent if the difference depends on chance or on the clock.
 */
import type { Heard, Turn, Words } from "./Conversation.ts"
import { isFromStart, nameOf } from "./Conversation.ts"
import { FIRST_MOMENT_SECONDS } from "./ExpiryTimes.ts"
import * as Reply from "./Reply.ts"

export interface Difference {
  /** Names of commands in lower case; of subcommands as in "object|idletime". */
  readonly names: ReadonlyArray<string>
  readonly why: string
  /** Compares two replies of the same type, neither of which is an error, nil or QUEUED. */
  readonly isSame: (ours: Reply.Reply, theirs: Reply.Reply, words: Words) => boolean
  /** The requests of one client, in order, on an empty database. */
  readonly witness?: ReadonlyArray<Words>
}

/** The longest time between the executions of one request on the two servers. */
const CLOCK_SLACK_MILLIS = 10_000

/** More than the duration of the whole test. */
const SAVED_SLACK_SECONDS = 3_600

const within = (slack: number): Difference["isSame"] => (ours, theirs) =>
  Number(ours.text) >= 0 && Number(theirs.text) >= 0 &&
  Math.abs(Number(ours.text) - Number(theirs.text)) <= slack

/** Allows a difference only if a duration was set: an absolute time must be equal. */
const unlessGiven =
  (firstGiven: number, slack: number): Difference["isSame"] => (ours, theirs, words) =>
    Number(theirs.text) < firstGiven && within(slack)(ours, theirs, words)

const sortedRaws = (items: ReadonlyArray<Reply.Reply>): string =>
  items.map(({ raw }) => raw).sort().join("")

const sortedLines = ({ raw }: Reply.Reply): string => raw.split("\r\n").sort().join()

const inAnyOrder: Difference["isSame"] = (ours, theirs) =>
  ours.text === theirs.text && sortedRaws(ours.items) === sortedRaws(theirs.items)

/** Each field with its value, from a list in which they alternate. */
const pairsOf = ({ items }: Reply.Reply): ReadonlyArray<Reply.Reply> =>
  items.flatMap((field, at) => at % 2 === 0 ? [Reply.list([field, items[at + 1]!])] : [])

const pairsInAnyOrder: Difference["isSame"] = (ours, theirs, words) =>
  inAnyOrder(Reply.list(pairsOf(ours)), Reply.list(pairsOf(theirs)), words)

/** Redis keeps up to this many short fields in order (hash-max-listpack-entries). */
const ORDERED_FIELDS_LIMIT = 512

const onceLarge = (isSame: Difference["isSame"]): Difference["isSame"] => (ours, theirs, words) =>
  theirs.items.length > ORDERED_FIELDS_LIMIT && isSame(ours, theirs, words)

/**
 * Compares what a whole scan has found, without duplicates. Does not compare a scan in a
 * transaction, which is only one step, nor one from an invalid cursor, which may find anything.
 */
const found = (list: (items: Reply.Reply) => ReadonlyArray<Reply.Reply>): Difference["isSame"] => {
  const isEnd = ({ items }: Reply.Reply) => items[0]!.text === "0"
  const once = ({ items }: Reply.Reply) =>
    [...new Set(list(items[1]!).map(({ raw }) => raw))].sort().join("")
  return (ours, theirs, words) =>
    !isFromStart(words) || !isEnd(ours) || !isEnd(theirs) || once(ours) === once(theirs)
}

/** The types and lengths of a reply and of its items, without their texts. */
const shapeOf = (reply: Reply.Reply): string =>
  Reply.isList(reply)
    ? `${reply.mark}${reply.text}(${reply.items.map(shapeOf).join("")})`
    : reply.mark

const alike: Difference["isSame"] = (ours, theirs) => shapeOf(ours) === shapeOf(theirs)

const anything: Difference["isSame"] = () => true

/**
 * The items before the key specifications and the subcommands, which
 * test/redis/server/RedisRegistry.test.ts compares.
 */
const SHARED_ITEMS = 8

const nameIn = (command: Reply.Reply): string => command.items[0]?.text ?? command.raw

const isSameCommand = (ours: Reply.Reply, theirs: Reply.Reply): boolean => {
  const shared = ({ items, raw }: Reply.Reply) =>
    items.length === 0 ? raw : items.slice(0, SHARED_ITEMS).map((item) => item.raw).join("")
  const [our, their] = [ours.items.at(-1), theirs.items.at(-1)]
  return shared(ours) === shared(theirs) &&
    (our === undefined || their === undefined || sameCommands(our, their))
}

/** Compares those of our commands that Redis has, too. */
const sameCommands = (ours: Reply.Reply, theirs: Reply.Reply): boolean => {
  const known = new Map(theirs.items.map((command) => [nameIn(command), command]))
  return ours.items.every((command) => {
    const other = known.get(nameIn(command))
    // ZRANK and ZREVRANK have the arity of Redis 7.2 (RedisRegistry.test.ts).
    if (/^z(rev)?rank$/.test(nameIn(command))) return true
    return other === undefined || isSameCommand(command, other)
  })
}

/** What differs between the servers in the reply to HELLO. */
export const ID_OR_VERSION = /(?<=\nid\r\n:)\d+|(?<=\nversion\r\n)\$\d+\r\n[\d.]+/g

const sameGreeting: Difference["isSame"] = (ours, theirs) =>
  ours.raw.replace(ID_OR_VERSION, "") === theirs.raw.replace(ID_OR_VERSION, "")

/** Compares the numbers that `pattern` finds as times, and all else exactly. */
const sameButTimes = (pattern: RegExp): Difference["isSame"] => (ours, theirs) => {
  const timesIn = ({ raw }: Reply.Reply) => raw.match(pattern)?.map(Number) ?? []
  return ours.raw.replace(pattern, "") === theirs.raw.replace(pattern, "") &&
    timesIn(ours).every((time, at) => Math.abs(time - timesIn(theirs)[at]!) <= CLOCK_SLACK_MILLIS)
}

/** The time of a pending entry is the only integer before another. */
const STREAM_TIMES = /(?<=\n:)\d+(?=\r\n:)|(?<=\n(?:idle|seen-time|radix-tree-\w+)\r\n:)\d+/g

/** test/kv/types/CorrectedReplies.test.ts checks the lag. */
const withoutLag = (reply: Reply.Reply): Reply.Reply => ({
  ...reply,
  raw: reply.raw.replace(/(?<=\n(?:entries-read|lag)\r\n).*/g, "")
})

/** More than a node of Redis's radix tree holds. */
const manyEntries = Array.from({ length: 102 }, () => ["XADD", "x", "1-*", "f", "v"])

/** The encodings of a string, and those of a set. */
const ENCODINGS = [["int", "embstr", "raw"], ["intset", "hashtable"]]

/**
 * Enough keys, members and fields that the two servers practically never return them in the same
 * order.
 */
const manyKeys = ["MSET", ...Array.from({ length: 40 }, (_, index) => `k${index >> 1}`)]
const manyMembers = ["SADD", "s", ...manyKeys.slice(1)]
const manyFields = ["HSET", "h", ...Array.from({ length: 1200 }, (_, index) => `f${index >> 1}`)]

/** In the year 287,000. This server treats all later times as equal. */
const FAR_MILLIS = 9e15

const orFar =
  (farthest: number, isSame: Difference["isSame"]): Difference["isSame"] =>
  (
    ours,
    theirs,
    words
  ) => [ours, theirs].every(({ text }) => Number(text) > farthest) || isSame(ours, theirs, words)

export const all: ReadonlyArray<Difference> = [
  {
    names: ["ttl"],
    why: "the servers execute a request at different times",
    isSame: orFar(FAR_MILLIS / 1000, within(CLOCK_SLACK_MILLIS / 1000))
  },
  {
    names: ["pttl"],
    why: "the servers execute a request at different times",
    isSame: orFar(FAR_MILLIS, within(CLOCK_SLACK_MILLIS))
  },
  {
    names: ["expiretime"],
    why: "a duration begins at different times on the servers",
    isSame: orFar(
      FAR_MILLIS / 1000,
      unlessGiven(FIRST_MOMENT_SECONDS, CLOCK_SLACK_MILLIS / 1000)
    )
  },
  {
    names: ["pexpiretime"],
    why: "a duration begins at different times on the servers",
    isSame: orFar(FAR_MILLIS, unlessGiven(1000 * FIRST_MOMENT_SECONDS, CLOCK_SLACK_MILLIS))
  },
  {
    names: ["keys"],
    why: "keys have no order, and that of Redis depends on its hash function",
    isSame: inAnyOrder,
    witness: [manyKeys, ["KEYS", "*"]]
  },
  {
    names: ["hkeys", "hvals"],
    why: "the fields of a large hash have no order",
    isSame: onceLarge(inAnyOrder),
    witness: [manyFields, ["HKEYS", "h"]]
  },
  {
    names: ["hgetall"],
    why: "the fields of a large hash have no order",
    isSame: onceLarge(pairsInAnyOrder),
    witness: [manyFields, ["HGETALL", "h"]]
  },
  {
    names: ["smembers", "sinter", "sunion", "sdiff"],
    why: "the members of a set have no order",
    isSame: inAnyOrder,
    witness: [manyMembers, ["SMEMBERS", "s"]]
  },
  {
    names: ["sscan"],
    why: "each server has its own cursors: the whole scan is compared, each member once",
    isSame: found(({ items }) => items),
    witness: [manyMembers, ["SSCAN", "s", "0"]]
  },
  { names: ["spop", "srandmember"], why: "the result is random", isSame: alike },
  {
    names: ["scan"],
    why: "each server has its own cursors: the whole scan is compared, each key once",
    isSame: found(({ items }) => items),
    witness: [manyKeys, ["SCAN", "0"]]
  },
  {
    names: ["hscan"],
    why: "each server has its own cursors: the whole scan is compared, each field once",
    isSame: found(pairsOf),
    witness: [manyFields, ["HSCAN", "h", "0"]]
  },
  {
    names: ["zscan"],
    why: "each server has its own cursors: the whole scan is compared, each member once",
    isSame: found(pairsOf),
    witness: [
      ["ZADD", "z", ...manyKeys.slice(1).flatMap((name) => ["0", name])],
      ["ZSCAN", "z", "0"]
    ]
  },
  {
    names: ["zunion", "zinter"],
    why: "the score -0 becomes 0",
    isSame: (ours, theirs) =>
      ours.raw === theirs.raw.replaceAll(",-0\r", ",0\r").replaceAll("$2\r\n-0\r", "$1\r\n0\r"),
    witness: [["ZADD", "z", "0", "a"], ["ZUNION", "1", "z", "WEIGHTS", "-1", "WITHSCORES"]]
  },
  { names: ["randomkey", "hrandfield", "zrandmember"], why: "the result is random", isSame: alike },
  {
    names: ["xpending", "xinfo|consumers"],
    why: "the servers execute a request at different times",
    isSame: sameButTimes(STREAM_TIMES)
  },
  {
    names: ["xinfo|groups", "xinfo|stream"],
    why: "times differ, only Redis has a radix tree, and it counts removed entries as lag",
    isSame: (ours, theirs, words) =>
      sameButTimes(STREAM_TIMES)(withoutLag(ours), withoutLag(theirs), words),
    witness: [
      ["XADD", "x", "1", "f", "v"],
      ["XGROUP", "CREATE", "x", "g", "0", "ENTRIESREAD", "0"],
      ["XTRIM", "x", "MAXLEN", "0"],
      ["XINFO", "GROUPS", "x"]
    ]
  },
  {
    names: ["xtrim"],
    why: "with ~, Redis removes only whole nodes of its radix tree",
    isSame: (ours, theirs, words) => words.includes("~") && Number(ours.text) > Number(theirs.text),
    witness: [...manyEntries, ["XTRIM", "x", "MAXLEN", "~", "1"]]
  },
  {
    names: ["dump"],
    why: "a value has several encodings (process/RdbWriting.medium.test.ts restores ours in Redis)",
    isSame: alike,
    witness: [["RPUSH", "l", "a"], ["DUMP", "l"]]
  },
  {
    names: ["object|idletime"],
    why: "in Redis, keys with the same small number share one object",
    isSame: (ours, theirs) => [ours, theirs].every(({ text }) => Number(text) >= 0)
  },
  {
    names: ["object|refcount"],
    why: "in Redis, keys with the same small number share one object",
    isSame: anything,
    witness: [["SET", "a", "1"], ["OBJECT", "REFCOUNT", "a"]]
  },
  {
    names: ["object|encoding"],
    why: "in Redis, the encoding of a string or a set depends on the commands that made it",
    isSame: (ours, theirs) =>
      ENCODINGS.some((some) => some.includes(ours.text) && some.includes(theirs.text)),
    witness: [["SET", "a", "x"], ["APPEND", "a", "y"], ["OBJECT", "ENCODING", "a"]]
  },
  {
    names: ["function|list"],
    why: "libraries and functions have no order",
    isSame: (ours, theirs) => sortedLines(ours) === sortedLines(theirs)
  },
  {
    names: ["function|dump"],
    why: "only Redis compresses, and libraries have no order",
    isSame: alike
  },
  {
    names: ["function|stats"],
    why: "this server answers at once, with its latest counts",
    isSame: alike
  },
  {
    names: ["hello"],
    why: "each server has its own client ids and its own version",
    isSame: sameGreeting
  },
  {
    names: ["client|id"],
    why: "each server has its own client ids",
    isSame: anything
  },
  {
    names: ["client|info"],
    why: "the fields describe the state of each server",
    isSame: alike,
    witness: [["CLIENT", "INFO"]]
  },
  {
    names: ["client|list"],
    why: "the fields describe the state of each server",
    isSame: alike,
    witness: [["CLIENT", "LIST"]]
  },
  {
    names: ["role"],
    why: "offsets count log entries here, and bytes in Redis",
    isSame: alike,
    witness: [["SET", "a", "1"], ["ROLE"]]
  },
  {
    names: ["time"],
    why: "the servers execute a request at different times",
    isSame: alike
  },
  {
    names: ["lastsave"],
    why: "the servers start and save at different times",
    isSame: within(SAVED_SLACK_SECONDS)
  },
  {
    names: ["slowlog|len"],
    why: "which commands are slow depends on the machine",
    isSame: (ours, theirs) => [ours, theirs].every(({ text }) => Number(text) >= 0)
  },
  {
    names: ["slowlog|get"],
    why: "which commands are slow depends on the machine",
    isSame: (ours, theirs) =>
      [ours, theirs].every(({ items }) => items.every((entry) => entry.items.length === 6))
  },
  {
    names: ["memory|usage"],
    why: "keys need a different amount of memory",
    isSame: (ours, theirs) => [ours, theirs].every(({ text }) => Number(text) > 0),
    witness: [["SET", "a", "1"], ["MEMORY", "USAGE", "a"]]
  },
  {
    names: ["command|count"],
    why: "this server has fewer commands",
    isSame: anything,
    witness: [["COMMAND", "COUNT"]]
  },
  {
    names: ["command", "command|info"],
    why: "this server has fewer commands, in another order",
    isSame: sameCommands,
    witness: [["COMMAND"]]
  }
]

/** Every command that has subcommands. */
const HELPED =
  "acl client cluster command config function latency memory object pubsub script slowlog xgroup xinfo"

/** Commands that random conversations leave out, by the reason. */
const uncompared: Readonly<Record<string, ReadonlyArray<string>>> = {
  "each server describes its own subcommands": HELPED.split(" ").map((name) => `${name}|help`),
  "a standalone Redis rejects them, and this server presents itself as a cluster": [
    ..."asking readonly readwrite cluster|countkeysinslot cluster|getkeysinslot".split(" "),
    ..."cluster|info cluster|keyslot cluster|myid cluster|nodes cluster|shards".split(" "),
    "cluster|slots"
  ],
  "they need users with rules (acl/DryRun.medium.test.ts, acl/Authorization.medium.test.ts)":
    "acl|cat acl|dryrun acl|load".split(" "),
  "it turns off the replies that are compared (RedisDifferential.medium.test.ts)": [
    "client|reply"
  ],
  "the replies are push messages (RedisSubscriptions.medium.test.ts)":
    "subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe".split(" "),
  "it turns the connection into a stream of lines (state/Monitors.slow.test.ts)": ["monitor"],
  "it changes later push messages (TrackingDifferential.test.ts)":
    "client|caching client|tracking client|trackinginfo".split(" "),
  "the values describe the state of each server": ["info", "memory|doctor", "memory|stats"],
  "this server has fewer commands, in another order (RedisRegistry.test.ts)": [
    "command|docs",
    "command|list"
  ]
}

export const wholes: ReadonlyArray<string> = Object.values(uncompared).flat()

const byName: ReadonlyMap<string, Difference> = new Map(
  all.flatMap((difference) => difference.names.map((name) => [name, difference] as const))
)

const CONTAINERS: ReadonlyArray<string> = HELPED.split(" ")

const differenceOf = (words: Words): Difference | undefined =>
  byName.get(
    CONTAINERS.includes(nameOf(words)) ? words.slice(0, 2).join("|").toLowerCase() : nameOf(words)
  )

/** An error or nil. */
const isRefusal = ({ mark, raw }: Reply.Reply): boolean =>
  mark === "-" || raw === "$-1\r\n" || raw === "*-1\r\n"

const QUEUED = "+QUEUED\r\n"

/** This server goes on to say what to change. */
const NO_DATABASE = "ERR DB index is out of range"

/** Whether the two replies to a request agree. */
const isSame = (words: Words, ours: Reply.Reply, theirs: Reply.Reply): boolean => {
  if (ours.raw === theirs.raw) return true
  if (theirs.text === NO_DATABASE) return ours.text.startsWith(NO_DATABASE)
  if (ours.mark !== theirs.mark || [ours, theirs].some(isRefusal)) return false
  return differenceOf(words)?.isSame(ours, theirs, words) ?? false
}

/** Compares two replies to EXEC, which contain one for each queued command. */
const isSameOfAll = (
  queued: ReadonlyArray<Words>,
  ours: Reply.Reply,
  theirs: Reply.Reply
): boolean =>
  queued.length > 0 && [ours, theirs].every(({ items }) => items.length === queued.length) &&
  queued.every((words, at) => isSame(words, ours.items[at]!, theirs.items[at]!))

/** If XREAD waits in vain, it never runs on this server, and so reports no missing keys. */
const isWaitingRead = (words: Words): boolean =>
  nameOf(words) === "xread" && words.some((word) => word.toLowerCase() === "block")

/** Here, a write of bits that changes nothing aborts a transaction that watches its key. */
const isAbortedByBits = (turns: ReadonlyArray<Turn>, ours: Reply.Reply): boolean => {
  const named = (...names: Array<string>) =>
    turns.filter(({ words }) => names.includes(nameOf(words))).map(({ words }) => words)
  const watched = named("watch").flatMap((words) => words.slice(1))
  return nameOf(turns.at(-1)!.words) === "exec" && ["*-1\r\n", "_\r\n"].includes(ours.raw) &&
    named("setbit", "bitfield").some(([, key]) => watched.includes(key!))
}

/** Here, a value beyond its limit aborts a whole transaction. In Redis, only its command fails. */
const isAbortedByLimit = (ours: Reply.Reply, theirs: Reply.Reply): boolean =>
  theirs.items.some(({ text }) =>
    /^ERR (bit offset|string exceeds)/.test(text) &&
    ours.text === `EXECABORT Transaction discarded because of: ${text.slice("ERR ".length)}`
  )

/** An XREADGROUP that finds nothing creates its consumer here, as in Redis 7.2, but not in 7.0. */
const hasEmptyPoll = (turns: ReadonlyArray<Turn>, ours: Heard): boolean =>
  turns.some(({ words }, at) =>
    nameOf(words) === "xreadgroup" && ["*-1\r\n", "_\r\n"].includes(ours.replies[at]!.raw)
  )

const showsConsumers = (words: Words): boolean =>
  /^(xgroup createconsumer|xinfo)\b/i.test(words.join(" "))

const isConsumerEvent = (words: Words): boolean =>
  words.some((word) => /xgroup-(create|del)consumer$/.test(word))

const isMiss = ([channel, message]: Words): boolean =>
  message === "keymiss" || channel?.endsWith(":keymiss") === true

/**
 * The first turn whose replies disagree. `turns.length` if only push messages or published messages
 * do.
 */
export const find = (
  turns: ReadonlyArray<Turn>,
  ours: Heard,
  theirs: Heard
): number | undefined => {
  const queues = new Map<number, Array<Words>>()
  // A lone client sends one pipeline. Its polls arrive before their groups exist, and record nothing.
  const hasSeveralClients = turns.some(({ client }) => client !== turns[0]!.client)
  const hasExtraConsumer = hasSeveralClients && hasEmptyPoll(turns, ours)
  for (const [at, { client, words }] of turns.entries()) {
    const [our, their] = [ours.replies[at]!, theirs.replies[at]!]
    const queue = queues.get(client) ?? []
    const agreed = isSame(words, our, their) ||
      (nameOf(words) === "exec" && isSameOfAll(queue, our, their))
    // After that, the servers have different data.
    if (!agreed) {
      const isOfConsumer = hasExtraConsumer && [words, ...queue].some(showsConsumers)
      const isAborted = isAbortedByLimit(our, their) || isAbortedByBits(turns.slice(0, at + 1), our)
      return isOfConsumer || isAborted ? undefined : at
    }
    if (their.raw === QUEUED) queues.set(client, [...queue, words])
    else if (["discard", "exec", "reset"].includes(nameOf(words))) queues.delete(client)
  }
  const showsMisses = !turns.some(({ words }) => isWaitingRead(words))
  // SORT looks up the keys of BY in the order in which each server keeps the members.
  const isSorting = turns.some(({ words }) => nameOf(words).startsWith("sort"))
  const said = ({ pushes, told }: Heard) =>
    JSON.stringify({
      pushes,
      told: told.filter((words) => (showsMisses && !isSorting) || !isMiss(words))
        .filter((words) => !(hasExtraConsumer && isConsumerEvent(words))),
      misses: showsMisses && told.filter(isMiss).map(String).sort()
    })
  return said(ours) === said(theirs) ? undefined : turns.length
}
