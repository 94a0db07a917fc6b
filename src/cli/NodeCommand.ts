/**
 * `raftcache --id ...`: runs one node of a cluster, with its Redis server, until the process is
 * stopped.
 */
import {
  Config,
  ConfigError as ConfigErrors,
  Context,
  Effect,
  Either,
  Layer,
  LogLevel,
  Option
} from "effect"
import * as RaftCache from "../cache/RaftCache.js"
import * as MemoryPolicy from "../kv/store/MemoryPolicy.js"
import * as GarbageLimit from "../live/GarbageLimit.js"
import * as NodeDisk from "../live/NodeDisk.js"
import type { Credentials } from "../live/RedisClient.js"
import * as Members from "../node/Members.js"
import { Node, readModes } from "../node/Node.js"
import * as NodeProgram from "../node/NodeProgram.js"
import * as Configurations from "../raft/Configuration.js"
import * as FeatureLevel from "../raft/FeatureLevel.js"
import * as RedisServer from "../redis/server/Server.js"
import * as Notifications from "../redis/state/Notifications.js"
import * as Flags from "./Flags.js"
import * as Logs from "./Logs.js"
import * as NodeReports from "./NodeReports.js"
import * as Secrets from "./Secrets.js"

export const spec = {
  id: { type: "string" },
  peers: { type: "string" },
  join: { type: "string" },
  listen: { type: "string" },
  bind: { type: "string" },
  replaces: { type: "string" },
  redis: { type: "string" },
  announce: { type: "string" },
  "sentinel-name": { type: "string" },
  "cluster-mode": { type: "string" },
  ...Secrets.spec,
  "protected-mode": { type: "string" },
  "max-clients": { type: "string" },
  data: { type: "string" },
  sync: { type: "string" },
  "election-timeout": { type: "string" },
  heartbeat: { type: "string" },
  "feature-level": { type: "string" },
  reads: { type: "string" },
  "max-memory": { type: "string" },
  "max-memory-policy": { type: "string" },
  "notify-keyspace-events": { type: "string" },
  "log-level": { type: "string" }
} as const satisfies Flags.Spec

const address = (name: string) =>
  Config.mapOrFail(
    Config.string(name),
    (text) =>
      Either.mapLeft(Members.parseAddress(text), (why) => ConfigErrors.InvalidData([name], why))
  )

/**
 * Maximum for `--election-timeout` and `--heartbeat`, in milliseconds. Longer times are useless, so
 * a higher number is refused as a typo.
 */
const MILLIS_LIMIT = 60_000

/**
 * Maximum for `--max-clients`. A process cannot have so many open files, so a higher number is
 * refused as a typo.
 */
const CLIENTS_LIMIT = 1_000_000

const millis = (name: string, min: number, otherwise: number) =>
  Config.withDefault(Flags.integer(name, min, MILLIS_LIMIT), otherwise)

const bytes = (name: string) =>
  Config.mapOrFail(
    Config.string(name),
    (text) =>
      Either.fromNullable(
        MemoryPolicy.parseBytes(text),
        () => ConfigErrors.InvalidData([name], "Expected bytes, such as 100mb or 1gb")
      )
  )

export const config = Config.all({
  id: Config.nonEmptyString("ID"),
  peers: Config.option(Config.nonEmptyString("PEERS")),
  join: Config.option(Config.nonEmptyString("JOIN")),
  listen: Config.option(Config.nonEmptyString("LISTEN")),
  bind: Config.option(address("BIND")),
  replaces: Config.option(Config.nonEmptyString("REPLACES")),
  redis: Config.withDefault(address("REDIS"), { host: "127.0.0.1", port: 6379 }),
  announce: Config.option(address("ANNOUNCE")),
  sentinelName: Config.withDefault(
    Config.validate(Config.nonEmptyString("SENTINEL_NAME"), {
      message: "Expected a name without spaces",
      validation: (name) => /^[!-~]+$/.test(name)
    }),
    RedisServer.GROUP_NAME
  ),
  clusterMode: Config.withDefault(Flags.choice("CLUSTER_MODE", ["yes", "no"]), "yes"),
  secrets: Secrets.config,
  protectedMode: Config.withDefault(Flags.choice("PROTECTED_MODE", ["yes", "no"]), "yes"),
  maxClients: Config.withDefault(
    Flags.integer("MAX_CLIENTS", 1, CLIENTS_LIMIT),
    RedisServer.CONNECTIONS_LIMIT
  ),
  data: Config.option(Config.nonEmptyString("DATA")),
  sync: Config.option(Flags.choice("SYNC", Configurations.syncModes)),
  electionTimeout: millis("ELECTION_TIMEOUT", 30, NodeProgram.defaults.electionTimeoutMillis),
  heartbeat: millis("HEARTBEAT", 10, NodeProgram.defaults.heartbeatMillis),
  featureLevel: Config.withDefault(
    Flags.integer("FEATURE_LEVEL", FeatureLevel.FIRST, FeatureLevel.NEWEST),
    FeatureLevel.NEWEST
  ),
  reads: Config.withDefault(Flags.choice("READS", readModes), "linearizable"),
  maxMemoryBytes: Config.withDefault(bytes("MAX_MEMORY"), MemoryPolicy.defaults.limitBytes),
  maxMemoryPolicy: Config.withDefault(
    Flags.choice("MAX_MEMORY_POLICY", MemoryPolicy.policies),
    MemoryPolicy.defaults.policy
  ),
  notifyKeyspaceEvents: Config.withDefault(
    Config.validate(Config.string("NOTIFY_KEYSPACE_EVENTS"), {
      message: `Expected letters of ${Notifications.KNOWN}`,
      validation: Notifications.isValid
    }),
    ""
  ),
  logLevel: Config.withDefault(Config.logLevel("LOG_LEVEL"), LogLevel.Info)
})

/** Reads whether the node begins a new cluster (`--peers`) or joins a running one (`--join`). */
const clusterOptionsOf = (
  { join, listen, peers, replaces }: Config.Config.Success<typeof config>,
  credentials: Credentials | undefined
): Either.Either<Pick<RaftCache.Options, "join" | "peers">, Flags.UsageError> => {
  const usage = (message: string) => Either.left(new Flags.UsageError({ message }))
  if (Option.isNone(join)) {
    if (Option.isNone(peers)) {
      return usage("--peers is missing: a node needs either --peers (new cluster) or --join")
    }
    const hasJoinFlags = Option.isSome(listen) || Option.isSome(replaces)
    return hasJoinFlags
      ? usage("--listen and --replaces are for --join only. With --peers, omit them")
      : Either.right({ peers: peers.value })
  }
  if (Option.isSome(peers)) {
    return usage("--peers begins a cluster and --join joins one. Give one of them, not both")
  }
  if (Option.isNone(listen)) {
    return usage("--listen is missing: --join needs the address at which peers reach this node")
  }
  const replacement = Option.isSome(replaces) ? { replaces: replaces.value } : {}
  const login = credentials === undefined ? {} : { credentials }
  return Either.right({ join: { at: join.value, listen: listen.value, ...replacement, ...login } })
}

/**
 * If an error message begins with the name of an option, such as `join`, replaces the name by the
 * flag `--join`.
 */
const aboutFlag = ({ message }: RaftCache.Invalid): Flags.UsageError =>
  new Flags.UsageError({ message: message.replace(/^(?=(bind|join|listen|peers)\b)/, "--") })

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const options = yield* Flags.read(config, yield* Flags.provider(argv, spec))
    const { electionTimeout, featureLevel, heartbeat, id, maxMemoryBytes, maxMemoryPolicy, reads } =
      options
    const logs = Logs.layer(options.logLevel)
    const redis = {
      ...options.redis,
      reads,
      groupName: options.sentinelName,
      clusterMode: options.clusterMode === "yes",
      notifyKeyspaceEvents: options.notifyKeyspaceEvents,
      users: yield* Secrets.users(options.secrets).pipe(Logs.ofNode(id), Effect.provide(logs)),
      connectionsLimit: options.maxClients,
      protectedMode: options.protectedMode === "yes",
      ...(Option.isSome(options.announce) ? { announce: options.announce.value } : {})
    }
    const data = Option.getOrElse(options.data, () => `./data/${id}`)
    const credentials = Option.isSome(options.join)
      ? yield* Secrets.credentials(options.secrets)
      : undefined
    const cluster = yield* clusterOptionsOf(options, credentials)
    const settings = {
      id,
      ...cluster,
      ...(Option.isSome(options.bind) ? { bind: Members.formatAddress(options.bind.value) } : {}),
      data,
      ...(Option.isSome(options.sync) ? { sync: options.sync.value } : {}),
      electionTimeout,
      heartbeat,
      featureLevel,
      maxMemoryBytes,
      maxMemoryPolicy
    }
    const valid = yield* Either.mapLeft(RaftCache.validate(settings), aboutFlag)
    // No application competes for the thread pool here, so the log needs no thread of its own.
    const world: RaftCache.World = { storage: (folder) => NodeDisk.layerStorage(data, folder) }
    const served = Layer.provideMerge(RedisServer.layer(redis), RaftCache.layer(settings, world))
    yield* GarbageLimit.collectEarly
    return yield* Effect.gen(function*() {
      yield* NodeReports.starting(settings, valid)
      const services = yield* Layer.build(served)
      const bound = Members.formatAddress(Context.get(services, RedisServer.RedisServer))
      const node = Context.get(services, Node)
      yield* Effect.forkScoped(NodeReports.serving(node, `redis://${bound}`))
      return yield* node.stopped
    }).pipe(NodeReports.untilStopped, Logs.ofNode(id), Effect.provide(logs))
  })
