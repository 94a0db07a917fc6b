/** The server for Redis clients, as a layer on top of a node. */
import type * as Server from "../redis/server/Server.ts"
import * as NodeCode from "./NodeCode.ts"

export type { Options } from "../redis/server/ServerOptions.ts"
export * from "../service/RedisServer.ts"

/**
 * Serves Redis clients until its scope closes. Then the node hands over its leadership, and the
 * server answers the requests that it has begun, leaves the others unanswered, and closes.
 *
 * ```ts
 * const RedisLive = Layer.provide(RedisServer.layer({ host: "127.0.0.1", port: 6379 }), CacheLive)
 * ```
 */
export const layer: typeof Server.layer = (options) =>
  NodeCode.layer(({ RedisServer }) => RedisServer.layer(options))
