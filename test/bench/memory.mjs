/**
 * `npm run bench -- memory`: measures the memory and the disk space of three nodes while keys are
 * overwritten for minutes, the longest time for which an event loop was blocked, and the number of
 * elections. The keys stay the same, so only the log or a leak can grow. The memory is read every
 * second, and the maximum of each sixth of the time is printed. If Redis is installed, its memory
 * with the same keys is measured, too. At the end all keys are deleted, and the memory is read again.
 *
 *   npm run bench -- memory [--minutes N] [--keys N] [--bytes N]
 */
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import * as Writer from "./Writer.mjs"

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    keys: { type: "string", default: "100000" },
    bytes: { type: "string", default: "256" }
  }
})
const keys = Number(values.keys)
const value = "v".repeat(Number(values.bytes))

/** Number of concurrent writes. */
const DEPTH = 1_000
const LOOK_MILLIS = 1_000
const PARTS = 6
/** Time for the nodes to free the memory of deleted keys. */
const RELEASE_MILLIS = 10_000

const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis))

const megabytes = (bytes) => String(Math.round(bytes / 1e6)).padStart(6)

const nameOf = (at) => `key:${at}`

/** Writes each key repeatedly, in another order than at first. */
const wordsOf = (at) => ["SET", nameOf(at * 7919 % keys), value]

/** Memory of Redis with the same keys, or undefined if it is not installed. */
const memoryOfRedis = async () => {
  if (!Processes.comparesWith("redis-server")) return undefined
  const redis = await Redis.start(Processes.temporaryFolder())
  await Writer.writeAll(redis, { count: keys, nameOf, value })
  const bytes = Processes.memoryOf(redis)
  await redis.stop()
  return bytes
}

/** The latest report of Standstill.mjs, by node. */
const standstills = new Map()
const stepDowns = []
const onLog = (line, { pid }) => {
  const report = /^standstill (.*)/.exec(line)
  if (report !== null) standstills.set(pid, JSON.parse(report[1]))
  else if (line.includes("is no longer the leader")) stepDowns.push(line)
  else if (!/ level=(INFO|WARN) /.test(line)) console.error(line)
}

const preload = `--import=${new URL("Standstill.mjs", import.meta.url)}`
const environment = { NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} ${preload}` }
const cluster = await Raftcache.startCluster({
  flags: { "log-level": "info" },
  program: { environment, errors: onLog }
})

const { nodes } = cluster
const leader = await cluster.agreed()
const describeBlocked = () => {
  const list = (name) =>
    nodes.map(({ program }) => standstills.get(program.pid)[name].toFixed(0)).join(", ")
  return `${list("millis")} ms (without steal time: ${list("ownMillis")} ms; ` +
    `major page faults: ${list("faults")})`
}
const termOf = () => Raftcache.ask(leader.redisPort, "current_term")
const firstTerm = await termOf()
await Writer.writeAll(leader.address, { count: keys, nameOf, value })
const writer = Writer.start(leader.address, DEPTH, wordsOf)
const { stop, told } = writer

const partMillis = Number(values.minutes) * 60_000 / PARTS
console.log(
  `${values.minutes} minutes, ${keys} keys of ${value.length} bytes, leader ${leader.id}; ` +
    "maximum of each sixth"
)
console.log(`    writes/s   MB of memory: ${nodes.map(({ id }) => id).join("     ")}   MB on disk`)
for (let part = 0; part < PARTS; part++) {
  const [began, before] = [performance.now(), told.done]
  const most = nodes.map(() => ({ memory: 0, disk: 0 }))
  while (performance.now() - began < partMillis) {
    await sleep(LOOK_MILLIS)
    for (const [at, node] of nodes.entries()) {
      most[at].memory = Math.max(most[at].memory, Processes.memoryOf(node.program))
      most[at].disk = Math.max(most[at].disk, Processes.diskOf(node))
    }
  }
  const rate = (told.done - before) / (performance.now() - began) * 1_000
  console.log(
    `${rate.toFixed(0).padStart(12)}                ` +
      `${most.map(({ memory }) => megabytes(memory)).join(" ")}   ` +
      `${most.map(({ disk }) => megabytes(disk)).join(" ")}`
  )
}
await stop()
const lastTerm = await termOf()
console.log(`${told.done} writes, ${told.refused} refused; ${lastTerm - firstTerm} elections`)
for (const line of stepDowns) console.log(line)

for (const node of nodes) await Raftcache.sendTo(node.redisPort, "RAFT SNAPSHOT")
const taken = nodes.map((node) => Processes.memoryOf(node.program))
const blocked = describeBlocked()
await Raftcache.sendTo(leader.redisPort, "FLUSHALL")
await sleep(RELEASE_MILLIS)
const emptied = nodes.map((node) => Processes.memoryOf(node.program))
const blockedAtLast = describeBlocked()
await cluster.stop()
console.log(`longest time for which the event loop was blocked: ${blocked}`)
const redis = await memoryOfRedis()
console.log(
  `right after a snapshot: ${taken.map(megabytes).join(" ")} MB; ` +
    (redis === undefined ? "no redis-server is installed" : `Redis: ${megabytes(redis)} MB`)
)
console.log(
  `after FLUSHALL:         ${emptied.map(megabytes).join(" ")} MB; blocked: ${blockedAtLast}`
)
process.exit(0)
