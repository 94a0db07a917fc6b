/**
 * Opens a node or a client for an application without Effect.
 */
import {
  Cause,
  Context,
  Duration,
  Effect,
  Either,
  Layer,
  Logger,
  LogLevel,
  Option,
  Runtime,
  Scope
} from "effect"
import * as Forms from "../cache/CallOptions.js"
import * as ClientLayer from "../cache/ClientLayer.js"
import * as GetOrSet from "../cache/GetOrSet.js"
import * as KeyRequests from "../cache/KeyRequests.js"
import * as Keys from "../cache/Keys.js"
import * as MemoryNode from "../cache/MemoryNode.js"
import * as Effects from "../cache/RaftCache.js"
import * as NodeOptions from "../live/NodeOptions.js"
import { check } from "../live/options/OptionCheck.js"
import * as OptionTable from "../live/options/OptionTable.js"
import * as RedisServer from "../redis/server/Server.js"
import * as ClientTls from "../redis/tls/ClientTls.js"
import * as Calls from "./Calls.js"
import { optional, optionals } from "./Calls.js"
import * as Channels from "./Channels.js"
import * as Collections from "./Collections.js"
import * as FastPaths from "./FastPaths.js"
import * as Leases from "./Leases.js"
import * as Loaders from "./Loaders.js"
import type { ClientOptions, MemoryOptions, Options } from "./OpenOptions.js"
import type { GetOrSetOptions, OpenCache, RaftCache } from "./PromiseCache.js"
import { RaftCacheError } from "./RaftCacheError.js"
import type { CallOptions } from "./Requests.js"
import * as Transactions from "./Transactions.js"

/**
 * A call takes the first signature. `Parameters` and `ReturnType` take the last one, so a mock that
 * is typed with them needs no method that is optional in `RaftCache`.
 */
export interface Opens<Given extends Array<unknown>, Mocked extends Given = Given> {
  (...given: Given): Promise<OpenCache>
  (...given: Mocked): Promise<RaftCache>
}

type Requests = Omit<OpenCache, "close" | "stopped" | typeof Symbol.asyncDispose>

const requestsOf = (
  cache: Effects.Service,
  calls: Calls.Calls,
  parts: FastPaths.Parts
): Requests => {
  const { follow, iterate, run } = calls
  return {
    get: FastPaths.read(parts, KeyRequests.textLookup, Option.getOrUndefined),
    getEntry: FastPaths.read(parts, KeyRequests.entryLookup, Option.getOrUndefined),
    getMany: FastPaths.read(parts, KeyRequests.textsLookup, optionals),
    getAndTouch: (key, ttl, options) =>
      run(optional(Effects.getAndTouch(key, ttl)), options, Forms.plain),
    set: FastPaths.set(parts),
    setMany: (entries, options) => run(Effects.setMany(entries), options, Forms.setMany),
    setIfAbsent: (key, value, options) => run(Effects.setIfAbsent(key, value, options), options),
    compareAndSet: (key, expected, value, options) =>
      run(cache.compareAndSet(key, expected, value, options), options),
    increment: (key, by, options) => run(cache.increment(key, by, options), options),
    delete: (key, given, list?: unknown) => {
      // `keys.map(cache.delete)` passes an index and the list. Another number is refused.
      const options = Array.isArray(list) ? undefined : given
      return run(cache.delete(key, options), options)
    },
    deleteMany: (keys, options) => run(Effects.deleteMany(keys), options, Forms.plain),
    expire: (key, ttl, options) => run(Effects.expire(key, ttl), options, Forms.plain),
    ttl: (key, options) =>
      run(
        optional(Effect.map(Effects.ttl(key), Option.map(Duration.toMillis))),
        options,
        Forms.read
      ),
    transaction: Transactions.make(calls),
    getOrSet: FastPaths.getOrSet(
      parts,
      (key, options: GetOrSetOptions<string>) => GetOrSet.callOf(key, options, GetOrSet.plain),
      Effects.getOrSet
    ),
    cached: Loaders.make(parts),
    invalidateTags: (tags, options) => run(Effects.invalidateTags(tags), options, Forms.plain),
    collection: Collections.make(calls, parts),
    command: (words, options) => run(Effects.command(words, options), options),
    keys: {
      withPrefix: (prefix, options) => iterate(Keys.withPrefix(prefix), options, Forms.read),
      size: (prefix, options) => run(Keys.size(prefix), options, Forms.read),
      deletePrefix: (prefix, options) => run(Keys.deletePrefix(prefix), options, Forms.plain),
      changes: (prefix, options) => follow(Keys.changes(prefix, options), options)
    },
    messages: { channel: Channels.channelOf(calls) },
    lease: Leases.make(calls),
    ready: (options) => run(Effects.ready, options, Forms.read),
    status: () => run(cache.status),
    metrics: () => run(Effects.metrics),
    members: () => run(cache.members),
    changeMembers: (change, options) =>
      run(cache.changeMembers(change as Effects.MembersChange), options, Forms.plain)
  }
}

const consoleLog: NonNullable<Options["log"]> = (level, message) => {
  if (level === "warn" || level === "error") console[level](`raftcache: ${message}`)
}

/** Passes the node's log messages to `log`. */
const logTo = (log: NonNullable<Options["log"]>): Layer.Layer<never> => {
  const logger = Logger.make<unknown, void>(({ logLevel, message }) => {
    const text = Array.isArray(message) ? message.join(" ") : String(message)
    if (LogLevel.greaterThanEqual(logLevel, LogLevel.Error)) log("error", text)
    else if (LogLevel.greaterThanEqual(logLevel, LogLevel.Warning)) log("warn", text)
    else if (LogLevel.greaterThanEqual(logLevel, LogLevel.Info)) log("info", text)
    else log("debug", text)
  })
  return Layer.mergeAll(
    Logger.replace(Logger.defaultLogger, logger),
    Logger.minimumLogLevel(LogLevel.Debug),
    // Effect would log each call that rejects as a fiber with an unhandled error.
    Layer.setUnhandledErrorLogLevel(Option.none())
  )
}

/** Finds a wrong file before the node has made its data folder, or has joined a cluster. */
const checkTls = (
  redis: OptionTable.Redis | undefined
): Effect.Effect<void, RedisServer.RedisServerError> =>
  redis?.tls === undefined ? Effect.void : Effect.mapError(
    ClientTls.read(redis.tls),
    (message) => new RedisServer.RedisServerError({ reason: "Listen", message, cause: undefined })
  )

const layerOf = (given: Options): Layer.Layer<Effects.RaftCache, StartError> =>
  Either.match(NodeOptions.validate(given, "open"), {
    onLeft: (message) => Layer.fail(new Effects.Invalid({ message })),
    onRight: (valid) => {
      const { log = consoleLog, redis, ...options } = valid.options
      const checked = Effect.zipRight(NodeOptions.logWarnings(valid), checkTls(redis))
      const node = Layer.provide(Effects.layer(options), Layer.effectDiscard(checked))
      const served = redis === undefined ? node : Layer.provideMerge(RedisServer.layer(redis), node)
      return Layer.provideMerge(served, logTo(log))
    }
  })

type StartError = Effects.StartError | RedisServer.RedisServerError

/**
 * Starts the node or the client that `layer` describes. It runs until `close` of the returned cache
 * is called.
 */
const start = async (
  layer: Layer.Layer<Effects.RaftCache, StartError>,
  signal: AbortSignal | undefined
): Promise<OpenCache> => {
  const { close, scope } = Calls.makeScope()
  try {
    const runtime = await Calls.run(
      Runtime.defaultRuntime,
      Scope.extend(Layer.toRuntime(layer), scope),
      { signal }
    )
    const cache = Context.get(runtime.context, Effects.RaftCache)
    const calls = Calls.make(runtime)
    const stopped = calls.run(Effect.catchAllCause(
      cache.stopped,
      (cause) => Cause.isInterruptedOnly(cause) ? Effect.promise(close) : Effect.failCause(cause)
    ))
    // Prevent an unhandled rejection. An application that does not use `stopped` learns of the
    // failure from its requests.
    stopped.catch(() => {})
    return {
      ...requestsOf(cache, calls, FastPaths.partsOf(runtime, calls)),
      // Not `Promise<void>`, because programs that race it with their work must keep compiling.
      stopped: stopped as Promise<never>,
      close,
      [Symbol.asyncDispose]: close
    }
  } catch (error) {
    await close()
    throw error
  }
}

type Waiting = Pick<CallOptions, "signal">

/** Reasons for which a request is refused while a cluster starts. `awaitReady` then tries again. */
const LATER: ReadonlyArray<string | undefined> = ["NoLeader", "Behind"]

/**
 * Waits until the node can serve requests, however long the other members take to start. Fails if
 * the node stops.
 */
const awaitReady = (cache: OpenCache, options: Waiting): Promise<void> => {
  const ask = async (): Promise<void> => {
    try {
      await cache.ready(options)
    } catch (error) {
      const waits = error instanceof RaftCacheError && LATER.includes(error.reason)
      if (!waits) throw error
      return ask()
    }
  }
  return Promise.race([ask(), cache.stopped])
}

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
  try {
    await awaitReady(cache, { signal })
    return cache
  } catch (error) {
    await cache.close()
    throw error
  }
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
  const log = Either.getOrUndefined(outcome.options)?.log ?? consoleLog
  return start(Layer.provideMerge(ClientLayer.of(outcome), logTo(log)), signal)
}

/** Looks `Date` up at each call, because a test may fake it after it has opened the cache. */
const currentDate = (): number => Date.now()

/**
 * Opens a single node without network or disk, for tests.
 *
 * ```ts
 * const cache = await openMemory()
 * await cache.set("greeting", "hello")
 * await cache.close()
 * ```
 */
export const openMemory: Opens<[options?: MemoryOptions]> = (given: MemoryOptions = {}) => {
  const { options, warnings } = check(OptionTable.memory, given, "openMemory")
  for (const warning of Either.isLeft(options) ? [options.left] : warnings) {
    consoleLog("warn", warning)
  }
  const now = Either.getOrUndefined(options)?.now ?? currentDate
  return start(
    Layer.provideMerge(
      Effects.layerMemory,
      Layer.merge(logTo(consoleLog), Layer.setClock(MemoryNode.clockOf(now)))
    ),
    undefined
  )
}
