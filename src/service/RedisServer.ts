/** The service, error and constants of the Redis server, for modules that must not load it. */
import { Context, Data } from "effect"

/**
 * The server cannot start. `message` says what happened, why, and what to do.
 *
 * ```ts
 * const RedisOrWarning = RedisServer.layer({ host: "127.0.0.1", port: 6379 }).pipe(
 *   Layer.catchTag("RedisServerError", ({ message }) =>
 *     Layer.effectDiscard(Effect.logWarning(message)))
 * )
 * ```
 */
export class RedisServerError extends Data.TaggedError("RedisServerError")<{
  readonly reason: "AddressInUse" | "Listen" | "Unprotected"
  readonly message: string
  readonly cause: unknown
}> {}

/**
 * Where the server listens. If port 0 was requested, `port` is the port that was bound.
 *
 * ```ts
 * const { host, port } = yield* RedisServer.RedisServer
 * ```
 */
export class RedisServer extends Context.Service<RedisServer, {
  readonly host: string
  readonly port: number
}>()("raftcache/RedisServer") {}

/** Default maximum number of open connections. */
export const CONNECTIONS_LIMIT = 10_000

/** Default master name of the cluster for Sentinel clients. */
export const GROUP_NAME = "raftcache"

/** Time without traffic after which TCP keepalive checks whether the client is still there. */
export const KEEP_ALIVE_MILLIS = 300_000

/**
 * How long a closing server keeps its connections open after the node has handed over, so that
 * clients of Sentinel learn of the new leader, and clients of `connect` can move to another node
 * first.
 */
export const LINGER_MILLIS = 250

/** How long a closing server waits for pending replies. */
export const CLOSE_GRACE_MILLIS = 2_000
