/** Runs everything: `node main.js FOLDER PORT REDIS-PORT`, where the folder takes the data. */
import { Effect } from "effect"
import { open } from "raftcache/promise"
import { layerOf, program } from "./Effects.js"
import * as Promises from "./Promises.js"

const [data, port, redisPort] = process.argv.slice(2) as [string, string, string]
const [at, password] = [`127.0.0.1:${redisPort}`, "secret"]

await using server = await open({
  id: "n1",
  peers: `n1=127.0.0.1:${port}`,
  data,
  redis: { port: Number(redisPort), password },
  maxMemoryBytes: 50_000_000,
  maxMemoryPolicy: "allkeys-lrfu",
  log: () => {}
})
await server.ready()
await Promises.run(at, password)
await Effect.runPromise(Effect.provide(program, layerOf(at, password)))

console.log("passed")
