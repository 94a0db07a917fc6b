/**
 * `npm run bench -- connect` measures the start of a new process with `connect` and with ioredis.
 * Then it measures the hits of a near cache, one at a time, beside ioredis at one Redis on the same
 * machine, while another process writes other keys.
 *
 *   npm run bench -- connect [--rounds 3] [--only start,near]
 */
import IoRedis from "ioredis"
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { connect } from "raftcache/promise"
import { VALUE } from "../process/EmbeddedApis.mjs"
import { KEYS, measure } from "../process/Rate.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    only: { type: "string", default: "start,near" }
  }
})

Processes.need("redis-server")

const WARM_MILLIS = 500
const MILLIS = 1_500
const PREFIX = "k"
const WRITES_PER_SECOND = 500

const WRITER = join(import.meta.dirname, "PacedWriter.mjs")
const entries = Array.from({ length: KEYS }, (_, at) => [PREFIX + at, VALUE])

const cluster = await Raftcache.startCluster()
const at = `127.0.0.1:${cluster.nodes[0].redisPort}`
const cache = await connect({ at })
await cache.setMany(entries)

const rateOf = async (call) => {
  const loop = async (next) => {
    for (let key = next(); key !== undefined;) key = next(await call(key))
  }
  const run = (millis) => measure(loop, { atOnce: 1, millis, prefix: PREFIX })
  await run(WARM_MILLIS)
  return (await run(MILLIS)).perSecond
}

/** Prints the medians of the figures that `round` returns, each with its number of `digits`. */
const print = async (name, digits, round) => {
  const rounds = []
  while (rounds.length < Number(flags.rounds)) rounds.push(await round())
  const cell = (count, at) => median(rounds.map((figures) => figures[at])).toFixed(count)
  console.log(row(name, digits.map(cell)))
}

/** Prints the CPU time and the memory of the import, and the CPU time up to the first reply. */
const starting = (name, open) => `
  const millis = () => Object.values(process.cpuUsage()).reduce((a, b) => a + b) / 1e3
  const [began, bytes] = [millis(), process.memoryUsage.rss()]
  const library = require("${name}")
  const loaded = [millis() - began, (process.memoryUsage.rss() - bytes) / 1e6]
  Promise.resolve(${open}).then((client) => client.get("k0")).then(() =>
    process.stdout.write(JSON.stringify([...loaded, millis() - began]), () => process.exit()))`

const start = async () => {
  const all = cluster.nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`)
  const scripts = [
    starting("raftcache/promise", `library.connect("${all}")`),
    starting("ioredis", `new library("${at}")`)
  ]
  const run = (script) =>
    JSON.parse(execFileSync(process.execPath, ["--eval", script], { cwd: import.meta.dirname }))
  console.log(row("a new process", ["connect", "ioredis", "ratio"]))
  const names = ["import, CPU ms", "import, MB", "first reply, CPU ms"]
  for (const [figure, name] of names.entries()) {
    await print(name, [0, 0, 2], () => {
      const [own, other] = scripts.map((script) => run(script)[figure])
      return [own, other, own / other]
    })
  }
}

/** Returns the rate of `get`, and that of the writes which the server at `port` got meanwhile. */
const besideWrites = async (client, port) => {
  const writer = Processes.start(process.execPath, [WRITER, port, WRITES_PER_SECOND].map(String))
  await writer.said(/writes/)
  const rate = await rateOf((key) => client.get(key))
  await writer.signal("SIGTERM")
  return [rate, Number((await writer.said(/(\d+) a second/))[1])]
}

const near = async () => {
  const redis = await Redis.start(Processes.temporaryFolder())
  const other = new IoRedis(redis.port, "127.0.0.1")
  await other.mset(entries.flat())
  console.log(row("near cache", ["connect", "% hits", "writes", "Redis", "ratio"]))
  await print("get, with writes", [0, 2, 0, 0, 1], async () => {
    const client = await connect({ at, near: {} })
    await client.getMany(entries.map(([key]) => key))
    const [own, writes] = await besideWrites(client, (await cluster.leader()).redisPort)
    const metrics = await client.metrics()
    const [hits, misses] = ["hits", "misses"].map((name) =>
      Number(new RegExp(`near_${name}_total (\\d+)`).exec(metrics)[1])
    )
    await client.close()
    const [rate] = await besideWrites(other, redis.port)
    return [own, 100 * hits / (hits + misses), writes, rate, own / rate]
  })
  other.disconnect()
  await redis.stop()
}

for (const name of flags.only.split(",")) await { near, start }[name]()

await cache.close()
await cluster.stop()
