/**
 * `npm run bench -- restart` ends all three nodes with `kill -9`, and measures the time from their
 * start until each has answered a linearizable read. It does the same with three Redis servers
 * that have taken the same writes with `appendfsync always`.
 *
 *   npm run bench -- restart [--rounds 3] [--keys 300000] [--writes 1000000]
 */
import { cpSync } from "node:fs"
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    keys: { type: "string", default: "300000" },
    writes: { type: "string", default: "1000000" }
  }
})

Processes.need("redis-server")

const WRITES = {
  operation: "set",
  connections: 64,
  pipeline: 16,
  valueBytes: 200,
  keys: Number(flags.keys),
  requests: Number(flags.writes)
}

const secondsOf = async (work) => {
  const beganAt = performance.now()
  await work()
  return (performance.now() - beganAt) / 1_000
}

const folders = Array.from({ length: 3 }, () => Processes.temporaryFolder())
const first = await Redis.start(folders[0], "always")
await Raftcache.load({ ...WRITES, port: first.port })
await first.stop("SIGKILL")
for (const folder of folders.slice(1)) cpSync(folders[0], folder, { recursive: true })

const restartRedis = async () => {
  let servers
  const seconds = await secondsOf(async () => {
    servers = await Promise.all(folders.map((folder) => Redis.start(folder, "always")))
  })
  await Promise.all(servers.map((server) => server.stop("SIGKILL")))
  return seconds
}

const cluster = await Raftcache.startCluster()
const killAll = () => Promise.all(cluster.nodes.map((node) => node.end("SIGKILL")))
await Raftcache.load({ ...WRITES, port: (await cluster.agreed()).redisPort })
await cluster.agreed()
await killAll()

const restartCluster = async () => {
  const seconds = await secondsOf(async () => {
    for (const node of cluster.nodes) node.launch()
    await cluster.agreed()
  })
  await killAll()
  return seconds
}

const rounds = []
for (let round = 0; round < Number(flags.rounds); round++) {
  const [theirs, ours] = [await restartRedis(), await restartCluster()]
  rounds.push([theirs, ours, ours / theirs])
}
console.log(row("", ["Redis", "raftcache", "ratio"]))
console.log(
  row("seconds", [0, 1, 2].map((at) => median(rounds.map((each) => each[at])).toFixed(2)))
)
process.exit(0)
