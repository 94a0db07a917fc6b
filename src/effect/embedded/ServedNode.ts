/** A node of the cache, with the server for Redis clients that its option `redis` asks for. */
import { Effect, Layer, Result } from "effect"
import { Invalid } from "../../cache/CacheError.ts"
import type { World } from "../../cache/embedded/NodePorts.ts"
import * as RaftCache from "../../cache/RaftCache.ts"
import * as Simulated from "../../cache/Simulated.ts"
import * as NodeOptions from "../../live/NodeOptions.ts"
import type * as OptionTable from "../../live/options/OptionTable.ts"
import * as RedisServer from "../../redis/server/Server.ts"
import * as ClientTls from "../../redis/tls/ClientTls.ts"

type Served = Layer.Layer<RaftCache.Services, RaftCache.StartError | RedisServer.RedisServerError>

/** Finds a wrong file before the node has made its data folder, or has joined a cluster. */
const checkTls = (
  redis: OptionTable.Redis | undefined
): Effect.Effect<void, RedisServer.RedisServerError> =>
  redis?.tls === undefined ? Effect.void : Effect.mapBoth(ClientTls.read(redis.tls), {
    onFailure: (message) =>
      new RedisServer.RedisServerError({ reason: "Listen", message, cause: undefined }),
    onSuccess: () => {}
  })

export const layerChecked = (checked: OptionTable.Checked, world?: World): Served => {
  const { log: _log, redis: wanted, wait: _wait, ...options } = checked
  // A simulated node serves Redis clients anyway.
  const redis = Simulated.current() === undefined ? wanted : undefined
  const protectedMode = options.protectedMode ?? redis?.protectedMode ?? true
  const node = Layer.provide(
    RaftCache.layer({ ...options, protectedMode }, world),
    Layer.effectDiscard(checkTls(redis))
  )
  return redis ? Layer.provideMerge(RedisServer.layer({ protectedMode, ...redis }), node) : node
}

export const layer = (given: unknown, world?: World): Served =>
  Result.match(NodeOptions.validate(given, "RaftCache.layer"), {
    onFailure: (message) => Layer.unwrap(Effect.fail(new Invalid({ message }))),
    onSuccess: ({ options }) => layerChecked(options, world)
  })
