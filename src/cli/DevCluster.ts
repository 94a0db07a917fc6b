/**
 * Runs a whole cluster in one process, for `raftcache dev`. Each node is built from the same layers
 * as a node in production, uses real TCP connections and, by default, the disk. Each can be killed,
 * restarted and disconnected from its peers.
 */
import { Context, Effect, Exit, Layer, Scope } from "effect"
import type { World } from "../cache/embedded/NodePorts.ts"
import * as RaftCache from "../cache/RaftCache.ts"
import * as Transport from "../live/Transport.ts"
import * as WriteAheadLog from "../node/log/WriteAheadLog.ts"
import type { Status } from "../node/Node.ts"
import * as RedisServer from "../redis/server/Server.ts"
import type { Endpoint } from "../service/Endpoints.ts"
import * as Members from "../service/Members.ts"
import { Storage } from "../service/Storage.ts"
import * as MemoryDisk from "../sim/disk/MemoryDisk.ts"
import type { HttpPortError } from "./http/HttpPort.ts"
import * as Logs from "./Logs.ts"

const HOST = "127.0.0.1"
const FIRST_PEER_PORT = 7101
const FIRST_REDIS_PORT = 6379
/** Maximum number of ports that are tried to find free ones, beginning with the preferred port. */
const PORTS_TRIED = 200

export interface Options {
  readonly nodes: number
  /** The folder that contains the nodes' data folders; `undefined` keeps all data in memory. */
  readonly data: string | undefined
  /**
   * The Redis port of the first node. Each further node uses the next port. A node whose port is in
   * use does not start. If `undefined`, the nodes use the first free ports from 6379 on.
   */
  readonly redisPort: number | undefined
  /** Where the first node serves HTTP. Each further node uses the next port. */
  readonly http?: Endpoint | undefined
}

interface Running {
  readonly scope: Scope.Closeable
  readonly cache: RaftCache.RaftCache["Service"]
}

interface Member {
  readonly id: string
  readonly redisPort: number
  /** The node's services; undefined while the node is down. */
  running: Running | undefined
  /** A port of 0 is replaced at the first start. */
  http: Endpoint | undefined
  isCutOff: boolean
  readonly disk: MemoryDisk.MemoryDisk
}

export type StartError = RaftCache.StartError | RedisServer.RedisServerError | HttpPortError

export interface DevCluster {
  readonly members: ReadonlyArray<Member>
  readonly start: (member: Member) => Effect.Effect<void, StartError>
  /** Disconnects the node from its peers before stopping it, so that the peers see a crash. */
  readonly kill: (member: Member) => Effect.Effect<void>
  /** The status of a node; undefined while the node is down. */
  readonly status: (member: Member) => Effect.Effect<Status | undefined>
}

/** Listening may succeed on a port that another server uses (live/tcp/TakenPort.ts). */
const isServed = (port: number): Effect.Effect<boolean> => Transport.isServed({ host: HOST, port })

const portTaken = (port: number): RedisServer.RedisServerError =>
  new RedisServer.RedisServerError({
    reason: "AddressInUse",
    message:
      `port ${port} of ${HOST} is already in use (EADDRINUSE). Stop the process that uses it, ` +
      "or choose another --port",
    cause: undefined
  })

const canListen = (port: number): Effect.Effect<boolean> =>
  Transport.listen({ host: HOST, port }, (socket) => socket.destroy(), () => {}).pipe(
    Effect.flatMap(({ close }) =>
      Effect.callback<void>((resume) => close(() => resume(Effect.void)))
    ),
    Effect.isSuccess
  )

/** The first `count` free ports from `first` on, except those in `taken`. */
const freePorts = (
  first: number,
  count: number,
  taken: ReadonlyArray<number> = []
): Effect.Effect<ReadonlyArray<number>> =>
  Effect.gen(function*() {
    const ports: Array<number> = []
    for (let port = first; ports.length < count && port < first + PORTS_TRIED; port++) {
      if (taken.includes(port) || (yield* isServed(port))) continue
      if (yield* canListen(port)) ports.push(port)
    }
    return ports
  })

export const make = (options: Options): Effect.Effect<DevCluster, never, Scope.Scope> =>
  Effect.gen(function*() {
    const { data, http, nodes, redisPort: wanted } = options
    const redisPorts = wanted === undefined
      ? yield* freePorts(FIRST_REDIS_PORT, nodes)
      : Array.from({ length: nodes }, (_, at) => wanted + at)
    const peerPorts = yield* freePorts(FIRST_PEER_PORT, nodes, redisPorts)
    const peers = peerPorts.map((port, i) => ({ id: `n${i + 1}`, host: HOST, port }))
    const members = redisPorts.map((redisPort, i): Member => ({
      id: `n${i + 1}`,
      redisPort,
      running: undefined,
      http: http && { ...http, port: http.port && http.port + i },
      isCutOff: false,
      disk: MemoryDisk.make()
    }))

    const isReachable = (id: string): boolean =>
      members.some((member) => member.id === id && !member.isCutOff)

    const layerOf = ({ disk, id, redisPort }: Member) => {
      const world: World = {
        foundsAtOnce: true,
        gate: { isOpen: (peer) => isReachable(id) && isReachable(peer) },
        ...(data === undefined ? { storage: inMemory(disk) } : {})
      }
      const node = RaftCache.layer({ id, peers, data: `${data ?? "memory"}/${id}` }, world)
      return Layer.provideMerge(RedisServer.layer({ host: HOST, port: redisPort }), node)
    }

    const start = (member: Member) =>
      Effect.gen(function*() {
        if (member.running !== undefined) return
        if (yield* isServed(member.redisPort)) return yield* portTaken(member.redisPort)
        const scope = yield* Scope.make()
        const services = yield* Layer.buildWithScope(
          Layer.provideMerge(httpOf(member), layerOf(member)),
          scope
        ).pipe(
          Effect.onError((cause) => Scope.close(scope, Exit.failCause(cause)))
        )
        member.running = { scope, cache: Context.get(services, RaftCache.RaftCache) }
      }).pipe(Logs.ofNode(member.id))

    const stop = (member: Member) =>
      Effect.suspend(() => {
        const { running } = member
        member.running = undefined
        return running === undefined ? Effect.void : Scope.close(running.scope, Exit.void)
      })

    yield* Effect.addFinalizer(() =>
      Effect.forEach(members, stop, { concurrency: "unbounded", discard: true })
    )

    return {
      members,
      start,
      kill: (member) =>
        Effect.suspend(() => {
          member.isCutOff = true
          return Effect.ensuring(stop(member), Effect.sync(() => void (member.isCutOff = false)))
        }),
      status: ({ running }) => running === undefined ? Effect.undefined : running.cache.status
    }
  })

const httpOf = (member: Member) =>
  Layer.effectDiscard(Effect.gen(function*() {
    if (member.http === undefined) return
    const { open } = yield* Effect.promise(() => import("./http/HttpPort.ts"))
    const { address, attach } = yield* open(member.http)
    member.http = address
    yield* attach
  }))

/**
 * Keeps a node's data on a simulated disk in memory. The disk outlives the node, so a restarted
 * node finds its data. Its syncs reach no real disk, so WAITAOF must not count them.
 */
const inMemory = (disk: MemoryDisk.MemoryDisk) => (folder: WriteAheadLog.Options) =>
  Layer.provide(WriteAheadLog.layer(folder), MemoryDisk.layer(disk)).pipe(
    Layer.flatMap((context) =>
      Layer.succeed(Storage, { ...Context.get(context, Storage), watchSync: undefined })
    )
  )

export const redisUrl = ({ redisPort }: Member): string =>
  `redis://${Members.formatAddress({ host: HOST, port: redisPort })}`
