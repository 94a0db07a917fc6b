/**
 * The options of `open` and `connect` in `raftcache/promise`. This file imports nothing from
 * Effect, so that applications can use its types without Effect.
 */
import type { Connection } from "../api/Connection.js"
import type { Member } from "./Members.js"
import type { Duration, ReadMode } from "./Requests.js"

/** The paths of the PEM files for TLS. */
export interface TlsFiles {
  /** The certificate that this node shows, followed by those of intermediate authorities. */
  readonly certFile?: string | undefined
  /** The private key of that certificate. */
  readonly keyFile?: string | undefined
  /** The authorities by which this node verifies the other end. */
  readonly caFile?: string | undefined
}

/** TLS of the server for Redis clients. The files are read again when they change. */
export interface TlsOptions extends TlsFiles {
  readonly certFile: string
  readonly keyFile: string
  /**
   * Whether clients must show a certificate from an authority in `caFile`. With `optional`, only a
   * certificate that is shown must be from there. Default `yes` with `caFile`, otherwise `no`.
   */
  readonly authClients?: "yes" | "no" | "optional" | undefined
  /** With `optional`, clients without TLS are served, too. Default `required`. */
  readonly mode?: "required" | "optional" | undefined
}

/** How a node joins a running cluster. */
export interface JoinOptions {
  /** `host:port` at which any member serves Redis clients, or several of these with commas. */
  readonly at: string
  /** `host:port` at which the other members reach this node. */
  readonly listen: string
  /** Id of a lost member, which is removed when this node becomes a voter in its place. */
  readonly replaces?: string | undefined
  /** User and password for the member at `at`, if the cluster has users. */
  readonly credentials?: { readonly user: string; readonly password: string } | undefined
  /** Makes the node ask with TLS, as does an address that begins with `rediss://`. */
  readonly tls?: TlsFiles | undefined
}

/** The server for Redis clients. */
export interface RedisOptions {
  /** From 0 to 65535; 0 selects any free port. */
  readonly port: number
  /** Address on which the server listens. Default `"127.0.0.1"`. */
  readonly host?: string | undefined
  /** The password of the user "default". Clients of other machines need it, or a user. */
  readonly password?: string | undefined
  /** Makes the server speak TLS. By default, nothing is encrypted. */
  readonly tls?: TlsOptions | undefined
  /** The path of a file of users and their rules (docs/security.md). ACL LOAD reads it again. */
  readonly usersFile?: string | undefined
}

/** The severity of a log message. */
export type LogLevel = "debug" | "info" | "warn" | "error"

/** The options of a node. docs/configuration.md describes them. */
export interface Options {
  readonly id: string
  /** The initial members, this node included: as text, `"n1=host:port,..."`, or as a list. */
  readonly peers?: string | ReadonlyArray<Member> | undefined
  /** Makes the node join a running cluster, unless `peers` lists this node. */
  readonly join?: JoinOptions | undefined
  /** `host:port` on which this node listens, if its peers reach it at another address. */
  readonly bind?: string | undefined
  /**
   * The secret that all nodes share, of at least 32 characters. It encrypts and authenticates the
   * traffic between them. Of two secrets, the node uses the first and accepts both.
   */
  readonly secret?: string | ReadonlyArray<string> | undefined
  /**
   * To give a running cluster a secret, restart all nodes with `accept`, then with `send`, then
   * with `require`, which is the default.
   */
  readonly clusterTls?: "accept" | "send" | "require" | undefined
  /** The data folder. It must belong to one node only. */
  readonly data: string
  /** Default 300 milliseconds. */
  readonly electionTimeout?: Duration | undefined
  /** Default 50 milliseconds. */
  readonly heartbeat?: Duration | undefined
  /**
   * When a write is synced to disk: before it is acknowledged (`always`) or within a second
   * (`everysec`). Use the same value on all nodes. Default: the value that the members have agreed
   * on before, or `always` in a new cluster.
   */
  readonly sync?: "always" | "everysec" | undefined
  /** Time limit for a request. Default 5 seconds. */
  readonly requestTimeout?: Duration | undefined
  /** How current the result of a read must be. Default `linearizable`. */
  readonly reads?: ReadMode | undefined
  /** Approximate memory limit for the keys. Use the same value on all nodes. Default no limit. */
  readonly maxMemoryBytes?: number | undefined
  /** Eviction policy at the limit, as in Redis. Default `noeviction`. */
  readonly maxMemoryPolicy?: MaxMemoryPolicy | undefined
  /** Time after which a script is stopped and undone. The leader's counts. Default 60 seconds. */
  readonly scriptTimeLimit?: Duration | undefined
  readonly featureLevel?: number | undefined
  /**
   * Makes the node serve Redis clients, too. The command `raftcache status` and nodes that join the
   * cluster connect to this server.
   */
  readonly redis?: RedisOptions | undefined
  /**
   * Receives the node's log messages. Default: warnings and errors are printed on the console.
   *
   * ```ts
   * const cache = await open({ ...options, log: (level, text) => logger[level](text) })
   * ```
   */
  readonly log?: ((level: LogLevel, message: string) => void) | undefined
}

/** The options of `connect`. */
export interface ClientOptions extends Connection<Duration>, Pick<Options, "log"> {}

/** The eviction policies of Redis. */
export type MaxMemoryPolicy =
  | "volatile-lru"
  | "volatile-lfu"
  | "volatile-random"
  | "volatile-ttl"
  | "allkeys-lru"
  | "allkeys-lfu"
  | "allkeys-random"
  | "noeviction"

/** The options of `openMemory`. */
export interface MemoryOptions {
  /**
   * Returns the current time, in milliseconds since 1970. It decides when keys expire. Default
   * `Date.now`.
   *
   * ```ts
   * let time = Date.now()
   * const cache = await openMemory({ now: () => time })
   * ```
   */
  readonly now?: (() => number) | undefined
}
