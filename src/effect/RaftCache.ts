/**
 * The cache of an application. Every process that provides `layer` is a node of the cluster, and
 * one that provides `layerClient` connects to such nodes. Requests may be sent to any node: it
 * finds the leader, also after a change of leader, and by default all reads are linearizable.
 */
import { Config, Effect, Layer } from "effect"
import { RaftCache } from "../cache/CacheService.ts"
import type { World } from "../cache/embedded/NodePorts.ts"
import { ready } from "../cache/keys/Values.ts"
import type * as Nodes from "../cache/RaftCache.ts"
import type { Removed } from "../node/Node.ts"
import type * as ServerOptions from "../redis/server/ServerOptions.ts"
import type { RedisServerError } from "../service/RedisServer.ts"
import * as NodeCode from "./NodeCode.ts"
import * as Starting from "./Starting.ts"

export * from "../cache/Api.ts"
export type { Services } from "../cache/RaftCache.ts"

/** The server for Redis clients. `RedisServer.layer` has further options. */
export interface RedisOptions
  extends
    Pick<ServerOptions.Options, "leaderlessTimeout" | "password" | "port" | "tls" | "usersFile">
{
  /** Address on which the server listens. Default `"127.0.0.1"`. */
  readonly host?: string | undefined
  /** Like the node's `protectedMode`. If only one of the two is set, it applies to both ports. */
  readonly protectedMode?: boolean | undefined
}

/** The options of a node. Either `peers` or `join` is required. */
export interface Options extends Nodes.Options {
  /**
   * Makes the node serve Redis clients, too. The command `raftcache status` and nodes that join the
   * cluster connect to this server.
   */
  readonly redis?: RedisOptions | undefined
  /**
   * Whether the layer waits until a majority of the members runs. With `false`, a process can start
   * while the others are down, and its requests then fail as in any outage. Default `true`.
   */
  readonly wait?: boolean | undefined
}

/** The errors with which a node fails to start. */
export type StartError = Nodes.StartError | RedisServerError | Removed

/**
 * A node of the cluster, connected to its peers over TCP, with its data in the folder
 * `options.data`. The layer is ready when the node can serve requests: when a majority of the
 * members runs. `world` contains hooks for tests and demonstrations.
 *
 * ```ts
 * const CacheLive = RaftCache.layer({
 *   id: "n1",
 *   peers: "n1=10.0.0.1:7001,n2=10.0.0.2:7001,n3=10.0.0.3:7001",
 *   secret: process.env.CLUSTER_SECRET,
 *   data: "/var/lib/shop"
 * })
 * ```
 */
export const layer = (options: Options, world?: World): Layer.Layer<Nodes.Services, StartError> =>
  NodeCode.layer(({ ServedNode }) =>
    Starting.awaited(
      ServedNode.layer(options, world),
      options,
      ready,
      RaftCache.use(({ stopped }) => stopped)
    )
  )

/**
 * Like `layer`, with options from Effect's configuration, such as environment variables:
 *
 * ```ts
 * const CacheLive = RaftCache.layerConfig({
 *   id: Config.String("CACHE_ID"),
 *   peers: Config.String("CACHE_PEERS"),
 *   secret: Config.Redacted("CACHE_SECRET"),
 *   data: Config.succeed("/var/lib/shop")
 * })
 * ```
 */
export const layerConfig = (
  options: Config.Wrap<Options>
): Layer.Layer<Nodes.Services, StartError | Config.ConfigError> =>
  Layer.unwrap(Effect.map(Config.unwrap(options), (unwrapped) => layer(unwrapped)))

/**
 * A single node without network or disk, for tests and experiments. Under `TestClock`, requests
 * complete without the clock being advanced, and keys expire by the time of that clock.
 */
export const layerMemory: Layer.Layer<Nodes.Services> = NodeCode.layer((code) => code.layerMemory)
