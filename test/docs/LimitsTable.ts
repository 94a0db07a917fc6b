/** The tables of docs/limits.md and of its reference, generated from their constants. */
import * as TrackingTable from "../../src/access/replica/TrackingTable.ts"
import * as Waiters from "../../src/access/waiters/Waiters.ts"
import * as Pattern from "../../src/base/bytes/Pattern.ts"
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import { VISIT_BYTES } from "../../src/base/Steps.ts"
import { LOAD_TAGS } from "../../src/cache/cached/loader/Inheritance.ts"
import { BATCH_KEYS } from "../../src/cache/cached/loader/Loader.ts"
import { OVERDUE_KEYS, OVERDUE_LOADS, OVERDUE_MILLIS } from "../../src/cache/cached/loader/Loads.ts"
import { REPEATED_KEYS, REPEATED_MILLIS } from "../../src/cache/cached/loader/Process.ts"
import * as Revalidations from "../../src/cache/cached/loader/Revalidations.ts"
import { UNSENT_BYTES } from "../../src/cache/cached/loader/Unsent.ts"
import * as Lease from "../../src/cache/locks/Lease.ts"
import * as ClientReads from "../../src/connect/client/Reads.ts"
import * as Protocol from "../../src/connect/Protocol.ts"
import * as ClientConnection from "../../src/connect/server/ClientConnection.ts"
import * as Pushes from "../../src/connect/server/Pushes.ts"
import * as ReplyQueue from "../../src/connect/server/ReplyQueue.ts"
import * as ClientCommand from "../../src/contract/ClientCommand.ts"
import * as Command from "../../src/contract/Command.ts"
import { ARGUMENT_OVERHEAD_BYTES, ARGUMENTS_LIMIT } from "../../src/contract/Command.ts"
import * as Key from "../../src/contract/Key.ts"
import { TAGGED_LIMIT_MILLIS, TAGS_LIMIT } from "../../src/contract/LeaseCommand.ts"
import * as Denials from "../../src/kv/acl/Denials.ts"
import * as EncodedRights from "../../src/kv/acl/EncodedRights.ts"
import * as ClientEntry from "../../src/kv/clients/ClientEntry.ts"
import * as ClientTable from "../../src/kv/clients/ClientTable.ts"
import { DIGIT_BYTES, FREE_DIGITS } from "../../src/kv/commands/CommandCost.ts"
import { DRAWS_LIMIT } from "../../src/kv/commands/Sampling.ts"
import * as Scanning from "../../src/kv/commands/Scanning.ts"
import * as ScriptBudget from "../../src/kv/commands/ScriptBudget.ts"
import { REQUEST_BYTES } from "../../src/kv/leases/Leases.ts"
import * as Limits from "../../src/kv/Limits.ts"
import { CALLS_LIMIT, TASKS_LIMIT } from "../../src/kv/lua/CallStack.ts"
import { NESTING_LIMIT } from "../../src/kv/lua/compiler/ExpressionParser.ts"
import {
  LOCALS_LIMIT,
  REGISTERS_LIMIT,
  UPVALUES_LIMIT
} from "../../src/kv/lua/compiler/FunctionBuilder.ts"
import { LIST_LIMIT } from "../../src/kv/lua/Frame.ts"
import * as Nesting from "../../src/kv/lua/library/Nesting.ts"
import { PATTERN_LIMIT_BYTES } from "../../src/kv/lua/library/Pattern.ts"
import { ALLOCATION_LIMIT_BYTES } from "../../src/kv/lua/Meter.ts"
import { VALUES_LIMIT } from "../../src/kv/lua/Native.ts"
import { ENTRIES_LIMIT } from "../../src/kv/lua/Table.ts"
import * as Layout from "../../src/kv/memory/Layout.ts"
import { DEFAULT_TIME_LIMIT_MILLIS } from "../../src/kv/scripts/Trial.ts"
import * as ValueToReply from "../../src/kv/scripts/ValueToReply.ts"
import * as SortCommand from "../../src/kv/sort/SortCommand.ts"
import * as LibraryTable from "../../src/kv/store/LibraryTable.ts"
import * as MessageHistory from "../../src/kv/store/MessageHistory.ts"
import * as ScriptReads from "../../src/kv/store/ScriptReads.ts"
import * as ScriptTable from "../../src/kv/store/ScriptTable.ts"
import * as Undo from "../../src/kv/store/Undo.ts"
import { PASS_BYTES } from "../../src/kv/types/list/commands/ListSearches.ts"
import * as GroupAccess from "../../src/kv/types/stream/commands/GroupAccess.ts"
import { NAMED_LIMIT } from "../../src/kv/types/stream/commands/StreamAccess.ts"
import { NAME_LIMIT_BYTES } from "../../src/kv/types/stream/Tuples.ts"
import * as LcsCommand from "../../src/kv/types/string/commands/LcsCommand.ts"
import * as GeoSearch from "../../src/kv/types/zset/commands/GeoSearch.ts"
import * as SortedSetAccess from "../../src/kv/types/zset/commands/SortedSetAccess.ts"
import { ITEM_VISIT_BYTES } from "../../src/kv/values/TreeType.ts"
import * as ScriptMemory from "../../src/live/memory/ScriptMemory.ts"
import { PATTERNS_LIMIT } from "../../src/redis/acl/Rules.ts"
import { PREFIXES_LIMIT } from "../../src/redis/commands/TrackingCommands.ts"
import { CONNECTIONS_LIMIT } from "../../src/redis/server/Server.ts"
import * as ServerContext from "../../src/redis/server/ServerContext.ts"
import {
  UNANSWERED_LIMIT,
  UNANSWERED_LIMIT_BYTES
} from "../../src/redis/server/UnansweredRequests.ts"
import { READ_AT_ONCE_LIMIT } from "../../src/redis/state/Tracking.ts"
import { MEMBERS_LIMIT } from "../../src/service/Members.ts"
import { PENDING_BYTES, PENDING_WRITES, WAITED_KEYS_LIMIT } from "../../src/service/RequestRules.ts"
import * as Resp from "../../src/wire/Resp.ts"

const KIBIBYTE = 1024
const MEBIBYTE = 1024 * KIBIBYTE
const GIBIBYTE = 1024 * MEBIBYTE

const number = (value: number): string => value.toLocaleString("en")

const bytes = (value: number): string => {
  if (value % GIBIBYTE === 0) return `${number(value / GIBIBYTE)} GiB`
  return value % MEBIBYTE === 0
    ? `${number(value / MEBIBYTE)} MiB`
    : `${number(value / KIBIBYTE)} KiB`
}

const { copied, lookedAtOnceBytes, lookedBytes, repliedBytes } = Limits.standard

/** What is limited, the limit, and what happens when it is exceeded. */
type Row = readonly [what: string, limit: string, above: string]

const EXCEPT_LARGE = "the write is refused, unless it is allowed as a [large write](#large-writes)"

/** By heading. Other pages link to these headings. */
const sections: Readonly<Record<string, ReadonlyArray<Row>>> = {
  "Keys and values": [
    ["length of a key", bytes(Key.LIMIT_BYTES), "the write is refused"],
    [
      "length of a value, the value of a hash field, an element or a member",
      bytes(Command.VALUE_LIMIT_BYTES),
      "the write is refused, with the same error as in Redis"
    ],
    [
      "total size of the arguments of one command",
      `${bytes(Resp.REQUEST_LIMIT_BYTES)}, where each argument counts as its length plus ` +
      `${ARGUMENT_OVERHEAD_BYTES} bytes`,
      "the command is refused: split it into several"
    ],
    [
      "total size of the commands queued by `MULTI`",
      bytes(Command.LIMIT_BYTES),
      "`EXEC` is refused"
    ],
    [
      "total size of all keys and values",
      `\`--max-memory\`, and ${bytes(Layout.standard.capacityBytes)} of memory for keys with ` +
      `values of up to ${bytes(Layout.standard.packedBytes)} ` +
      "([operations](operations.md#memory-limit-and-eviction))",
      "keys are evicted, or writes are refused with `-OOM`"
    ]
  ],
  "Reads": [
    [
      "size of the names and values in one reply, such as from `KEYS`, `MGET`, `HGETALL` or " +
      "`LRANGE`",
      bytes(repliedBytes),
      "an error is returned instead: request less, or use `SCAN` or `HSCAN`"
    ],
    [
      "`COUNT` of `SCAN`, `HSCAN`, `SSCAN` and `ZSCAN`",
      number(Scanning.COUNT_LIMIT),
      "the limit is used instead"
    ],
    [
      "values in one page of `HSCAN`, `SSCAN` or `ZSCAN`",
      `about ${bytes(Scanning.PAGE_BYTES)}`,
      "the page ends early, and the returned cursor continues after it"
    ],
    [
      "items requested from `HRANDFIELD`, `SRANDMEMBER` or `ZRANDMEMBER` with a negative count",
      number(DRAWS_LIMIT),
      "an error is returned"
    ],
    [
      "total size of the values that one `SORT` fetches with `GET`, or with `BY`. For `BY`, " +
      "the first " +
      `${VISIT_BYTES} bytes of each value are not counted`,
      bytes(repliedBytes),
      "an error is returned, and nothing is stored"
    ],
    [
      `patterns of a \`SORT\` that costs more than ${bytes(copied.one)}`,
      `${SortCommand.GETS_LIMIT} \`GET\` patterns, and ` +
      `${bytes(SortCommand.PATTERNS_LIMIT_BYTES)} for all patterns together`,
      "the command is refused: use `SORT_RO`, or `LIMIT`"
    ],
    [
      "strings compared by `LCS`",
      `${number(LcsCommand.CELLS_LIMIT)} pairs of bytes, such as two strings of ` +
      `${number(Math.floor(Math.sqrt(LcsCommand.CELLS_LIMIT)) - 1)} bytes`,
      "the command is refused, as in Redis"
    ],
    ["length of a glob pattern", bytes(Pattern.LIMIT_BYTES), "the pattern matches nothing"],
    [
      "steps to match a glob pattern against one name",
      number(Pattern.STEPS_LIMIT),
      "the name does not match"
    ],
    [
      "data examined by all reads of one transaction",
      `${
        bytes(lookedBytes)
      }, where a key or field counts as up to ${VISIT_BYTES} bytes, and one read ` +
      `as at most ${bytes(lookedAtOnceBytes)}`,
      "the transaction is undone: send reads outside of it"
    ]
  ],
  "Cost of a write or transaction": [
    [
      "bytes copied from existing values. `APPEND` and `BITOP` copy their values. So does the " +
      "first " +
      "`SETRANGE`, `SETBIT` or `BITFIELD` on a key, and the first after each read of its value. " +
      "`COPY` costs an eighth of the value's size",
      `${bytes(copied.one)} for the most expensive write, and ${bytes(copied.others)} for all ` +
      `other writes of the transaction together`,
      "the command or the whole transaction is refused: use several transactions"
    ],
    [
      "digits that `INCRBYFLOAT` and `HINCRBYFLOAT` add, including the zeros that an exponent " +
      "such as `1e300` implies",
      `part of the cost limit, where each digit after the first ${number(FREE_DIGITS)} of a sum ` +
      `counts as ${DIGIT_BYTES} bytes`,
      "as in the previous row"
    ],
    [
      "items that are popped with a count, combined by commands such as `SUNIONSTORE`, or " +
      "searched by `LREM` and `LINSERT`. A search is charged for the whole list",
      `part of the cost limit, where an element or a member of a set counts as its length plus ` +
      `${ITEM_VISIT_BYTES} bytes, and in a search as at most its length plus ${PASS_BYTES} bytes`,
      EXCEPT_LARGE
    ]
  ],
  "Sorted sets and hashes": [
    [
      "length of a score, a weight, a coordinate or a distance",
      bytes(SortedSetAccess.NUMBER_LIMIT_BYTES),
      "the argument is refused as an invalid float"
    ],
    [
      "members that a write pops, removes as a range, or combines and stores",
      "part of the cost of a write, where each counts as its length plus about " +
      `${SortedSetAccess.MEMBER_BYTES} bytes. If a removal leaves fewer members than it ` +
      `removes, only the remaining members are charged`,
      EXCEPT_LARGE
    ],
    [
      "members in and near the area of `GEOSEARCHSTORE`, `GEORADIUS` or `GEORADIUSBYMEMBER`",
      "part of the cost of a write, where each counts as its length plus about " +
      `${SortedSetAccess.MEMBER_BYTES + GeoSearch.POSITION_BYTES} bytes`,
      "as in the previous row"
    ],
    ["values that `HGETEX` or `HGETDEL` returns", bytes(copied.one), "the command is refused"]
  ],
  "Streams": [
    ["name of a consumer group or a consumer", bytes(NAME_LIMIT_BYTES), "the command is refused"],
    ["streams in one `XREAD` or `XREADGROUP`", number(NAMED_LIMIT), "the command is refused"],
    ["ids in one `XCLAIM`", number(NAMED_LIMIT), "the command is refused"],
    [
      "entries that one `XREADGROUP` or `XAUTOCLAIM` delivers",
      `about ${bytes(GroupAccess.DELIVERED_LIMIT_BYTES)}, where each counts as its length plus ` +
      bytes(GroupAccess.PENDING_BYTES),
      "fewer entries are returned, and the next request continues"
    ],
    [
      "pending entries that `XPENDING` returns, or that `XGROUP DELCONSUMER` removes",
      `part of the cost of a write, where each counts as about ${VISIT_BYTES} bytes`,
      "the command is refused: give `XPENDING` a lower count. `XGROUP DELCONSUMER` may be " +
      "allowed as a " +
      "[large write](#large-writes)"
    ]
  ],
  "Leases": [
    [
      "total size of all held leases and waiting lease requests",
      `${bytes(Limits.standard.leaseBytes)}, where each counts as the length of its name plus ` +
      `${REQUEST_BYTES} bytes`,
      "the request fails with `Unavailable`; `getOrSet` computes without storing the value"
    ],
    ["name of a lease", bytes(Lease.NAME_LIMIT_BYTES), "the request is refused"]
  ],
  "`cached`": [
    ["tags of one value", number(TAGS_LIMIT), "the value is returned, but not stored"],
    [
      "tags of a nested value, including one for each key and each cache that its load has read",
      `${number(TAGS_LIMIT)}, and ${
        number(LOAD_TAGS)
      } inherited ones for all values of one \`loadMany\` together`,
      "wildcards replace inherited tags, so more invalidations outdate the value"
    ],
    [
      "`ttl` plus `staleFor` of a value that has tags",
      `${TAGGED_LIMIT_MILLIS / 86_400_000} days`,
      "the value expires when it reaches this age"
    ],
    ["ids in one call of `loadMany`", number(BATCH_KEYS), "the ids are split over several calls"],
    [
      "failed invalidations that a process keeps for retrying",
      `${bytes(UNSENT_BYTES)}, about 200,000 keys`,
      "further failed invalidations are reported, but not retried"
    ],
    [
      "concurrent background refreshes of stale values, per cache and process",
      `${Revalidations.REVALIDATION_LOADS} loads and ${number(Revalidations.REVALIDATION_KEYS)} ` +
      `keys; with \`refreshWait\`, any number of loads. If loads hang for longer than \`maxWait\`, ${Revalidations.SPARE_LOADS} other ` +
      `loads can still run, within the limit on keys`,
      `the stale value is returned, and its refresh is queued. When ${
        number(Revalidations.WAITING_KEYS)
      } refreshes are queued, only the half with the oldest values stays in the queue`
    ],
    [
      "loads that are still running after `maxWait`, and for which no caller is waiting",
      `${number(OVERDUE_KEYS)} keys per cache and ${OVERDUE_LOADS} loads per key, each for up to ` +
      `${OVERDUE_MILLIS / 60_000} minutes`,
      "the load's `signal` is aborted, and its result is discarded"
    ],
    [
      "keys whose miss was not stored because the [cluster is slow](caching.md#a-slow-cluster)",
      `the latest ${number(REPEATED_KEYS)} per process are remembered, each for ` +
      `${REPEATED_MILLIS / 1_000} seconds`,
      "the next slow miss of a forgotten key is not stored either"
    ]
  ],
  "Clients of `connect`": [
    [
      "clients that write or have leases, in the whole cluster",
      number(ClientTable.CLIENTS_LIMIT),
      "the writes of further clients are refused"
    ],
    [
      "time for which the cluster keeps the session of a client that neither writes nor has leases",
      `${ClientCommand.IDLE_MILLIS / 1_000} seconds`,
      "the client's next write opens a new session"
    ],
    [
      "writes of one client that are in flight",
      `${number(ClientCommand.UNANSWERED_LIMIT)}; fewer just after a failover`,
      "further writes wait in the client"
    ],
    [
      "requests that wait in one client",
      `${number(ClientReads.PENDING_READS)} reads; ${number(PENDING_WRITES)} writes of ` +
      `${bytes(PENDING_BYTES)} together`,
      "further requests fail with `Unavailable`"
    ],
    [
      "arguments of one write. Each entry of `setMany` uses up to 5 arguments",
      number(ARGUMENTS_LIMIT),
      "the write is refused: split it into several"
    ],
    [
      "size of a reply that the cluster keeps in case the client retries the write",
      bytes(ClientEntry.REPLY_LIMIT_BYTES),
      "if the connection breaks before the reply arrives, the write has happened, but its reply " +
      "is lost"
    ],
    [
      "total size of the replies that are kept for retries",
      `${bytes(ClientTable.KEPT_LIMIT_BYTES)}, where each counts as its length plus about ` +
      `${ClientTable.OVERHEAD_BYTES} bytes`,
      "a retried write is not applied twice, but fails with `UnknownOutcome`"
    ],
    [
      "size of one read and its reply",
      `${number(ARGUMENTS_LIMIT)} keys or arguments, and ${bytes(Protocol.REPLY_LIMIT_BYTES)} ` +
      `of returned values`,
      "the read is refused: split it into several"
    ],
    [
      "unanswered requests of one client at a node",
      `${number(ClientConnection.UNANSWERED_LIMIT)}, and ` +
      bytes(ClientConnection.UNANSWERED_LIMIT_BYTES),
      "the node stops reading from the connection until it has answered earlier requests"
    ],
    [
      "subscriptions and change streams of one client",
      number(Pushes.OPEN_LIMIT),
      "further subscriptions and streams are refused"
    ],
    [
      "messages and replies that a client has not read",
      bytes(ReplyQueue.QUEUE_LIMIT_BYTES),
      "a subscription that gets a further message fails with `MessagesLost`"
    ],
    [
      "recent messages that a node keeps for subscribers that fail over from another node",
      `at most ${bytes(MemoryShares.ample.messagesBytes)}, ` +
      `including ${MessageHistory.OVERHEAD_BYTES} bytes of overhead for each message`,
      "a subscription that has missed older messages fails with `MessagesLost`"
    ]
  ],
  "Clients of one node": [
    [
      "connections",
      `${number(CONNECTIONS_LIMIT)} (\`--max-clients\`)`,
      "further connections receive an error and are closed"
    ],
    [
      "unanswered requests of one connection",
      `${number(UNANSWERED_LIMIT)}, and ${bytes(UNANSWERED_LIMIT_BYTES)} of arguments`,
      "the node stops reading from the connection until it has answered earlier requests"
    ],
    [
      "keys that one blocking command waits for",
      number(WAITED_KEYS_LIMIT),
      "the command is refused"
    ],
    [
      "keys that all blocking commands wait for together",
      number(Waiters.TOTAL_KEYS_LIMIT),
      "further blocking commands are refused with `-TRYAGAIN`"
    ],
    [
      "replies that a client has not read",
      bytes(ServerContext.OUTPUT_LIMIT_BYTES),
      "the node stops writing replies until the client reads"
    ],
    [
      "published messages and invalidations that a client has not read",
      bytes(ServerContext.PUSHED_LIMIT_BYTES),
      "the client's connection is closed"
    ]
  ],
  "Client-side caching": [
    [
      "keys that one node tracks",
      `${number(TrackingTable.KEYS_LIMIT)} (\`tracking-table-max-keys\`), and ` +
      "a [share of the memory](#memory)",
      "clients receive invalidations for some keys that have not changed"
    ],
    [
      "keys tracked for one request",
      number(READ_AT_ONCE_LIMIT),
      "the client receives an invalidation of all keys"
    ],
    [
      "keys tracked for the scripts of one request",
      `${number(ScriptReads.LIMIT_BYTES)} bytes, where each key name counts as its length plus ` +
      `${ScriptReads.KEY_BYTES} bytes`,
      "the client receives an invalidation of all keys"
    ],
    [
      "prefixes tracked for one client",
      number(PREFIXES_LIMIT),
      "`CLIENT TRACKING` returns an error"
    ]
  ],
  "Permissions": [
    [
      "key patterns of one user, and channel patterns",
      number(PATTERNS_LIMIT),
      "the users file is refused"
    ],
    [
      "steps to compare names with the patterns of a user, where a pattern such as `app:*` " +
      "takes one step",
      `${number(Pattern.STEPS_LIMIT)} for one name, ${number(Denials.STEPS_LIMIT)} for one request`,
      "the request is refused with `-NOPERM`"
    ]
  ],
  "Scripts": [
    [
      "running time of the scripts of one request or transaction",
      `\`--script-time-limit\`: ${DEFAULT_TIME_LIMIT_MILLIS / 1_000} s`,
      "the script is stopped with an error, and has changed nothing"
    ],
    [
      "work of these scripts, measured in bytes like the cost of a write, including their " +
      "memory and replies",
      `\`--script-work-limit\`: unlimited by default, and can be set to at most ` +
      `${bytes(ScriptBudget.MOST_WORK_BYTES)}`,
      "as in the previous row"
    ],
    [
      "memory in use on the leader while a script runs",
      `${100 * ScriptMemory.FULL}% of the leader's heap or of its machine's memory`,
      "as in the previous row"
    ],
    [
      "length of a Lua string, and of a script's reply",
      bytes(ALLOCATION_LIMIT_BYTES),
      "as in the previous row"
    ],
    [
      "keys of a Lua table outside its array part, and keys that one script changes",
      `${number(ENTRIES_LIMIT)} and ${number(Undo.KEYS_LIMIT)}`,
      "as in the previous row"
    ],
    [
      "bytes copied by one command in a script, such as `BITOP`",
      bytes(copied.one),
      "as in the previous row"
    ],
    ["length of a script or a library", bytes(ScriptTable.TEXT_LIMIT_BYTES), "it is refused"],
    [
      "total size of all function libraries",
      `${bytes(LibraryTable.LIMIT_BYTES)}, where each library and each function adds ` +
      `${LibraryTable.OVERHEAD_BYTES} bytes of overhead`,
      "the next library is refused"
    ],
    [
      "scripts that `EVAL` adds to the script cache",
      number(Limits.standard.recentScripts),
      "the least recently used script is evicted"
    ],
    [
      "total size of the script cache",
      `${bytes(ScriptTable.LIMIT_BYTES)}, where each counts as its length plus ` +
      `${ScriptTable.OVERHEAD_BYTES} bytes`,
      "scripts that `EVAL` added are evicted. If that is not enough, `SCRIPT LOAD` is refused"
    ],
    [
      "nesting of blocks and expressions",
      number(NESTING_LIMIT),
      "the script does not compile, as in Redis"
    ],
    [
      "locals, upvalues and registers of one function",
      `${LOCALS_LIMIT}, ${UPVALUES_LIMIT} and ${REGISTERS_LIMIT}`,
      "the script does not compile, as in Redis"
    ],
    [
      "nesting of calls",
      `${number(CALLS_LIMIT)}, of which ${TASKS_LIMIT} may be calls through \`pcall\`, ` +
      `metamethods and libraries`,
      "the error `stack overflow` or `C stack overflow`"
    ],
    [
      "arguments or results of one call",
      `${number(LIST_LIMIT)}, and ${number(VALUES_LIMIT)} from \`unpack\``,
      "the error `stack overflow` or `too many results to unpack`"
    ],
    ["length of a Lua pattern", bytes(PATTERN_LIMIT_BYTES), "a Lua error"],
    ["nesting of tables in JSON and MessagePack", number(Nesting.NESTING_LIMIT), "a Lua error"],
    [
      "nesting of tables in a reply",
      number(ValueToReply.DEPTH_LIMIT),
      "an error is returned instead"
    ],
    [
      "length of an error or status reply",
      bytes(ValueToReply.LINE_LIMIT_BYTES),
      "the text is truncated"
    ],
    [
      "size of the ACL rules of a user that runs scripts",
      bytes(EncodedRights.LIMIT_BYTES),
      "the script is refused with `-NOPERM`"
    ]
  ],
  "Members": [["members", number(MEMBERS_LIMIT), "the change is refused"]]
}

export const row = (...cells: ReadonlyArray<string>): string => `| ${cells.join(" | ")} |`

const COMMON = ["Keys and values", "Leases", "Members"]

const tablesOf = (isCommon: boolean): string =>
  Object.entries(sections).filter(([title]) => COMMON.includes(title) === isCommon).map((
    [title, rows]
  ) =>
    [
      `## ${title}\n`,
      row("what", "limit", "when the limit is exceeded"),
      "|---|---|---|",
      ...rows.map((cells) => row(...cells))
    ].join("\n")
  ).join("\n\n")

export const common = (): string => tablesOf(true)

export const further = (): string => tablesOf(false)
