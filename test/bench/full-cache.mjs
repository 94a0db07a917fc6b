/**
 * `npm run bench -- full-cache`: three nodes with `--max-memory` and `allkeys-lru` take new keys
 * until their memory has been written `--times` over. Then a follower is paused and catches up under
 * writes, and then all are killed and started again. Prints the peaks of memory and disk in each
 * phase, in MiB, and the memory of one Redis without a log under the first load.
 *
 *   npm run bench -- full-cache [--mb 256] [--bytes 1000] [--times 4] [--pipeline 1]
 */
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    mb: { type: "string", default: "256" },
    bytes: { type: "string", default: "1000" },
    times: { type: "string", default: "4" },
    pipeline: { type: "string", default: "1" }
  }
})

const MIB = 2 ** 20
/** What a key takes besides its value. */
const KEY_BYTES = 60
/**
 * Data that is written while the follower is paused, as a multiple of `flags.mb`. It is enough that
 * the follower needs a snapshot.
 */
const PAUSED_TIMES = 2.5
const LOOK_MILLIS = 100

const mib = (bytes) => (bytes / MIB).toFixed(0)

const write = async (port, times) => {
  const { rate } = await Raftcache.load({
    port,
    operation: "set",
    connections: 32,
    pipeline: flags.pipeline,
    keys: 1e9,
    valueBytes: flags.bytes,
    requests: Math.ceil(times * flags.mb * MIB / (Number(flags.bytes) + KEY_BYTES))
  })
  return `${rate.toFixed(0)}/s`
}

if (Processes.comparesWith("redis-server")) {
  const redis = await Redis.start(Processes.temporaryFolder())
  await Raftcache.sendTo(redis.port, `CONFIG SET maxmemory ${flags.mb}mb`)
  await Raftcache.sendTo(redis.port, "CONFIG SET maxmemory-policy allkeys-lru")
  console.log(row("Redis", [await write(redis.port, flags.times), mib(Processes.takePeak(redis))]))
  await redis.stop()
}

const cluster = await Raftcache.startCluster({
  flags: { "max-memory": `${flags.mb}mb`, "max-memory-policy": "allkeys-lru" }
})
const leader = await cluster.agreed()
const nodes = [leader, ...cluster.others(leader)]
const paused = nodes[2]

let diskBytes = 0
setInterval(() => diskBytes = Math.max(diskBytes, ...nodes.map(Processes.diskOf)), LOOK_MILLIS)

const report = async (phase, speed) => {
  const peaks = [...nodes.map(({ program }) => Processes.takePeak(program)), diskBytes]
  const term = await Raftcache.ask(leader.redisPort, "current_term")
  console.log(row(phase, [speed, ...peaks.map(mib), term]))
  diskBytes = 0
}

console.log(row("", ["", "leader", "follower", "third", "folder", "term"]))
await report("steady writes", await write(leader.redisPort, flags.times))
process.kill(paused.program.pid, "SIGSTOP")
await report("the third is paused", await write(leader.redisPort, PAUSED_TIMES))
process.kill(paused.program.pid, "SIGCONT")
const rate = await write(leader.redisPort, flags.times / 2)
await Raftcache.caughtUp(paused)
await report("it catches up", rate)
await report("restart", `${(await Raftcache.restart(cluster)).toFixed(1)} s`)
process.exit(0)
