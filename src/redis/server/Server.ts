/**
 * The Redis protocol server of a node. Redis clients in any language can use the cluster through
 * any of its nodes.
 */
import { Context, Data, Deferred, Effect, Exit, Layer, Option, Runtime } from "effect"
import type { Scope } from "effect"
import { randomInt } from "node:crypto"
import type { Listener } from "../../kv/store/Events.js"
import type { Store } from "../../kv/store/Store.js"
import * as HashOrderedMap from "../../kv/values/HashOrderedMap.js"
import { Endpoints } from "../../live/Endpoints.js"
import type { Endpoint } from "../../live/Endpoints.js"
import * as Isolation from "../../live/Isolation.js"
import * as Figure from "../../live/metrics/Figure.js"
import * as Monitor from "../../live/metrics/Monitor.js"
import * as NodeOptions from "../../live/NodeOptions.js"
import * as OptionCheck from "../../live/options/OptionCheck.js"
import { codeOf } from "../../live/SystemError.js"
import * as SystemTime from "../../live/SystemTime.js"
import * as HostName from "../../live/tcp/HostName.js"
import * as Transport from "../../live/Transport.js"
import * as Warnings from "../../live/Warnings.js"
import { Cache } from "../../node/Cache.js"
import { Node } from "../../node/Node.js"
import * as Waiters from "../../node/waiters/Waiters.js"
import * as RespReply from "../../wire/RespReply.js"
import * as UsersFile from "../acl/UsersFile.js"
import type { Server } from "../commands/Command.js"
import { CommandStats } from "../metrics/CommandStats.js"
import * as ServerFigures from "../metrics/ServerFigures.js"
import { Downloads } from "../state/Downloads.js"
import * as EncodingSettings from "../state/EncodingSettings.js"
import { Notifications } from "../state/Notifications.js"
import { SlowLog } from "../state/SlowLog.js"
import { Subscriptions } from "../state/Subscriptions.js"
import * as Totals from "../state/Totals.js"
import { Tracking } from "../state/Tracking.js"
import { Watches } from "../state/Watches.js"
import * as ClientTls from "../tls/ClientTls.js"
import { Connection } from "./Connection.js"
import { ConnectionTurns } from "./ConnectionTurns.js"
import * as OpenFiles from "./OpenFiles.js"
import * as Reload from "./Reload.js"
import { KEEP_ALIVE_MILLIS } from "./ServerContext.js"
import type { Shared } from "./ServerContext.js"
import * as ServerOptions from "./ServerOptions.js"
import type { Checked, Options } from "./ServerOptions.js"
import * as SwitchMaster from "./SwitchMaster.js"
import { TimeSlices } from "./TimeSlices.js"

export { KEEP_ALIVE_MILLIS } from "./ServerContext.js"
export { CONNECTIONS_LIMIT, GROUP_NAME } from "./ServerOptions.js"
export type { Options } from "./ServerOptions.js"

/**
 * How long a closing server keeps its connections open after the node has handed over, so that
 * clients of Sentinel learn of the new leader, and those of `connect` can leave first.
 */
export const LINGER_MILLIS = 250

/** How long a closing server waits for pending replies. */
export const CLOSE_GRACE_MILLIS = 2_000

/**
 * The server cannot start. `message` says what happened, why, and what to do.
 *
 * ```ts
 * const RedisOrWarning = RedisServer.layer({ host: "127.0.0.1", port: 6379 }).pipe(
 *   Layer.catchAll(({ message }) => Layer.effectDiscard(Effect.logWarning(message)))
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
export class RedisServer extends Context.Tag("raftcache/RedisServer")<RedisServer, {
  readonly host: string
  readonly port: number
}>() {}

type Needs = Node | Cache | Endpoints

/**
 * Serves Redis clients until its scope closes. Then the node hands over its leadership, and the
 * server answers the requests that it has begun, leaves the others unanswered, and closes.
 *
 * ```ts
 * const RedisLive = Layer.provide(RedisServer.layer({ host: "127.0.0.1", port: 6379 }), CacheLive)
 * ```
 */
export const layer = (
  options: Options
): Layer.Layer<RedisServer, RedisServerError, Needs> =>
  Isolation.layer(Layer.scoped(RedisServer, Effect.flatMap(check(options), make)))

const wrongOption = (message: string): RedisServerError =>
  new RedisServerError({ reason: "Listen", message, cause: undefined })

const check = (given: Options): Effect.Effect<Checked, RedisServerError> =>
  Effect.suspend(() => {
    const outcome = OptionCheck.check(ServerOptions.table, given, "RedisServer.layer")
    return Effect.mapError(
      Effect.flatMap(Effect.zipRight(NodeOptions.logWarnings(outcome), outcome.options), withUsers),
      wrongOption
    )
  })

const withUsers = (options: Checked): Effect.Effect<Checked, string> =>
  options.password === undefined && options.usersFile === undefined
    ? Effect.succeed(options)
    : Effect.mapBoth(UsersFile.read(options), {
      onFailure: (why) => `usersFile: ${why}`,
      onSuccess: (users) => ({ ...options, users })
    }).pipe(Effect.tap(({ users }) => NodeOptions.logWarnings({ warnings: users.warnings ?? [] })))

const make = (
  options: Checked
): Effect.Effect<RedisServer["Type"], RedisServerError, Needs | Scope.Scope> =>
  Effect.gen(function*() {
    if (!isSafe(options)) return yield* unprotected(options)
    const tls = options.tls && (yield* Effect.mapError(ClientTls.make(options.tls), wrongOption))
    const [node, store, endpoints] = yield* Effect.all([Node, Cache, Endpoints])
    const monitor = yield* Monitor.current
    const warn = Warnings.make()
    const fork = Runtime.runFork(yield* Effect.runtime())
    const warning = (reason: string, message: string) =>
      void fork(warn({ reason, peer: "redis", message }))

    const connectionsLimit = yield* OpenFiles.limitClients(options.connectionsLimit)
    const connections = new Set<Connection>()
    let lastId = 0
    let bound: Endpoint = { host: options.host, port: options.port }
    const totals = Totals.make()
    const server: Server = {
      store,
      node,
      draw: () => randomInt(HashOrderedMap.PLACES),
      status: node.status,
      features: node.features,
      transfer: node.transfer,
      snapshot: node.snapshot,
      downloads: node.backup && new Downloads(node.backup),
      changeMembers: node.changeMembers,
      ...settingsOf(options),
      port: () => bound.port,
      endpoint: () => options.announce ?? bound,
      certificate: tls,
      endpoints,
      users: options.users,
      tracking: new Tracking(store),
      watches: new Watches(store),
      waiters: yield* Waiters.make(node, store, SystemTime.afterIo),
      ...yield* listenTo(store, endpoints, totals, options),
      startedAtMillis: SystemTime.nowMillis(),
      connections,
      connectionsLimit,
      totals,
      rates: new Totals.Rates(totals, SystemTime.monotonicMillis()),
      stats: new CommandStats(),
      nodeFigures: monitor.own,
      slowLog: new SlowLog(),
      encodings: EncodingSettings.make(),
      ...logsOf(fork)
    }
    yield* monitor.addServer(Figure.bind(ServerFigures.table, { server }))
    const shared = makeShared(connections, node, server, options)
    const observe = observerOf(server, fork)
    const accept = (socket: Transport.Socket): void => {
      if (connections.size >= connectionsLimit) {
        totals.rejectedConnections++
        reject(socket)
        const message = `${connectionsLimit} Redis clients are connected: more are refused`
        return warning("connections", message)
      }
      totals.connections++
      connections.add(new Connection(socket, ++lastId, shared))
      observe()
    }
    const { port } = yield* Effect.acquireRelease(
      listen(bound, { accept, room: () => connectionsLimit - connections.size, warning }, tls),
      (listener) => close(node, server, listener, connections)
    )
    bound = { ...bound, port }
    endpoints.announce(server.endpoint())
    yield* Reload.follow(server, tls)
    return bound
  })

const notAccepted = (error: Error): string =>
  `a Redis client could not be accepted: ${error.message}` + (codeOf(error) === "EMFILE"
    ? ". To accept clients, raise the limit of open files (ulimit -n) or lower --max-clients"
    : "")

/** The options that are passed to the commands unchanged. */
const settingsOf = (
  { clusterMode, groupName, host, protectedMode, scriptWorkLimit }: Checked
): Pick<Server, "groupName" | "host" | "isCluster" | "isProtected" | "scriptWorkBytes"> => ({
  groupName,
  host,
  isCluster: clusterMode,
  isProtected: protectedMode,
  scriptWorkBytes: scriptWorkLimit
})

const logsOf = (fork: (effect: Effect.Effect<void>) => void): Pick<Server, "advise" | "warn"> => {
  const advised = new Set<string>()
  return {
    warn: (message) => fork(Effect.logWarning(message)),
    advise: (message) => {
      if (!advised.has(message)) fork(Effect.logInfo(message))
      advised.add(message)
    }
  }
}

/**
 * Returns a function to call for each new connection. While any client is connected, the server
 * checks ten times a second for a new leader, and samples the counters from which INFO computes
 * rates. Effect's `Schedule` is not used: on an idle node, it would cost more CPU time than these
 * two jobs.
 */
const observerOf = (server: Server, fork: (effect: Effect.Effect<void>) => void): () => void => {
  const checkMaster = SwitchMaster.make(server)
  let isObserving = false
  const look: Effect.Effect<void> = Effect.suspend(() => {
    checkMaster()
    server.rates.sample(SystemTime.monotonicMillis())
    isObserving = server.connections.size > 0
    return isObserving ? Effect.delay(look, SwitchMaster.CHECK_MILLIS) : Effect.void
  })
  return () => {
    if (!isObserving) fork(look)
  }
}

/** Makes the buffer for replies, which counts the errors among them. */
const makeWriter = ({ stats, totals }: Server): RespReply.Writer => {
  const out = new RespReply.Writer()
  out.onError = (text) => {
    totals.errors++
    stats.countError(text)
  }
  return out
}

const makeShared = (
  connections: Set<Pick<Connection, "client">>,
  node: Node["Type"],
  server: Server,
  { reads }: Checked
): Shared => ({
  node,
  server,
  reads,
  out: makeWriter(server),
  turns: new ConnectionTurns(server.store),
  slices: new TimeSlices(),
  closed: (connection) => {
    connections.delete(connection)
    server.subscriptions.removeAll(connection.client)
    server.downloads?.end(connection.client.id)
  }
})

/** Subscribes to events of the store until the scope closes. */
const listenTo = (
  { listeners }: Store,
  endpoints: Endpoints["Type"],
  totals: Totals.Totals,
  { notifyKeyspaceEvents }: Options
) =>
  Effect.gen(function*() {
    const subscriptions = new Subscriptions(endpoints.subscriptions)
    const notifications = new Notifications(subscriptions, notifyKeyspaceEvents)
    const listener: Listener = {
      published: subscriptions.published,
      notified: (kind, event, key) => {
        if (kind === "expired") totals.expiredKeys++
        notifications.notified(kind, event, key)
      }
    }
    yield* Effect.acquireRelease(
      Effect.sync(() => listeners.add(listener)),
      () => Effect.sync(() => listeners.delete(listener))
    )
    return { subscriptions, notifications }
  })

/** Whether only local or authenticated clients can connect, or protected mode is off. */
const isSafe = ({ host, protectedMode, users }: Checked): boolean =>
  !protectedMode || users.initial === undefined || HostName.isLoopback(host)

const unprotected = ({ host, port }: Options): RedisServerError =>
  new RedisServerError({
    reason: "Unprotected",
    message: `other machines could connect to ${host} port ${port} without a password. Set one ` +
      "(--requirepass-file, --users), listen on 127.0.0.1 only, or turn off protected mode if " +
      "the network is trusted (--protected-mode no)",
    cause: undefined
  })

const reject = (socket: Transport.Socket): void => {
  socket.write(Buffer.from("-ERR max number of clients reached\r\n"))
  socket.destroySoon()
}

const listen = (
  address: Endpoint,
  port: ClientTls.Port,
  tls: ClientTls.ClientTls | undefined
): Effect.Effect<Transport.Listener, RedisServerError, Scope.Scope> =>
  Transport.listen(
    {
      ...address,
      allowHalfOpen: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MILLIS,
      tls: tls?.listenOptions(port)
    },
    port.accept,
    (error) => port.warning("accept", notAccepted(error))
  ).pipe(
    Effect.mapError((cause) => toError(address, cause)),
    Effect.tap((listener) => tls && Effect.forkScoped(Effect.interruptible(tls.follow(listener))))
  )

const toError = ({ host, port }: Endpoint, cause: Error): RedisServerError =>
  codeOf(cause) === "EADDRINUSE"
    ? new RedisServerError({
      reason: "AddressInUse",
      message: `port ${port} of ${host} is taken by another process. Stop it, or choose another ` +
        "port for Redis clients (0 takes any free one)",
      cause
    })
    : new RedisServerError({
      reason: "Listen",
      message:
        `cannot listen for Redis clients on ${host} port ${port} (${cause.message}). Choose ` +
        "an address of this machine and a port that this user may open",
      cause
    })

/**
 * Closes the server. Connections stay open while the node hands over its leadership, and for
 * `LINGER_MILLIS` more, but new requests are left unanswered. The remaining connections then have
 * `CLOSE_GRACE_MILLIS` to receive pending replies. After that, each pending write is answered with
 * what is known of its outcome, and the connection is closed.
 */
const close = (
  node: Node["Type"],
  { waiters }: Server,
  listener: Transport.Listener,
  connections: ReadonlySet<Connection>
): Effect.Effect<void> =>
  Effect.gen(function*() {
    const closed = yield* Deferred.make<void>()
    const closedWithin = (millis: number) =>
      Effect.timeoutOption(Effect.interruptible(Deferred.await(closed)), millis)
    listener.close(() => Deferred.unsafeDone(closed, Exit.void))
    for (const connection of connections) connection.dismiss()
    waiters.close()
    yield* node.drain
    yield* closedWithin(LINGER_MILLIS)
    for (const connection of connections) connection.drain()
    if (Option.isSome(yield* closedWithin(CLOSE_GRACE_MILLIS))) return
    for (const connection of connections) connection.abort()
  })
