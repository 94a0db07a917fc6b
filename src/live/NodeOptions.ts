/**
 * The options of a node: its id, the initial members of its cluster or the cluster that it joins,
 * its data folder, its timeouts and its limits. They are validated here.
 */
import { Duration, Effect, Either } from "effect"
import { createHash } from "node:crypto"
import * as MemoryPolicy from "../kv/store/MemoryPolicy.js"
import * as Members from "../node/Members.js"
import type { ReadMode } from "../node/Node.js"
import * as NodeProgram from "../node/NodeProgram.js"
import type { SyncMode } from "../raft/Configuration.js"
import * as FeatureLevel from "../raft/FeatureLevel.js"
import type { Recovered } from "../service/Storage.js"
import type * as JoinCluster from "./JoinCluster.js"
import type { Credentials } from "./RedisClient.js"

export interface Join {
  /** `host:port` where any member serves Redis clients (redis/server/RedisServer.ts). */
  readonly at: string
  /** `host:port` where the other members reach this node. */
  readonly listen: string
  /** Id of a lost member to replace. That member is removed when this node becomes a voter. */
  readonly replaces?: string
  /** The user and password with which the node asks to join, if the cluster requires them. */
  readonly credentials?: Credentials
}

export interface Options {
  readonly id: string
  /**
   * The initial members of the cluster, this node included: `"n1=host:port,..."` or an array of
   * members. The node learns of later members from its Raft log. An address that is given here
   * overrides the one in the log, because that member may have moved.
   */
  readonly peers?: string | ReadonlyArray<Members.Member>
  /** Makes the node join a running cluster. Use it instead of `peers`. */
  readonly join?: Join
  /**
   * `host:port` on which this node listens for its peers, if they reach it at another address, for
   * example behind NAT or in a container. Default the address in `peers` or `join.listen`.
   */
  readonly bind?: string
  /** The data folder. It is created if it does not exist, and must belong to one node only. */
  readonly data: string
  /**
   * A node starts an election if it has not heard from a leader for a random time: at least this
   * value, and less than twice this value. Default 300 milliseconds.
   */
  readonly electionTimeout?: Duration.DurationInput
  /**
   * Interval between heartbeats of the leader. Default 50 milliseconds; at least 10, and at most a
   * third of the election timeout.
   */
  readonly heartbeat?: Duration.DurationInput
  /**
   * The highest feature level that this node supports (raft/FeatureLevel.ts). The level of the
   * cluster does not rise above it. Default the newest level of this version.
   */
  readonly featureLevel?: number
  /**
   * When a write is synced to disk: before it is acknowledged (`always`) or within a second
   * (`everysec`). The leader's setting applies to the whole cluster. If the leader has no setting,
   * the cluster keeps its current mode. A new cluster begins with `always`.
   */
  readonly sync?: SyncMode
  /** Time limit for a request. Default 5 seconds. */
  readonly requestTimeout?: Duration.DurationInput
  /** Consistency of reads that do not specify one. Default `linearizable`. */
  readonly reads?: ReadMode
  /**
   * Approximate memory limit for the keys, in force while this node is the leader
   * (docs/operations.md). Use the same value on all nodes. Default no limit.
   */
  readonly maxMemoryBytes?: number
  /**
   * Eviction policy when the limit is reached, as in Redis. Default `noeviction`, which refuses
   * writes.
   */
  readonly maxMemoryPolicy?: MemoryPolicy.Policy
}

/**
 * Returns a hash of the initial members and their addresses. Nodes whose data folders were created
 * with the same list belong to one cluster. A folder keeps its cluster id when members are added,
 * removed or moved.
 *
 * `machine` is the name of the application's state machine, or "" if the cluster replicates the
 * cache. A state machine and a cache at the same addresses have different cluster ids, so that
 * their nodes never connect.
 */
export const clusterIdOf = (members: ReadonlyArray<Members.Member>, machine = ""): string => {
  const sorted = [...members].sort((a, b) => (a.id < b.id ? -1 : 1))
  return createHash("sha256").update(Members.format(sorted) + machine).digest("hex").slice(0, 16)
}

/** The settings that do not depend on the node, and so may be the same on all nodes. */
export interface Behavior extends NodeProgram.Options {
  readonly reads: ReadMode
  readonly memory: MemoryPolicy.Settings
}

export const defaults: Behavior = {
  ...NodeProgram.defaults,
  reads: "linearizable",
  memory: MemoryPolicy.defaults
}

export interface Valid extends Behavior {
  /** This node's id, and the address where its peers reach it. */
  readonly self: Members.Member
  /** The address on which this node listens for its peers. */
  readonly bind: Omit<Members.Member, "id">
  /** The initial members as given, this node included. Empty if the node joins a cluster. */
  readonly peers: ReadonlyArray<Members.Member>
  readonly join: JoinCluster.Join | undefined
  /** Name of the application's state machine that the node replicates instead of the cache. */
  readonly machine?: string
}

type ClusterOptions = Pick<Valid, "join" | "peers" | "self">

const clusterOptionsOf = (options: Options): Either.Either<ClusterOptions, string> =>
  Either.gen(function*() {
    const { id, join, peers } = options
    if (join !== undefined && peers !== undefined) {
      return yield* Either.left(
        "both peers and join are set. Set either peers (new cluster) or join (existing cluster)"
      )
    }
    if (join !== undefined) {
      const { credentials } = join
      const address = yield* Either.mapLeft(Members.parseAddress(join.at), (why) => `join: ${why}`)
      const at = credentials === undefined ? address : { ...address, credentials }
      const listen = `${id}=${join.listen}`
      const [self] = yield* Either.mapLeft(Members.parse(listen), (why) => `listen: ${why}`)
      return { self: self!, peers: [], join: { at, replaces: join.replaces } }
    }
    if (peers === undefined) {
      return yield* Either.left(
        "neither peers nor join is set. Set peers (new cluster) or join (existing cluster)"
      )
    }
    const parsed = typeof peers === "string" ? Members.parse(peers) : Members.validate(peers)
    const members = yield* Either.mapLeft(parsed, (why) => `peers: ${why}`)
    const self = members.find((member) => member.id === id)
    if (self === undefined) {
      const ids = members.map((each) => each.id).join(", ")
      return yield* Either.left(`peers does not contain this node, ${id}: it lists ${ids}`)
    }
    return { self, peers: members, join: undefined }
  })

/** Checks the options and fills in defaults. An error message is on the left side. */
export const validate = (options: Options): Either.Either<Valid, string> => {
  const cluster = clusterOptionsOf(options)
  if (Either.isLeft(cluster)) return Either.left(cluster.left)
  const { self } = cluster.right
  const bind = options.bind === undefined
    ? Either.right({ host: self.host, port: self.port })
    : Members.parseAddress(options.bind)
  if (Either.isLeft(bind)) return Either.left(`bind: ${bind.left}`)
  const { reads = defaults.reads } = options
  const millis = (given: Duration.DurationInput | undefined, otherwise: number): number =>
    given === undefined ? otherwise : Duration.toMillis(given)
  const electionTimeoutMillis = millis(options.electionTimeout, defaults.electionTimeoutMillis)
  const heartbeatMillis = millis(options.heartbeat, defaults.heartbeatMillis)
  const requestTimeoutMillis = millis(options.requestTimeout, defaults.requestTimeoutMillis)
  if (!(heartbeatMillis >= 10 && electionTimeoutMillis >= 3 * heartbeatMillis)) {
    return Either.left(
      `the heartbeat is ${heartbeatMillis} ms and the election timeout is ` +
        `${electionTimeoutMillis} ms. The heartbeat must be at least 10 ms, and the election ` +
        "timeout must be at least three heartbeats"
    )
  }
  const { maxMemoryBytes: limitBytes = 0, maxMemoryPolicy: policy = MemoryPolicy.defaults.policy } =
    options
  if (!Number.isSafeInteger(limitBytes) || limitBytes < 0) {
    return Either.left(`maxMemoryBytes: ${limitBytes} is not a number of bytes`)
  }
  const { featureLevel = FeatureLevel.NEWEST } = options
  if (!FeatureLevel.isKnown(featureLevel)) {
    const { FIRST, NEWEST } = FeatureLevel
    return Either.left(
      `featureLevel: this version does not support ${featureLevel}, only ${FIRST} to ${NEWEST}`
    )
  }
  return Either.right({
    ...cluster.right,
    bind: bind.right,
    featureLevel,
    ...(options.sync === undefined ? {} : { sync: options.sync }),
    electionTimeoutMillis,
    heartbeatMillis,
    requestTimeoutMillis,
    reads,
    memory: { ...MemoryPolicy.defaults, limitBytes, policy }
  })
}

/**
 * Warns if `peers` contains nodes that are not initial members, because naming a node there does
 * not add it to the cluster.
 */
export const warnOfOthers = ({ peers }: Valid, { bootstrap }: Recovered): Effect.Effect<void> => {
  const others = peers.filter(({ id }) => bootstrap.addresses[id] === undefined)
  if (others.length === 0) return Effect.void
  return Effect.logWarning(
    `peers lists nodes that are not initial members: ${others.map(({ id }) => id).join(", ")}. ` +
      "This sets their addresses, but does not add them. To add a node, start it with --join"
  )
}
