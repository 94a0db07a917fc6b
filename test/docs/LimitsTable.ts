/** The tables of docs/limits.md, generated from the constants that they describe. */
import { BATCH_KEYS } from "../../src/access/loading/Loader.js"
import { OVERDUE_KEYS, OVERDUE_LOADS, OVERDUE_MILLIS } from "../../src/access/loading/Loads.js"
import * as Revalidations from "../../src/access/loading/Revalidations.js"
import { UNSENT_BYTES } from "../../src/access/loading/Unsent.js"
import * as TrackingTable from "../../src/access/node/TrackingTable.js"
import * as Waiters from "../../src/access/waiters/Waiters.js"
import * as Pattern from "../../src/base/bytes/Pattern.js"
import * as MemoryShares from "../../src/base/MemoryShares.js"
import { VISIT_BYTES } from "../../src/base/Steps.js"
import * as Lease from "../../src/cache/Lease.js"
import * as ClientReads from "../../src/connect/client/Reads.js"
import * as Protocol from "../../src/connect/Protocol.js"
import * as ClientConnection from "../../src/connect/server/ClientConnection.js"
import * as Pushes from "../../src/connect/server/Pushes.js"
import * as ReplyQueue from "../../src/connect/server/ReplyQueue.js"
import * as ClientCommand from "../../src/contract/ClientCommand.js"
import { ARGUMENTS_LIMIT } from "../../src/contract/Command.js"
import * as Command from "../../src/contract/Command.js"
import * as Key from "../../src/contract/Key.js"
import { TAGGED_LIMIT_MILLIS, TAGS_LIMIT } from "../../src/contract/LeaseCommand.js"
import * as Denials from "../../src/kv/acl/Denials.js"
import * as EncodedRights from "../../src/kv/acl/EncodedRights.js"
import * as ClientEntry from "../../src/kv/clients/ClientEntry.js"
import * as ClientTable from "../../src/kv/clients/ClientTable.js"
import { DIGIT_BYTES, FREE_DIGITS } from "../../src/kv/commands/CommandCost.js"
import { DRAWS_LIMIT } from "../../src/kv/commands/Sampling.js"
import * as Scanning from "../../src/kv/commands/Scanning.js"
import * as ScriptBudget from "../../src/kv/commands/ScriptBudget.js"
import { REQUEST_BYTES } from "../../src/kv/leases/Leases.js"
import * as Limits from "../../src/kv/Limits.js"
import { CALLS_LIMIT, TASKS_LIMIT } from "../../src/kv/lua/CallStack.js"
import { NESTING_LIMIT } from "../../src/kv/lua/compiler/ExpressionParser.js"
import {
  LOCALS_LIMIT,
  REGISTERS_LIMIT,
  UPVALUES_LIMIT
} from "../../src/kv/lua/compiler/FunctionBuilder.js"
import { LIST_LIMIT } from "../../src/kv/lua/Frame.js"
import * as Nesting from "../../src/kv/lua/library/Nesting.js"
import { PATTERN_LIMIT_BYTES } from "../../src/kv/lua/library/Pattern.js"
import { ALLOCATION_LIMIT_BYTES } from "../../src/kv/lua/Meter.js"
import { VALUES_LIMIT } from "../../src/kv/lua/Native.js"
import { ENTRIES_LIMIT } from "../../src/kv/lua/Table.js"
import * as Layout from "../../src/kv/memory/Layout.js"
import { DEFAULT_TIME_LIMIT_MILLIS } from "../../src/kv/scripts/Trial.js"
import * as ValueToReply from "../../src/kv/scripts/ValueToReply.js"
import * as SortCommand from "../../src/kv/sort/SortCommand.js"
import * as LibraryTable from "../../src/kv/store/LibraryTable.js"
import * as MessageHistory from "../../src/kv/store/MessageHistory.js"
import * as ScriptReads from "../../src/kv/store/ScriptReads.js"
import * as ScriptTable from "../../src/kv/store/ScriptTable.js"
import * as Undo from "../../src/kv/store/Undo.js"
import { PASS_BYTES } from "../../src/kv/types/list/commands/ListSearches.js"
import * as GroupAccess from "../../src/kv/types/stream/commands/GroupAccess.js"
import { NAMED_LIMIT } from "../../src/kv/types/stream/commands/StreamAccess.js"
import { NAME_LIMIT_BYTES } from "../../src/kv/types/stream/Tuples.js"
import * as LcsCommand from "../../src/kv/types/string/commands/LcsCommand.js"
import * as GeoSearch from "../../src/kv/types/zset/commands/GeoSearch.js"
import * as SortedSetAccess from "../../src/kv/types/zset/commands/SortedSetAccess.js"
import { ITEM_VISIT_BYTES } from "../../src/kv/values/TreeType.js"
import * as ScriptMemory from "../../src/live/memory/ScriptMemory.js"
import { PATTERNS_LIMIT } from "../../src/redis/acl/Rules.js"
import { PREFIXES_LIMIT } from "../../src/redis/commands/TrackingCommands.js"
import { CONNECTIONS_LIMIT } from "../../src/redis/server/Server.js"
import * as ServerContext from "../../src/redis/server/ServerContext.js"
import {
  UNANSWERED_LIMIT,
  UNANSWERED_LIMIT_BYTES
} from "../../src/redis/server/UnansweredRequests.js"
import { READ_AT_ONCE_LIMIT } from "../../src/redis/state/Tracking.js"
import { MEMBERS_LIMIT } from "../../src/service/Members.js"
import { PENDING_BYTES, PENDING_WRITES } from "../../src/service/RequestRules.js"
import * as Resp from "../../src/wire/Resp.js"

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
      "arguments of one command together",
      `${bytes(Resp.REQUEST_LIMIT_BYTES)}, where each argument counts as its length plus ` +
      `${Resp.ARGUMENT_OVERHEAD_BYTES} bytes`,
      "the command is refused: split it into several"
    ],
    ["commands queued by `MULTI` together", bytes(Command.LIMIT_BYTES), "`EXEC` is refused"],
    [
      "all keys together",
      `\`--max-memory\`, and ${bytes(Layout.standard.capacityBytes)} of memory for keys with ` +
      `values of up to ${bytes(Layout.standard.packedBytes)} ` +
      "([operations](operations.md#limit-the-memory))",
      "keys are evicted, or writes are refused with `-OOM`"
    ]
  ],
  "Reads": [
    [
      "names and values in one reply, as of `KEYS`, `MGET`, `HGETALL` or `LRANGE`",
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
      "values that `GET` of one `SORT` refers to, and those of `BY` beyond " +
      `${VISIT_BYTES} bytes each`,
      bytes(repliedBytes),
      "an error is returned, and nothing is stored"
    ],
    [
      `patterns of a \`SORT\` that costs more than ${bytes(copied.one)}`,
      `${SortCommand.GETS_LIMIT} of \`GET\`, and ${bytes(SortCommand.PATTERNS_LIMIT_BYTES)} in all`,
      "the command is refused: use `SORT_RO`, or `LIMIT`"
    ],
    [
      "strings compared by `LCS`",
      `${number(LcsCommand.CELLS_LIMIT)} pairs of bytes, such as two strings of ` +
      `${number(Math.floor(Math.sqrt(LcsCommand.CELLS_LIMIT)) - 1)} bytes`,
      "the command is refused, as in Redis"
    ],
    ["length of a pattern", bytes(Pattern.LIMIT_BYTES), "the pattern matches nothing"],
    [
      "steps to compare a pattern with one name",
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
      "bytes of existing values that are copied: by `APPEND` and `BITOP`, by the first " +
      "`SETRANGE`, `SETBIT` or `BITFIELD` of a key and the first after each read of its value, " +
      "and an eighth of the value by `COPY`",
      `${bytes(copied.one)} for the largest write, ${bytes(copied.others)} for all others together`,
      "the command or the whole transaction is refused: use several transactions"
    ],
    [
      "digits that `INCRBYFLOAT` and `HINCRBYFLOAT` add, including those that an exponent stands for",
      `part of the same limit, where each digit after the first ${number(FREE_DIGITS)} of a sum ` +
      `counts as ${DIGIT_BYTES} bytes`,
      "the same"
    ],
    [
      "items that are visited: popped with a count, combined by `SUNIONSTORE` and its like, or " +
      "searched by `LREM` and `LINSERT`, which count the whole list",
      `part of the same limit, where an element or a member of a set counts as its length plus ` +
      `${ITEM_VISIT_BYTES} bytes, and in a search as at most its length plus ${PASS_BYTES}`,
      EXCEPT_LARGE
    ]
  ],
  "Sorted sets and hashes": [
    [
      "length of a score, a weight, a coordinate or a distance",
      bytes(SortedSetAccess.NUMBER_LIMIT_BYTES),
      "it is refused as not a float"
    ],
    [
      "members that a write pops, removes as a range, or combines and stores",
      "part of the cost of a write, where each counts as its length plus about " +
      `${SortedSetAccess.MEMBER_BYTES} bytes. A removal counts the members that stay if they are fewer`,
      EXCEPT_LARGE
    ],
    [
      "members in and near the area of `GEOSEARCHSTORE`, `GEORADIUS` or `GEORADIUSBYMEMBER`",
      "part of the cost of a write, where each counts as its length plus about " +
      `${SortedSetAccess.MEMBER_BYTES + GeoSearch.POSITION_BYTES} bytes`,
      "the same"
    ],
    ["values that `HGETEX` or `HGETDEL` returns", bytes(copied.one), "the command is refused"]
  ],
  "Streams": [
    ["name of a consumer group or a consumer", bytes(NAME_LIMIT_BYTES), "the command is refused"],
    ["streams in one `XREAD` or `XREADGROUP`", number(NAMED_LIMIT), "the command is refused"],
    ["ids in one `XCLAIM`", number(NAMED_LIMIT), "the command is refused"],
    [
      "entries that one `XREADGROUP` or `XAUTOCLAIM` takes",
      `about ${bytes(GroupAccess.DELIVERED_LIMIT_BYTES)}, where each counts as its length plus ` +
      bytes(GroupAccess.PENDING_BYTES),
      "fewer entries are returned, and the next request continues"
    ],
    [
      "pending entries that `XPENDING` returns, or that `XGROUP DELCONSUMER` removes",
      `part of the cost of a write, where each counts as about ${VISIT_BYTES} bytes`,
      "the command is refused: give `XPENDING` a lower count. The removal may be a " +
      "[large write](#large-writes)"
    ]
  ],
  "Leases": [
    [
      "all leases and requests for leases together",
      `${bytes(Limits.standard.leaseBytes)}, where each counts as the length of its name plus ` +
      `${REQUEST_BYTES} bytes`,
      "the request fails with `Unavailable`; `getOrSet` computes without storing the value"
    ],
    ["name of a lease", bytes(Lease.NAME_LIMIT_BYTES), "the request is refused"]
  ],
  "`cached`": [
    ["tags of one value", number(TAGS_LIMIT), "the value is returned, but not stored"],
    [
      "`ttl` and `staleFor` of a value with tags together",
      `${TAGGED_LIMIT_MILLIS / 86_400_000} days`,
      "the value expires then"
    ],
    ["ids in one call of `loadMany`", number(BATCH_KEYS), "it is called again for the next ones"],
    [
      "invalidations that a process repeats",
      `${bytes(UNSENT_BYTES)}, about 200,000 keys`,
      "further ones that fail are reported, and not repeated"
    ],
    [
      "refreshes of stale values, in one cache of a process",
      `${Revalidations.REVALIDATION_LOADS} loads with ${number(Revalidations.REVALIDATION_KEYS)} ` +
      `keys, or ${Revalidations.SPARE_LOADS} beside those that have outlasted \`maxWait\``,
      `the stale value is returned, and its refresh waits. When ${
        number(Revalidations.WAITING_KEYS)
      } wait, the half with the newer values is dropped`
    ],
    [
      "loads without callers that outlast `maxWait`",
      `${number(OVERDUE_KEYS)} keys of a cache, ${OVERDUE_LOADS} loads of a key, for ` +
      `${OVERDUE_MILLIS / 60_000} minutes`,
      "the signal is aborted, and the result is dropped"
    ]
  ],
  "Clients of `connect`": [
    [
      "clients that write or have leases, in the whole cluster",
      number(ClientTable.CLIENTS_LIMIT),
      "the writes of further clients are refused"
    ],
    [
      "time for which the cluster remembers a client without writes and leases",
      `${ClientCommand.IDLE_MILLIS / 1_000} seconds`,
      "its next write registers it again"
    ],
    [
      "writes of one client that are under way",
      `${number(ClientCommand.UNANSWERED_LIMIT)}; fewer just after a failover`,
      "the next ones wait in the client"
    ],
    [
      "requests that wait in one client",
      `${number(ClientReads.PENDING_READS)} reads; ${number(PENDING_WRITES)} writes of ` +
      `${bytes(PENDING_BYTES)} together`,
      "further ones fail with `Unavailable`"
    ],
    [
      "arguments of one write, where an entry of `setMany` has up to 5",
      number(ARGUMENTS_LIMIT),
      "the write is refused: split it into several"
    ],
    [
      "reply that is kept for a write that may be sent again",
      bytes(ClientEntry.REPLY_LIMIT_BYTES),
      "if the connection breaks before the reply arrives, the write has happened, but its reply " +
      "is lost"
    ],
    [
      "all kept replies together",
      `${bytes(ClientTable.KEPT_LIMIT_BYTES)}, where each counts as its length plus about ` +
      `${ClientTable.OVERHEAD_BYTES} bytes`,
      "a write that is sent again is not applied twice, but fails with `UnknownOutcome`"
    ],
    [
      "keys or arguments of one read, and the values in its reply",
      `${number(ARGUMENTS_LIMIT)}, and ${bytes(Protocol.REPLY_LIMIT_BYTES)}`,
      "the read is refused: split it into several"
    ],
    [
      "unanswered requests of one client at a node",
      `${number(ClientConnection.UNANSWERED_LIMIT)}, and ` +
      bytes(ClientConnection.UNANSWERED_LIMIT_BYTES),
      "the next requests are read when earlier ones have been answered"
    ],
    [
      "subscriptions and streams of changes of one client",
      number(Pushes.OPEN_LIMIT),
      "the next one is refused"
    ],
    [
      "messages and replies that a client has not read",
      bytes(ReplyQueue.QUEUE_LIMIT_BYTES),
      "a subscription that gets a further message fails with `MessagesLost`"
    ],
    [
      "messages that a node keeps for clients that change their node",
      `at most ${bytes(MemoryShares.ample.messagesBytes)}, ` +
      `with ${MessageHistory.OVERHEAD_BYTES} bytes for each`,
      "a subscription that has missed older ones fails with `MessagesLost`"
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
      "the next requests are read when earlier ones have been answered"
    ],
    [
      "keys that one blocking command waits for",
      number(Waiters.KEYS_LIMIT),
      "the command is refused"
    ],
    [
      "keys that all blocking commands wait for together",
      number(Waiters.TOTAL_KEYS_LIMIT),
      "further ones are refused with `-TRYAGAIN`"
    ],
    [
      "replies that a client has not read",
      bytes(ServerContext.OUTPUT_LIMIT_BYTES),
      "the next replies are written when the client has read some"
    ],
    [
      "published messages and invalidations that a client has not read",
      bytes(ServerContext.PUSHED_LIMIT_BYTES),
      "its connection is closed"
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
      `${number(ScriptReads.LIMIT_BYTES)} bytes, with ${ScriptReads.KEY_BYTES} more for each name`,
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
      "steps to compare names with the patterns of a user, where a pattern such as `app:*` takes one",
      `${number(Pattern.STEPS_LIMIT)} for one name, ${number(Denials.STEPS_LIMIT)} for one request`,
      "the request is refused with `-NOPERM`"
    ]
  ],
  "Scripts": [
    [
      "time of the scripts of one request or transaction",
      `\`--script-time-limit\`: ${DEFAULT_TIME_LIMIT_MILLIS / 1_000} s`,
      "the script is stopped with an error, and has changed nothing"
    ],
    [
      "their work, which includes their memory and replies",
      `\`--script-work-limit\`: none, or at most ${bytes(ScriptBudget.MOST_WORK_BYTES)}`,
      "the same"
    ],
    [
      "memory in use on the leader while a script runs",
      `${100 * ScriptMemory.FULL}% of its heap or of its machine`,
      "the same"
    ],
    [
      "length of a string of Lua, and of a script's reply",
      bytes(ALLOCATION_LIMIT_BYTES),
      "the same"
    ],
    [
      "keys of a Lua table outside its array part, and keys that one script changes",
      `${number(ENTRIES_LIMIT)} and ${number(Undo.KEYS_LIMIT)}`,
      "the same"
    ],
    ["bytes that one call copies, as by `BITOP`", bytes(copied.one), "the same"],
    ["length of a script or a library", bytes(ScriptTable.TEXT_LIMIT_BYTES), "it is refused"],
    [
      "all libraries of functions together",
      `${bytes(LibraryTable.LIMIT_BYTES)}, where each library and each function counts ` +
      `${LibraryTable.OVERHEAD_BYTES} bytes more`,
      "the next library is refused"
    ],
    [
      "scripts of `EVAL` that `EVALSHA` finds",
      number(Limits.standard.recentScripts),
      "the least recently used one is forgotten"
    ],
    [
      "all scripts together",
      `${bytes(ScriptTable.LIMIT_BYTES)}, where each counts as its length plus ` +
      `${ScriptTable.OVERHEAD_BYTES} bytes`,
      "scripts of `EVAL` are forgotten, then `SCRIPT LOAD` is refused"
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
      `${number(CALLS_LIMIT)}, of which ${TASKS_LIMIT} by \`pcall\`, metamethods and libraries`,
      "the error `stack overflow` or `C stack overflow`"
    ],
    [
      "arguments or results of one call",
      `${number(LIST_LIMIT)}, and ${number(VALUES_LIMIT)} from \`unpack\``,
      "the error `stack overflow` or `too many results to unpack`"
    ],
    ["length of a Lua pattern", bytes(PATTERN_LIMIT_BYTES), "a Lua error"],
    ["levels of tables in JSON and MessagePack", number(Nesting.NESTING_LIMIT), "a Lua error"],
    [
      "levels of tables in a reply",
      number(ValueToReply.DEPTH_LIMIT),
      "an error is returned instead"
    ],
    ["length of an error or a status", bytes(ValueToReply.LINE_LIMIT_BYTES), "it is cut off"],
    [
      "rules of a user that runs scripts",
      bytes(EncodedRights.LIMIT_BYTES),
      "the script is refused with `-NOPERM`"
    ]
  ],
  "Members": [["members", number(MEMBERS_LIMIT), "the change is refused"]]
}

export const row = (...cells: ReadonlyArray<string>): string => `| ${cells.join(" | ")} |`

export const limits = (): string =>
  Object.entries(sections).map(([title, rows]) =>
    [
      `## ${title}\n`,
      row("what", "limit", "above the limit"),
      "|---|---|---|",
      ...rows.map((cells) => row(...cells))
    ].join("\n")
  ).join("\n\n")
