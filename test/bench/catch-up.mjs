/**
 * `npm run bench -- catch-up`: measures how long a follower needs to catch up after its missing
 * entries were compacted, and how much of its throughput the leader keeps meanwhile.
 *
 * In production, the follower has its own machine. Here it shares the processors and the disk with
 * the leader, which would distort the result. So it runs only when the system is otherwise idle
 * (`chrt --idle`, because `nice` would still delay other processes), and its data is in memory if
 * possible. The leader then loses only the throughput that it needs to serve the follower. With
 * `--shared`, the follower competes for both normally.
 *
 *   npm run bench -- catch-up [--entries N] [--keys N] [--bytes N] [--shared]
 */
import { cpSync, existsSync, lstatSync, rmSync, symlinkSync } from "node:fs"
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Writer from "./Writer.mjs"

const { values } = parseArgs({
  options: {
    entries: { type: "string", default: "1000000" },
    keys: { type: "string", default: "100000" },
    bytes: { type: "string", default: "256" },
    shared: { type: "boolean", default: false }
  }
})
const entries = Number(values.entries)
const keys = Number(values.keys)
const value = "v".repeat(Number(values.bytes))

if (!values.shared) Processes.need("chrt")

/** Number of concurrent writes. */
const DEPTH = 512
/** About the time between two snapshots, so that each measurement includes one. */
const BEFORE_MILLIS = 30_000
const AFTER_MILLIS = 30_000
const LOOK_MILLIS = 50

/** A folder in memory, on Linux. */
const MEMORY = "/dev/shm"

const cluster = await Raftcache.startCluster()
const leader = await cluster.agreed()
const follower = cluster.nodes.find((node) => node !== leader)
const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis))

await follower.end("SIGKILL")
const memory = values.shared || !existsSync(MEMORY)
  ? undefined
  : Processes.temporaryFolder(MEMORY)
if (memory !== undefined) {
  // The killed process has left its lock, which is a socket.
  const filter = (path) => !lstatSync(path).isSocket()
  cpSync(follower.folder, memory, { recursive: true, filter })
  rmSync(follower.folder, { recursive: true })
  symlinkSync(memory, follower.folder)
}
const { stop, told } = Writer.start(
  leader.address,
  DEPTH,
  (at) => ["SET", `key:${at % keys}`, value]
)

/** Acknowledged writes per second while `run` is running. */
const rateOf = async (run) => {
  const [began, before] = [performance.now(), told.done]
  await run()
  const seconds = (performance.now() - began) / 1_000
  return { seconds, rate: (told.done - before) / seconds }
}

const show = (title, { rate, seconds }) =>
  console.log(`${title}: ${rate.toFixed(0)} writes/s, for ${seconds.toFixed(1)} s`)

const hasCaughtUp = async () => {
  const numberOf = async (node, name) => Number(await Raftcache.ask(node.redisPort, name) ?? 0)
  const index = await numberOf(leader, "commit_index")
  while (await numberOf(follower, "last_applied_index") < index) await sleep(LOOK_MILLIS)
}

show(
  `${entries} entries`,
  await rateOf(async () => {
    while (told.done < entries) await sleep(LOOK_MILLIS)
  })
)
const before = await rateOf(() => sleep(BEFORE_MILLIS))
show("the leader while its follower is down", before)
const during = await rateOf(() => {
  follower.launch({ before: values.shared ? [] : ["chrt", "--idle", "0"] })
  return hasCaughtUp()
})
show("the leader while its follower catches up", during)
const after = await rateOf(() => sleep(AFTER_MILLIS))
show("the leader while its follower is up to date", after)
const kept = (rate) => `${(100 * during.rate / rate).toFixed(0)}%`
const place = memory === undefined ? "on the same disk" : "in memory"
console.log(
  values.shared
    ? "the follower shares processors and disk with the leader"
    : `the follower runs only when the system is otherwise idle, with its data ${place}`
)
console.log(
  `the leader keeps ${kept(before.rate)} of its throughput without the follower, and ` +
    `${kept(after.rate)} of that with it; ${told.refused} writes refused`
)
await stop()
await cluster.stop()
process.exit(0)
