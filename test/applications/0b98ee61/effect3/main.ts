/** Runs everything: `node main.js FOLDER PORT REDIS-PORT`, where the folder takes the data. */
import { Effect, Layer, Logger, LogLevel, Redacted } from "effect"
import { RaftCache, RedisServer } from "raftcache"
import { ClusterTest } from "raftcache/testing"
import { layerOf, program } from "./Effects.js"

const [data, port, redisPort] = process.argv.slice(2) as [string, string, string]
const password = "secret"

const server = Layer.provideMerge(
  RedisServer.layer({
    host: "127.0.0.1",
    port: Number(redisPort),
    password: Redacted.make(password)
  }),
  RaftCache.layer({ id: "n1", peers: `n1=127.0.0.1:${port}`, data })
)

await Effect.gen(function*() {
  yield* RaftCache.ready
  yield* Effect.provide(program, layerOf(`127.0.0.1:${redisPort}`, password))
}).pipe(Effect.provide(server), Logger.withMinimumLogLevel(LogLevel.None), Effect.runPromise)

// A simulated client logs its connections to the console.
const { log } = console
console.log = () => {}
await ClusterTest.run({ clients: 1 }, ClusterTest.on("c1", program))

log("passed")
