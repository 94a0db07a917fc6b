/**
 * Two servers that should give the same replies: the Redis whose replies this server follows,
 * and a cluster of one node with its Redis server, as in production but without a disk. Both listen
 * only on this machine, and neither stores anything.
 */
import { Effect, Layer, type Scope } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import type * as Net from "node:net"
import { join } from "node:path"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import * as Installed from "../../Installed.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"

const HOST = "127.0.0.1"

/** The addresses of two servers. */
export interface Pair {
  readonly ours: Net.NetConnectOpts
  readonly theirs: Net.NetConnectOpts
}

export interface RedisPair extends Pair {
  readonly ours: Net.TcpNetConnectOpts & { readonly host: string }
}

/** Which of the two. */
export type Side = keyof Pair

/** Older than the version that this server reports (docs/redis-commands.md). */
export const COMPARED_VERSION = "7.0.15"

export const isInstalled = Installed.isInstalled(`redis-server ${COMPARED_VERSION}`)

/** Configures Redis like this server: one database, nothing on disk, and the same value limit. */
const SETTINGS = [
  ["--port", "0"],
  ["--save", ""],
  ["--appendonly", "no"],
  // `hz` is the number of times a second that Redis checks the timeouts of blocking commands.
  ["--hz", "500"],
  ["--proto-max-bulk-len", String(Command.VALUE_LIMIT_BYTES)]
].flat()

const startTheirs: Effect.Effect<Net.IpcNetConnectOpts, never, Scope.Scope> = Effect.gen(
  function*() {
    const folder = yield* temporaryFolder
    const path = join(folder, "socket")
    const child = spawn("redis-server", [...SETTINGS, "--unixsocket", path, "--dir", folder], {
      // Lua in Redis orders strings by the locale.
      env: { ...process.env, LC_ALL: "C" },
      stdio: ["ignore", "pipe", "inherit"]
    })
    yield* Effect.addFinalizer(() =>
      Effect.promise(async () => {
        child.kill("SIGKILL")
        if (child.exitCode === null) await once(child, "exit")
      })
    )
    yield* Effect.promise(async () => {
      for (let log = ""; !log.includes("ready to accept connections");) {
        log += String((await once(child.stdout, "data"))[0])
      }
      child.stdout.resume()
    })
    return { path }
  }
)

type Started<A> = Effect.Effect<A, RedisServer.RedisServerError, Scope.Scope>

const startOurs = (options: Partial<RedisServer.Options>): Started<RedisPair["ours"]> =>
  Effect.gen(function*() {
    const server = RedisServer.layer({ host: HOST, port: 0, ...options })
    const services = yield* Layer.build(Layer.provide(server, RaftCache.layerMemory))
    const { host, port } = yield* Effect.provide(RedisServer.RedisServer, services)
    return { host, port }
  })

/** This server alone, until the scope closes. */
export const ours: Started<RedisPair["ours"]> = startOurs({})

/** Both servers, until the scope closes. */
export const makeWith = (options: Partial<RedisServer.Options>): Started<RedisPair> =>
  Effect.gen(function*() {
    const theirs = yield* startTheirs
    return { ours: yield* startOurs(options), theirs }
  })

export const make: Started<RedisPair> = makeWith({})

/** Two Redis servers, whose replies differ only by chance and by the clock. */
export const twins: Effect.Effect<Pair, never, Scope.Scope> = Effect.map(
  Effect.all([startTheirs, startTheirs]),
  ([ours, theirs]) => ({ ours, theirs })
)
