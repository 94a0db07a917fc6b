/**
 * `npm run bench -- cpu`: the CPU time that a request takes in the leaders of three nodes of
 * raftcache and of etcd, and in a single Redis with `appendfsync always`. Linux only.
 *
 *   npm run bench -- cpu [--rounds N] [--warm-up ROUNDS]
 */
import { parseArgs } from "node:util"
import * as Etcd from "./Etcd.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, "warm-up": { type: "string", default: "5" } }
})

Processes.need("cc", "etcd", "etcdctl", "redis-benchmark", "redis-server")

const DATA = { keys: 10_000, valueBytes: 256 }
const ETCD_SECONDS = 2
const LOADS = {
  "SET, 64 clients": { operation: "set", connections: 64, requests: 100_000 },
  "GET, 64 clients": { operation: "get", connections: 64, requests: 100_000 },
  "SET, 1 client": { operation: "set", connections: 1, requests: 2_000 },
  "GET, 1 client": { operation: "get", connections: 1, requests: 4_000 }
}

const etcdClient = await Etcd.compile(Processes.temporaryFolder())
const cluster = await Raftcache.startCluster()
const etcd = await Etcd.startCluster(Processes.temporaryFolder())
const redis = await Redis.start(Processes.temporaryFolder(), "always")

/** `send` returns the number of requests that it has sent. */
const microsOf = async (program, send) => {
  const before = Processes.processorSeconds(program)
  const requests = await send()
  return 1e6 * (Processes.processorSeconds(program) - before) / requests
}

const atRedisPort = (program, port, load) =>
  microsOf(program, () => Raftcache.load({ ...DATA, ...load, port }).then(() => load.requests))

const atEtcd = ({ connections, operation }) =>
  microsOf(etcd.leader.program, async () => {
    const load = { ...DATA, connections, operation: operation === "set" ? "put" : "get" }
    const { port } = etcd.leader
    return (await Etcd.load(etcdClient, { ...load, port, seconds: ETCD_SECONDS })).total
  })

const measure = async (load) => {
  const { program, redisPort } = await cluster.agreed()
  return [
    await atRedisPort(program, redisPort, load),
    await atEtcd(load),
    await atRedisPort(redis, redis.port, load)
  ]
}

// V8 compiles on other threads of the node, whose time would otherwise be measured, too.
for (let round = 0; round < Number(flags["warm-up"]); round++) {
  for (const load of Object.values(LOADS)) await measure(load)
}

console.log(row("µs of CPU time", ["raftcache", "etcd", "Redis"]))
for (const [title, load] of Object.entries(LOADS)) {
  const rounds = []
  for (let round = 0; round < Number(flags.rounds); round++) rounds.push(await measure(load))
  console.log(row(title, [0, 1, 2].map((at) => median(rounds.map((it) => it[at])).toFixed(1))))
}
await Promise.all([cluster.stop(), etcd.stop(), redis.stop()])
