/**
 * The metrics that a Redis server adds to those of its node (live/metrics). In `INFO` they have the
 * names that tools and client libraries look for. Fields of Redis that do not apply are omitted.
 */
import type { Row, Table } from "../../live/metrics/Metric.ts"
import { counter, decimals, gauge, group, histogram, text } from "../../live/metrics/Metric.ts"
import type { Client, Server } from "../commands/Command.ts"
import { seesCluster } from "../state/ConnectedClient.ts"
import * as MemberRoles from "../state/MemberRoles.ts"
import type { Calls } from "./CommandStats.ts"

/**
 * The version of Redis whose commands this server has. Libraries choose their features by it:
 * redis-py refuses client-side caching below 7.4. Replies that have changed since 7.0 keep their
 * older form (docs/reference/redis-commands.md), and scripts have their own version
 * (RedisLibrary.ts).
 */
export const REDIS_VERSION = "7.4.0"

export interface Source {
  readonly server: Server
  /** The client that asks, if any. */
  readonly client?: Client
}

type Rows = ReadonlyArray<Row<Source>>

const uptimeSeconds = ({ server }: Source): number =>
  Math.floor((server.loop.nowMillis() - server.startedAtMillis) / 1000)

const trackingBytes = ({ server }: Source): number =>
  server.tracking.bytes + server.store.trackers.table.bytes

const otherBytes = (source: Source): number => {
  const { clientMemory, status, store, system } = source.server
  const knownBytes = store.usedBytes + store.frozenBytes + trackingBytes(source) +
    clientMemory.bytes + status().logMemoryBytes
  return Math.max(0, system.processBytes() - knownBytes)
}

const stats: Rows = [
  counter(
    "total_connections_received",
    "connections_received_total",
    "Connections that were accepted.",
    ({ server }) => server.totals.connections
  ),
  counter(
    "total_commands_processed",
    "commands_processed_total",
    "Requests with a known command.",
    ({ server }) => server.totals.commands
  ),
  gauge(
    "instantaneous_ops_per_sec",
    "",
    "Recent rate of commands per second.",
    ({ server }) => Math.floor(server.rates.commands.perSecond)
  ),
  counter(
    "total_net_input_bytes",
    "net_input_bytes_total",
    "Bytes received from clients.",
    ({ server }) => server.totals.inputBytes
  ),
  counter(
    "total_net_output_bytes",
    "net_output_bytes_total",
    "Bytes sent to clients.",
    ({ server }) => server.totals.outputBytes
  ),
  gauge(
    "instantaneous_input_kbps",
    "",
    "Recent network input, in KiB per second.",
    ({ server }) => server.rates.inputBytes.perSecond / 1024,
    decimals(2)
  ),
  gauge(
    "instantaneous_output_kbps",
    "",
    "Recent network output, in KiB per second.",
    ({ server }) => server.rates.outputBytes.perSecond / 1024,
    decimals(2)
  ),
  counter(
    "rejected_connections",
    "rejected_connections_total",
    "Connections that were rejected because of `--max-clients` or a lack of memory.",
    ({ server }) => server.totals.rejectedConnections
  ),
  counter(
    "evicted_clients",
    "evicted_clients_total",
    "Connections that were closed because memory was short.",
    ({ server }) => server.totals.evictedClients
  ),
  counter(
    "expired_keys",
    "expired_keys_total",
    "Keys that have expired.",
    ({ server }) => server.totals.expiredKeys
  ),
  gauge(
    "pubsub_channels",
    "pubsub_channels",
    "Channels with subscribers at this node.",
    ({ server }) => server.subscriptions.size("channel")
  ),
  gauge(
    "pubsub_patterns",
    "pubsub_patterns",
    "Patterns with subscribers at this node.",
    ({ server }) => server.subscriptions.size("pattern")
  ),
  gauge(
    "pubsubshard_channels",
    "",
    "Shard channels with subscribers at this node.",
    ({ server }) => server.subscriptions.size("shard")
  ),
  gauge(
    "tracking_total_keys",
    "tracking_keys",
    "Keys that clients track.",
    ({ server }) => server.tracking.keys
  ),
  gauge(
    "tracking_total_items",
    "",
    "Tracked keys, counted once for each client.",
    ({ server }) => server.tracking.items
  ),
  gauge(
    "tracking_total_prefixes",
    "",
    "Prefixes that clients track.",
    ({ server }) => server.tracking.prefixes
  ),
  gauge(
    "near_tracking_keys",
    "near_tracking_keys",
    "Keys that are tracked for near caches.",
    ({ server }) => server.store.trackers.table.size
  ),
  gauge(
    "near_tracking_items",
    "",
    "Tracked keys, counted once for each near cache.",
    ({ server }) => server.store.trackers.table.items
  ),
  counter(
    "total_error_replies",
    "error_replies_total",
    "Error replies.",
    ({ server }) => server.totals.errors
  ),
  counter(
    "total_reads_processed",
    "",
    "Reads from the sockets of clients.",
    ({ server }) => server.totals.inputs
  ),
  counter(
    "total_writes_processed",
    "",
    "Writes to the sockets of clients.",
    ({ server }) => server.totals.outputs
  ),
  counter(
    "acl_access_denied_auth",
    "denied_passwords_total",
    "Authentication attempts with a wrong password.",
    ({ server }) => server.totals.deniedPasswords
  )
]

const isLeader = ({ server }: Source): boolean => server.status().role === "Leader"

interface Replica extends MemberRoles.ReachableNode {
  readonly offset: number
}

const replicas = (source: Source): ReadonlyArray<readonly [string, Replica]> => {
  if (!isLeader(source)) return []
  const { lastIndex, membership } = source.server.status()
  return MemberRoles.all(source.server, source.client)
    .filter(MemberRoles.isReachable)
    .filter(({ isSelf }) => !isSelf)
    .map((replica, at) => {
      const behind = membership.members.find(({ id }) => id === replica.id)?.behind ?? 0
      return [String(at), { ...replica, offset: lastIndex - behind }]
    })
}

/** A field that only followers have. */
const ofFollower = (
  field: string,
  help: string,
  read: (leader: MemberRoles.ReachableNode | undefined, server: Server) => string | number
): Row<Source> =>
  text(field, `At a follower: ${help}`, (source) =>
    isLeader(source)
      ? undefined
      : read(MemberRoles.leader(source.server, source.client), source.server))

/** The leader is the master of all other members. Log indexes serve as replication offsets. */
const replication: Rows = [
  text(
    "role",
    "`master` at the leader, otherwise `slave`.",
    (source) => isLeader(source) ? "master" : "slave"
  ),
  ofFollower("master_host", "the leader's host.", (leader) => leader?.endpoint.host ?? "?"),
  ofFollower("master_port", "the leader's port.", (leader) => leader?.endpoint.port ?? 0),
  ofFollower(
    "master_link_status",
    "`up` or `down`.",
    (leader) => leader === undefined ? "down" : "up"
  ),
  ofFollower(
    "slave_repl_offset",
    "the last applied entry.",
    (_, { status }) => status().appliedIndex
  ),
  ofFollower("slave_read_only", "0, because it forwards writes.", () => 0),
  text(
    "connected_slaves",
    "At the leader: the members that it is connected to.",
    (source) => replicas(source).length
  ),
  group<Source, Replica>("slave", "number", replicas, [
    text("ip", "Host of a connected follower.", ({ endpoint }) => endpoint.host),
    text("port", "Redis port of the follower.", ({ endpoint }) => endpoint.port),
    text("state", "Always `online`.", () => "online"),
    text(
      "offset",
      "Index of the last log entry that the follower has acknowledged.",
      ({ offset }) => offset
    ),
    text("lag", "Always 0.", () => 0)
  ]),
  text(
    "master_repl_offset",
    "Index of the last entry in the Raft log.",
    ({ server }) => server.status().lastIndex
  )
]

const commands = ({ server }: Source) => server.stats.commands

export const table: Table<Source> = {
  Server: [
    text(
      "redis_version",
      "The version of Redis whose commands the node implements.",
      () => REDIS_VERSION
    ),
    text("redis_mode", "Always `standalone`.", () => "standalone"),
    text(
      "run_id",
      "Id of this node, in the form of Redis.",
      ({ server: { status } }) => MemberRoles.nameOf(status(), status().id)
    ),
    text("tcp_port", "Port for Redis clients.", ({ server }) => server.port()),
    gauge(
      "uptime_in_seconds",
      "uptime_seconds",
      "Time since the start of the Redis server.",
      uptimeSeconds
    ),
    gauge(
      "uptime_in_days",
      "",
      "Uptime in days.",
      (source) => Math.floor(uptimeSeconds(source) / 86_400)
    ),
    gauge(
      "tls_certificate_expiry",
      "tls_certificate_expiry_timestamp_seconds",
      "With TLS: when the certificate in use expires, in seconds since 1970.",
      ({ server: { certificate } }) => certificate && certificate.expiresAtMillis / 1000
    )
  ],
  Clients: [
    gauge(
      "connected_clients",
      "connected_clients",
      "Connections of Redis clients.",
      ({ server }) => server.connections.size
    ),
    gauge(
      "maxclients",
      "max_clients",
      "Maximum number of client connections.",
      ({ server }) => server.connectionsLimit
    ),
    gauge(
      "blocked_clients",
      "blocked_clients",
      "Clients that wait in a blocking command.",
      ({ server }) => server.waiters.size
    ),
    gauge(
      "tracking_clients",
      "tracking_clients",
      "Clients with client-side caching.",
      ({ server }) => server.tracking.clients
    ),
    gauge(
      "near_tracking_clients",
      "near_tracking_clients",
      "Clients with a near cache.",
      ({ server }) => server.store.trackers.clients.size
    )
  ],
  Memory: [
    gauge(
      "mem_tracking",
      "memory_tracking_bytes",
      "Memory usage for tracking the keys that Redis clients and near caches have read.",
      trackingBytes
    ),
    gauge(
      "mem_clients_normal",
      "memory_clients_bytes",
      "Memory usage of the buffers, transactions and subscriptions of all connections.",
      ({ server }) => server.clientMemory.bytes
    ),
    gauge(
      "mem_other",
      "memory_other_bytes",
      "Other memory of the process: the program, garbage, and memory that is free for reuse.",
      otherBytes
    ),
    gauge(
      "number_of_cached_scripts",
      "scripts",
      "Scripts that `EVALSHA` finds.",
      ({ server }) => server.store.scripts.size
    ),
    gauge(
      "number_of_functions",
      "functions",
      "Functions that `FCALL` finds.",
      ({ server }) => server.store.scripts.libraries.functionCount
    ),
    gauge(
      "number_of_libraries",
      "libraries",
      "Number of loaded function libraries.",
      ({ server }) => server.store.scripts.libraries.size
    )
  ],
  Stats: stats,
  Replication: replication,
  Commandstats: [group<Source, Calls>("cmdstat_", "command", commands, [
    counter(
      "calls",
      "commands_total",
      "Requests that were answered, except rejected ones.",
      ({ durations }) => durations.count
    ),
    counter(
      "usec",
      "",
      "Total duration of the command's calls, in microseconds.",
      ({ durations }) => durations.sumMicros,
      decimals(0)
    ),
    gauge(
      "usec_per_call",
      "",
      "Mean duration of a call, in microseconds.",
      ({ durations }) => durations.sumMicros / Math.max(1, durations.count),
      decimals(2)
    ),
    counter(
      "rejected_calls",
      "commands_rejected_total",
      "Requests that were refused before they were started.",
      ({ rejected }) => rejected
    ),
    counter(
      "failed_calls",
      "commands_failed_total",
      "Requests that were started, and answered with an error.",
      ({ failed }) => failed
    )
  ])],
  Errorstats: [group<Source, number>("errorstat_", "code", ({ server }) => server.stats.errors, [
    counter("count", "errors_total", "Error replies, by their first word.", (count) => count)
  ])],
  Latencystats: [
    group<Source, Calls>(
      "latency_percentiles_usec_",
      "command",
      (source) => [...commands(source)].filter(([, { durations }]) => durations.count > 0),
      [
        histogram(
          "",
          "command_duration_seconds",
          "Time from parsing a request to writing its reply.",
          ({ durations }) => durations
        )
      ]
    )
  ],
  Cluster: [
    // Some clients check `redis_mode` instead.
    text(
      "cluster_enabled",
      "1 with `--cluster-mode`, in database 0.",
      ({ client, server }) =>
        Number(client === undefined ? server.isCluster : seesCluster(client, server))
    )
  ]
}
