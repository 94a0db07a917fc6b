/**
 * `npm run bench -- values`: writes of large values by 16 clients, at the leaders of three nodes of
 * raftcache and of etcd, and at a single Redis with `appendfsync always`. They take turns.
 *
 *   npm run bench -- values [--bytes N,N] [--rounds N] [--no-etcd]
 */
import { parseArgs } from "node:util"
import * as Etcd from "./Etcd.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values } = parseArgs({
  options: {
    bytes: { type: "string", default: "4000,100000,1000000" },
    rounds: { type: "string", default: "3" },
    "no-etcd": { type: "boolean" }
  }
})

if (!values["no-etcd"]) Processes.need("etcd", "etcdctl")

const STORED_BYTES = 20e6
const WRITTEN_BYTES = 300e6
const WARM_UP_BYTES = 10_000
const REQUESTS_LIMIT = 20_000

const startRaftcache = async () => {
  const cluster = await Raftcache.startCluster()
  const leader = await cluster.leader()
  return {
    programs: [leader, cluster.nodes.find((node) => node !== leader)].map((node) => node.program),
    load: (options) => Raftcache.load({ ...options, port: leader.redisPort }),
    stop: () => cluster.stop("SIGTERM")
  }
}

const startEtcd = async () => {
  const { leader, nodes, stop } = await Etcd.startCluster(Processes.temporaryFolder())
  return {
    programs: [leader, nodes.find((node) => node !== leader)].map((node) => node.program),
    load: (options) => Etcd.putLarge({ ...options, port: leader.port }),
    stop
  }
}

const startRedis = async () => {
  const redis = await Redis.start(Processes.temporaryFolder(), "always")
  const { port, stop } = redis
  return { programs: [redis], load: (options) => Raftcache.load({ ...options, port }), stop }
}

/** The rate, and the µs of processor time that a write takes in each program. */
const measure = async ({ load, programs }, valueBytes) => {
  const requests = Math.min(REQUESTS_LIMIT, Math.ceil(WRITTEN_BYTES / valueBytes))
  const keys = Math.ceil(STORED_BYTES / valueBytes)
  const before = programs.map(Processes.processorSeconds)
  const { rate } = await load({ operation: "set", connections: 16, keys, requests, valueBytes })
  const after = programs.map(Processes.processorSeconds)
  return [rate, ...after.map((seconds, at) => 1e6 * (seconds - before[at]) / requests)]
}

for (const valueBytes of values.bytes.split(",").map(Number)) {
  const servers = new Map([["raftcache", await startRaftcache()], ["Redis", await startRedis()]])
  if (!values["no-etcd"]) servers.set("etcd", await startEtcd())
  // A few large values are too few requests for V8 to compile what they run.
  for (const bytes of [WARM_UP_BYTES, valueBytes]) await measure(servers.get("raftcache"), bytes)
  const rounds = Array.from({ length: Number(values.rounds) }, () => ({}))
  for (const round of rounds) {
    for (const [name, server] of servers) round[name] = await measure(server, valueBytes)
  }
  console.log(
    row(`${valueBytes} bytes`, "a second,to Redis,µs leader,to Redis,follower".split(","))
  )
  for (const [name, { programs, stop }] of servers) {
    const figure = (at) => median(rounds.map((round) => round[name][at])).toFixed(0)
    const ratio = (at) => median(rounds.map((each) => each[name][at] / each.Redis[at])).toFixed(2)
    const follower = programs.length > 1 ? figure(2) : ""
    console.log(row(`  ${name}`, [figure(0), ratio(0), figure(1), ratio(1), follower]))
    await stop()
  }
}
