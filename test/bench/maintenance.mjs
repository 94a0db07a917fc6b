/**
 * `npm run bench -- maintenance`: three nodes with a large store go through a rolling restart, the
 * replacement of a node and a backup, under writes. Prints the time of each, the rate of writes,
 * and the peaks of memory and disk in MiB. Fails if an acknowledged write is lost.
 *
 *   npm run bench -- maintenance [--mb 4096]
 */
import assert from "node:assert"
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { row } from "./Table.mjs"

const { values: flags } = parseArgs({ options: { mb: { type: "string", default: "4096" } } })

const MAIN = join(import.meta.dirname, "../../dist/main.js")
const MIB = 2 ** 20
const WRITERS = 8
const LOOK_MILLIS = 100

const cluster = await Raftcache.startCluster()
const acknowledged = []
let [isOver, diskBytes] = [false, 0]

setInterval(() => {
  diskBytes = Math.max(diskBytes, ...cluster.nodes.map(Processes.diskOf))
}, LOOK_MILLIS)

/** Writes new keys, and goes to the next node after a failure. */
const write = async (writer) => {
  for (let [turn, count] = [writer, 0]; !isOver; turn++) {
    const client = Raftcache.connect(cluster.nodes[turn % cluster.nodes.length].redisPort)
    while (!isOver && await client.send(`SET ${writer}:${count} x`) === "+OK") {
      acknowledged.push(`${writer}:${count++}`)
    }
    client.close()
    await setTimeout(LOOK_MILLIS)
  }
}

const measure = async (name, act) => {
  const [beganAt, before] = [performance.now(), acknowledged.length]
  await act()
  const seconds = (performance.now() - beganAt) / 1_000
  const peak = Math.max(...cluster.nodes.map(({ program }) => Processes.takePeak(program)))
  const figures = [seconds, (acknowledged.length - before) / seconds, peak / MIB, diskBytes / MIB]
  console.log(row(name, figures.map((figure) => figure.toFixed(0))))
  diskBytes = 0
}

console.log(row("", ["seconds", "writes/s", "memory", "folder"]))
await measure("filling", async () => {
  const { redisPort: port } = await cluster.agreed()
  await Raftcache.fillStore(port, Number(flags.mb))
})
const writers = Array.from({ length: WRITERS }, (_, writer) => write(writer))
for (const node of cluster.nodes) {
  await measure(`restart of ${node.id}`, async () => {
    assert.equal((await node.end("SIGTERM")).code, 0)
    node.launch()
    await Raftcache.caughtUp(node)
  })
}
const [lost, member] = cluster.nodes
await measure("replacement", async () => {
  await lost.end("SIGKILL")
  cluster.forget(lost)
  rmSync(lost.folder, { recursive: true })
  const node = await cluster.joining("n4", member, "--replaces", lost.id)
  mkdirSync(node.folder)
  node.launch({ errors: "inherit" })
  await Raftcache.caughtUp(node)
})
await measure("backup", () => {
  const [file, at] = [join(Processes.temporaryFolder(), "backup"), `127.0.0.1:${member.redisPort}`]
  return Processes.run(process.execPath, [MAIN, "backup", file, "--at", at])
})
isOver = true
await Promise.all(writers)
for (const { id, redisPort } of cluster.nodes) {
  const client = Raftcache.connect(redisPort)
  for (let first = 0; first < acknowledged.length; first += 1_000) {
    const keys = acknowledged.slice(first, first + 1_000)
    assert.equal(await client.send(`EXISTS ${keys.join(" ")}`), `:${keys.length}`, id)
  }
}
console.log(`each node has all ${acknowledged.length} acknowledged writes`)
process.exit(0)
