/**
 * `npm run bench`: measures the throughput of three nodes on this machine, compared with etcd and
 * Redis if they are installed and with a skeleton without Raft, the processor time of idle nodes,
 * the time of a failover, the round trips of calls, and the time in which the program starts.
 *
 * All nodes and the client share the machine and its disk, so the ratios say more than the rates.
 * For fair ratios, all servers run all the time and are measured in turns, in alternating order, and
 * the clients are written in C.
 *
 *   npm run bench -- [--quick] [--data FOLDER] [--json FILE] [--only PART,PART]
 *
 * `PARTS` has the names of the parts.
 */
import { statfsSync, writeFileSync } from "node:fs"
import * as OperatingSystem from "node:os"
import { resolve } from "node:path"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import * as Etcd from "./Etcd.mjs"
import * as Failover from "./Failover.mjs"
import * as Mixed from "./Mixed.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import * as Requests from "./Requests.mjs"
import * as RoundTrips from "./RoundTrips.mjs"
import * as Skeleton from "./Skeleton.mjs"
import * as Stages from "./Stages.mjs"
import { median } from "./Table.mjs"

/** The magic number of a file system in memory (statfs). */
const TMPFS = 0x01021994
const MEMORY_FOLDER = "/dev/shm"

const { data, json, only, quick } = parseArgs({
  options: {
    data: { type: "string" },
    json: { type: "string" },
    only: { type: "string" },
    quick: { type: "boolean" }
  }
}).values

Processes.need("redis-benchmark")
const hasEtcd = Etcd.isCompared()
const hasRedis = Processes.comparesWith("redis-server")

const rounds = quick ? 1 : 3
/** Share of the usual number of requests. */
const share = quick ? 0.02 : 1
const kills = quick ? 1 : 10
const starts = quick ? 3 : 10
const seconds = quick ? 0.2 : 3
const idleMillis = quick ? 1_000 : 10_000
/** Many short rounds, because the servers are measured in turns. */
const mixed = quick
  ? { rounds: 1, millis: 100, pairs: [{ count: 1_000, rounds }] }
  : { rounds: 9, millis: 300, pairs: [{ count: 1_000, rounds: 15 }, { count: 100_000, rounds }] }

const print = (line = "") => console.log(line)
const progress = (line) => console.error(`  ${line}`)

/** Everything that was measured, for `--json`. */
const results = {}

const isInMemory = (folder) => statfsSync(folder).type === TMPFS

const describeMachine = async (folder) => {
  const cores = OperatingSystem.cpus()
  const first = (text) => text?.trim().split("\n")[0].replace(" Version:", "")
  const versions = [
    `node ${process.versions.node}`,
    first(await Processes.ask("redis-benchmark", ["--version"])),
    first(await Processes.ask("etcd", ["--version"]))
  ]
  const machine = `${cores.length} cores (${cores[0]?.model.trim()})`
  results.machine = { machine, versions: versions.filter(Boolean) }
  print(`${machine}, ${process.platform} ${process.arch}`)
  print(results.machine.versions.join(", "))
  print(`data in ${folder}`)
  if (isInMemory(folder)) {
    print("  which is in memory, so nothing waits for a disk; use --data for a folder on a disk")
  }
}

/** Starts etcd, if it and a compiler for its client are installed. */
const startEtcd = async (folder) => {
  if (!hasEtcd) return undefined
  const program = await Etcd.compile(folder)
  if (program === undefined) {
    return print("no comparison: there is no C compiler (cc) for etcd's client")
  }
  const { leader, nodes, stop } = await Etcd.startCluster(folder)
  const load = (options) => Etcd.load(program, { ...options, seconds })
  return { leader, follower: nodes.find((node) => node !== leader), load, stop }
}

const membersOf = async (cluster) => {
  const leader = await cluster.agreed()
  return { leader: leader.address, follower: cluster.others(leader)[0].address }
}

const benchIdle = async ({ nodes }) => {
  progress("idle nodes")
  // V8 collects all garbage some seconds after a process has become idle.
  await setTimeout(2 * idleMillis)
  const before = nodes.map((node) => Processes.processorSeconds(node.program))
  await setTimeout(idleMillis)
  const used = nodes.map((node, at) => Processes.processorSeconds(node.program) - before[at])
  results.idlePercents = used.map((each) => 100_000 * each / idleMillis)
  const texts = results.idlePercents.map((percent) => `${percent.toFixed(1)}%`)
  print()
  print(`processor time of the idle nodes: ${texts.join(", ")} of a core`)
}

const newFolder = (within = folder) => Processes.temporaryFolder(within)

/** Starts a cluster in the folder. `port` is that of its leader. */
const startLeader = async (folder, options) => {
  const cluster = await Raftcache.startCluster({ parents: [folder], ...options })
  return { port: (await cluster.agreed()).redisPort, stop: () => cluster.stop() }
}

/** Measures the cells on the cluster and on all that it is compared with. */
const compareRequests = async (cells, cluster, { sync, syncs }) => {
  const skeleton = await Skeleton.startCluster(folder, { share, syncs })
  const etcd = await startEtcd(newFolder())
  const redis = hasRedis ? await Redis.start(newFolder(), sync) : undefined
  const servers = { etcd, raftcache: await membersOf(cluster), redis, share, skeleton }
  const measured = await Requests.measure(cells, servers, { progress, rounds })
  Requests.print(measured, { print, rounds, sync })
  for (const server of [etcd, redis, skeleton]) await server?.stop()
  return measured
}

const benchRequests = async (cluster) => {
  results.requests = await compareRequests(Requests.CELLS, cluster, { sync: "always" })
}

/** Here the skeleton never syncs, and etcd syncs each write, as it always does. */
const benchEverysec = async () => {
  const sync = "everysec"
  const cluster = await Raftcache.startCluster({ parents: [newFolder()], flags: { sync } })
  const { port } = (await cluster.agreed()).address
  // The members agree on the mode shortly after the election.
  await Processes.eventually(async () =>
    await Raftcache.ask(port, "log_sync") === sync || undefined
  )
  const options = { sync, syncs: ["never"] }
  results.everysec = await compareRequests(Requests.SETS_AT_LEADER, cluster, options)
  await cluster.stop()
}

const benchMixed = async (cluster) => {
  print()
  progress("reads and writes on one connection")
  const skeleton = await Skeleton.startCluster(folder, { share })
  const redis = hasRedis ? await Redis.start(newFolder(), "always") : undefined
  const servers = { ...await membersOf(cluster), skeleton, Redis: redis }
  results.mixed = await Mixed.bench(servers, { ...mixed, print })
  for (const server of [redis, skeleton]) await server?.stop()
}

/** Starts the servers in new folders, and compares the `SET`s of the first with the other's. */
const compare = async (what, within, ...starts) => {
  progress(what)
  const servers = []
  for (const start of starts) servers.push(await start(newFolder(within)))
  const ports = servers.map(({ port }) => port)
  const ratios = Requests.ratios(
    ...await Requests.measureSets(ports, { requests: share * 60_000, rounds })
  )
  for (const { stop } of servers) await stop()
  results[what] = ratios
  print(`${what}: ${median(ratios).toFixed(2)}x`)
}

const benchVariants = async () => {
  print()
  await compare(
    "SETs of five nodes relative to three",
    folder,
    (folder) => startLeader(folder, { size: 5 }),
    startLeader
  )
  if (isInMemory(folder) || !isInMemory(MEMORY_FOLDER)) return
  const within = newFolder(MEMORY_FOLDER)
  const skeleton = (folder) => Skeleton.startCluster(folder, { share })
  await compare("SETs in memory relative to the skeleton", within, startLeader, skeleton)
  await benchStages(within)
}

/** `within` is a folder in memory. */
const benchStages = async (within) => {
  progress("the stages of a SET")
  const disk = await startLeader(newFolder())
  const memory = await startLeader(newFolder(within))
  const ports = { disk: disk.port, memory: memory.port }
  results.stages = await Stages.measure(ports, { requests: share * 5_000, rounds })
  for (const { stop } of [disk, memory]) await stop()
  print()
  Stages.print(results.stages, { print })
}

const benchFailover = async (cluster) => {
  progress("failover")
  print()
  results.failovers = await Failover.bench(cluster, { folder, kills, print })
}

const benchRoundTrips = async () => {
  progress("round trips")
  print()
  results.roundTrips = await RoundTrips.bench(newFolder(), { calls: quick ? 1 : 7, print })
}

const benchStart = async () => {
  results.startMillis = []
  for (let start = 0; start < starts; start++) {
    const startedAt = performance.now()
    await Processes.run(process.execPath, [Processes.MAIN, "--version"])
    results.startMillis.push(performance.now() - startedAt)
  }
  print()
  print(`raftcache --version: median ${median(results.startMillis).toFixed(0)} ms`)
}

/** The parts that share one cluster, in their order. */
const ON_CLUSTER = {
  requests: benchRequests,
  mixed: benchMixed,
  idle: benchIdle,
  failover: benchFailover
}
const PARTS = {
  ...ON_CLUSTER,
  "round-trips": benchRoundTrips,
  everysec: benchEverysec,
  variants: benchVariants,
  start: benchStart
}

const benchParts = async (names) => {
  const unknown = names.find((name) => !Object.hasOwn(PARTS, name))
  if (unknown !== undefined) {
    throw new Error(`there is no part ${unknown}: choose from ${Object.keys(PARTS).join(", ")}`)
  }
  const cluster = await Raftcache.startCluster({ parents: [folder] })
  for (const name of names) if (name in ON_CLUSTER) await PARTS[name](cluster)
  await cluster.stop()
  for (const name of names) if (!(name in ON_CLUSTER)) await PARTS[name]()
}

const folder = newFolder(resolve(data ?? OperatingSystem.tmpdir()))
try {
  await describeMachine(folder)
  await benchParts(only?.split(",") ?? Object.keys(PARTS))
  if (json !== undefined) writeFileSync(json, JSON.stringify(results, null, 2))
} catch (error) {
  console.error(`bench: ${error.message}`)
  process.exitCode = 1
}
// This also ends all remaining processes.
process.exit()
