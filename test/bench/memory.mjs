/**
 * `npm run bench -- memory`: measures the memory and the disk space of three nodes while keys are
 * overwritten for minutes, the longest time for which an event loop was blocked, and the number of
 * elections. The keys stay the same, so only the log or a leak can grow. The memory is read every
 * second, and the maximum of each sixth of the time is printed. If Redis is installed, its memory
 * with the same keys is measured, too. At the end all keys are deleted, and the memory is read again.
 *
 *   npm run bench -- memory [--minutes N] [--keys N] [--bytes N]
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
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

/** Resident memory in bytes. Linux only. */
const memoryOf = ({ pid }) => {
  const status = readFileSync(`/proc/${pid}/status`, "utf8")
  return 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(status)[1])
}

/** A file may be removed meanwhile. */
const diskOf = (node) =>
  readdirSync(node.data).reduce((sum, name) => {
    const found = statSync(join(node.data, name), { throwIfNoEntry: false })
    return sum + (found?.size ?? 0)
  }, 0)

const megabytes = (bytes) => String(Math.round(bytes / 1e6)).padStart(6)

const nameOf = (at) => `key:${at}`

/** Writes each key repeatedly, in another order than at first. */
const wordsOf = (at) => ["SET", nameOf(at * 7919 % keys), value]

const folder = mkdtempSync(join(tmpdir(), "raftcache-memory-"))

/** Memory of Redis with the same keys, or undefined if it is not installed. */
const memoryOfRedis = async () => {
  if (await Processes.ask("redis-server", ["--version"]) === undefined) return undefined
  const [port] = await Processes.freePorts(1)
  const words = Processes.flags({
    bind: "127.0.0.1",
    port,
    save: "",
    appendonly: "no",
    loglevel: "warning"
  })
  const redis = Processes.start("redis-server", [...words, "--dir", folder])
  await Processes.eventually(() => Raftcache.sendTo(port, "PING"))
  await Writer.writeAll({ port }, { count: keys, nameOf, value })
  const bytes = memoryOf(redis)
  await redis.end("SIGTERM")
  return bytes
}

/** The latest report of Standstill.mjs, by node. */
const standstills = new Map()
const stepDowns = []
const onLog = (id, line) => {
  const report = /^standstill (.*)/.exec(line)
  if (report !== null) standstills.set(id, JSON.parse(report[1]))
  else if (line.includes("is no longer the leader")) stepDowns.push(line)
  else if (!/ level=(INFO|WARN) /.test(line)) console.error(line)
}

const before = process.env["NODE_OPTIONS"] ?? ""
process.env["NODE_OPTIONS"] = `${before} --import=${new URL("Standstill.mjs", import.meta.url)}`
const cluster = await Raftcache.startCluster(folder, { "log-level": "info" }, 3, onLog)
process.env["NODE_OPTIONS"] = before

const { nodes } = cluster
const leader = await cluster.leader()
const describeBlocked = () => {
  const list = (name) => nodes.map(({ id }) => standstills.get(id)[name].toFixed(0)).join(", ")
  return `${list("millis")} ms (without steal time: ${list("ownMillis")} ms; ` +
    `major page faults: ${list("faults")})`
}
const termOf = () => Raftcache.ask(leader.port, "current_term")
const firstTerm = await termOf()
await Writer.writeAll(leader, { count: keys, nameOf, value })
const writer = Writer.start(leader, DEPTH, wordsOf)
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
      most[at].memory = Math.max(most[at].memory, memoryOf(node.process))
      most[at].disk = Math.max(most[at].disk, diskOf(node))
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

for (const { port } of nodes) await Raftcache.sendTo(port, "RAFT SNAPSHOT")
const taken = nodes.map((node) => memoryOf(node.process))
const blocked = describeBlocked()
await Raftcache.sendTo(leader.port, "FLUSHALL")
await sleep(RELEASE_MILLIS)
const emptied = nodes.map((node) => memoryOf(node.process))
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
rmSync(folder, { recursive: true, force: true })
process.exit(0)
