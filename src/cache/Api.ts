/** What the cache offers to Effect, except the layers of a node. It loads no code of a node. */
import { Config, Effect, Layer, Redacted } from "effect"
import type { Connection } from "../api/Connection.js"
import * as ClientTable from "../live/options/ClientTable.js"
import { check } from "../live/options/OptionCheck.js"
import type { RedisClientError } from "../live/RedisClient.js"
import type { Removed } from "../node/Node.js"
import type { StorageError } from "../service/Storage.js"
import type { Invalid } from "./CacheError.js"
import type { DurationInput } from "./CacheService.js"
import { RaftCache } from "./CacheService.js"
import * as ClientLayer from "./ClientLayer.js"
import * as Closing from "./Closing.js"
import * as Requests from "./Requests.js"

export { cached, invalidateTags } from "./cached/Cached.js"
export type { CachedOptions, LoadingCache } from "./cached/Cached.js"
export { cachedCalls } from "./cached/CachedCalls.js"
export type { CachedCallOptions, CachedCalls, CachedCallsOptions } from "./cached/CachedCalls.js"
export {
  Invalid,
  LeaseLost,
  MessagesLost,
  Unavailable,
  Undecodable,
  UnknownOutcome
} from "./CacheError.js"
export { RaftCache } from "./CacheService.js"
export type {
  CompareAndSet,
  Entry,
  MembersChange,
  ReadError,
  Revision,
  Service,
  TtlOption,
  Value,
  WriteError,
  WriteOptions
} from "./CacheService.js"
export type { DurationInput } from "./CacheService.js"
export { collection } from "./Collection.js"
export type { Collection, CollectionOptions } from "./Collection.js"
export { command } from "./commands/Commands.js"
export type {
  CommandOptions,
  Reply,
  Shape,
  ShapedReply,
  ShapeOptions,
  Shapes,
  Word
} from "./commands/Commands.js"
export { getOrSet } from "./GetOrSet.js"
export type { GetOrSetOptions } from "./GetOrSet.js"
export { withRequestOptions } from "./RequestOptions.js"
export type { RequestOptions } from "./RequestOptions.js"
export type { SchemaOf } from "./Schemas.js"
export { transaction } from "./Transaction.js"
export type { Transaction } from "./Transaction.js"
export * from "./Values.js"

export { RedisClientError } from "../live/RedisClient.js"
export { Removed } from "../node/Node.js"
export type { Membership, MemberStatus, ReadMode, Status } from "../node/Node.js"
export type { Member } from "../service/Members.js"
export { NetworkError } from "../service/Network.js"
export { RedisServerError } from "../service/RedisServer.js"
export { StorageError } from "../service/Storage.js"

/** The options of a client. */
export interface ClientOptions extends Connection<DurationInput, string | Redacted.Redacted> {}

/**
 * A client of a cluster of servers: the same service, in a process that is not a member. Each write
 * is applied only once, even if the client sends it again after a failover. The layer is built when
 * the client is connected. Passing a string, such as a URL, is the same as passing it in the option
 * `at`.
 *
 * ```ts
 * const CacheLive = RaftCache.layerClient({ at: "cache-0:6379,cache-1:6379" })
 * ```
 */
export const layerClient = (
  given: ClientOptions | string | Redacted.Redacted
): Layer.Layer<RaftCache, Invalid | RedisClientError> =>
  Layer.suspend(() => {
    const options = typeof given === "string" || Redacted.isRedacted(given) ? { at: given } : given
    const client = ClientLayer.of(check(ClientTable.client, options, "RaftCache.layerClient"))
    const draining = Effect.acquireRelease(Requests.ofService, Closing.drain)
    return Layer.provideMerge(Layer.effectDiscard(draining), client)
  })

/**
 * Like `layerClient`, with options from Effect's configuration, such as environment variables:
 *
 * ```ts
 * const CacheLive = RaftCache.layerClientConfig({
 *   at: Config.String("CACHE_AT"),
 *   password: Config.Redacted("CACHE_PASSWORD")
 * })
 * ```
 */
export const layerClientConfig = (
  options: Config.Wrap<ClientOptions>
): Layer.Layer<RaftCache, Invalid | RedisClientError | Config.ConfigError> =>
  Layer.unwrap(Effect.map(Config.unwrap(options), layerClient))

/**
 * Runs an application until it is interrupted. Closes the application before the node, so that its
 * finalizers can use the cache. Fails if the node stops, because its disk has failed or the cluster
 * has removed it.
 *
 * ```ts
 * RaftCache.launch(HttpLive).pipe(Effect.provide(CacheLive), NodeRuntime.runMain)
 * ```
 */
export const launch = <A, E, R>(
  application: Layer.Layer<A, E, R>
): Effect.Effect<never, E | StorageError | Removed, R | RaftCache> =>
  Effect.scoped(Effect.andThen(
    Layer.build(application),
    Effect.flatMap(RaftCache, (cache) => cache.stopped)
  ))
