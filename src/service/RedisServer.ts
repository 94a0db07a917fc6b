/** The service and the error of the Redis server, for modules that must not load the server. */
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
