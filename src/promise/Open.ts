/**
 * Opens a node or a client for an application without Effect.
 */
import { Effect, Either, Layer } from "effect"
import * as ClientLayer from "../cache/ClientLayer.js"
import * as Effects from "../cache/RaftCache.js"
import * as Simulated from "../cache/Simulated.js"
import { check } from "../live/options/OptionCheck.js"
import * as OptionTable from "../live/options/OptionTable.js"
import * as RedisServer from "../redis/server/Server.js"
import * as ClientTls from "../redis/tls/ClientTls.js"
import { start } from "./CacheCalls.js"
import type * as Calls from "./Calls.js"
import * as Opening from "./Opening.js"
import type { ClientOptions, MemoryOptions, Options, Waiting } from "./OpenOptions.js"
import type { OpenCache, RaftCache } from "./PromiseCache.js"

/**
 * A call takes the first signature. `Parameters` and `ReturnType` take the last one, so a mock that
 * is typed with them needs no method that is optional in `RaftCache`.
 */
export interface Opens<Given extends Array<unknown>, Mocked extends Given = Given> {
  (...given: Given): Promise<OpenCache>
  (...given: Mocked): Promise<RaftCache>
}

/** Finds a wrong file before the node has made its data folder, or has joined a cluster. */
const checkTls = (
  redis: OptionTable.Redis | undefined
): Effect.Effect<void, RedisServer.RedisServerError> =>
  redis?.tls === undefined ? Effect.void : Effect.mapError(
    ClientTls.read(redis.tls),
    (message) => new RedisServer.RedisServerError({ reason: "Listen", message, cause: undefined })
  )

const layerOf = (given: Options): Layer.Layer<Effects.RaftCache, Calls.Failure> =>
  Opening.nodeLayer(given, "open", (valid) => {
    const { log: _, redis: wanted, ...options } = valid.options
    // A simulated node serves Redis clients anyway.
    const redis = Simulated.current() === undefined ? wanted : undefined
    const node = Layer.provide(Effects.layer(options), Layer.effectDiscard(checkTls(redis)))
    return redis === undefined ? node : Layer.provideMerge(RedisServer.layer(redis), node)
  })

/**
 * Starts a node in this process, and waits until it can serve requests. For that, a majority of the
 * members must be running. If `signal` is aborted during the wait, the node is stopped.
 *
 * ```ts
 * const peers = "n1=10.0.0.1:7101,n2=10.0.0.2:7101,n3=10.0.0.3:7101"
 * const cache = await open({ id: "n1", peers, data: "./data/n1" })
 * await cache.set("greeting", "hello")
 * process.once("SIGTERM", () => cache.close())
 * ```
 */
export const open: Opens<[options: Options, waiting?: Waiting]> = async (
  options: Options,
  { signal }: Waiting = {}
): Promise<OpenCache> => {
  const cache = await start(layerOf(options), signal)
  return Opening.whenReady(cache, () => cache.ready({ signal }))
}

/**
 * Connects to a cluster of servers, without becoming a member. Resolves when it is connected, and
 * rejects with what is wrong otherwise. Each write is applied once, through any failover. The
 * process cannot exit before `close`. A string, such as a URL, stands for the option `at`.
 *
 * ```ts
 * const cache = await connect({ at: "cache-0:6379,cache-1:6379", password: process.env.PASSWORD })
 * await cache.set("greeting", "hello")
 * await cache.close()
 * ```
 */
export const connect: Opens<
  [options: ClientOptions | string, waiting?: Waiting],
  [options: ClientOptions, waiting?: Waiting]
> = (given: ClientOptions | string, { signal }: Waiting = {}) => {
  const options = typeof given === "string" ? { at: given } : given
  const outcome = check(OptionTable.client, options, "connect")
  const log = Either.getOrUndefined(outcome.options)?.log
  return start(Layer.provideMerge(ClientLayer.of(outcome), Opening.logTo(log)), signal)
}

/**
 * Opens a single node without network or disk, for tests.
 *
 * ```ts
 * const cache = await openMemory()
 * await cache.set("greeting", "hello")
 * await cache.close()
 * ```
 */
export const openMemory: Opens<[options?: MemoryOptions]> = (given: MemoryOptions = {}) =>
  start(Opening.memoryLayer(given, "openMemory", Effects.layerMemory))
