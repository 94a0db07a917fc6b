/**
 * `npm run bench -- jobs` measures BullMQ's jobs a second, added and finished, against one Redis
 * with `appendfsync always`. `npm run test:libraries` installs BullMQ.
 *
 *   npm run bench -- jobs [--rounds 3]
 */
import { Queue, Worker } from "bullmq"
import { parseArgs } from "node:util"
import * as Processes from "../bench/Processes.mjs"
import * as Raftcache from "../bench/Raftcache.mjs"
import * as Redis from "../bench/Redis.mjs"
import { median, row } from "../bench/Table.mjs"

const { values: flags } = parseArgs({ options: { rounds: { type: "string", default: "3" } } })

const JOBS = 5_000
const AT_ONCE = 50
const DATA = { text: "x".repeat(50) }

const jobsPerSecond = async (port) => {
  const connection = { host: "127.0.0.1", port }
  const queue = new Queue("bench", { connection })
  const worker = new Worker("bench", async () => {}, { connection, concurrency: AT_ONCE })
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()])
  let [added, completed] = [0, 0]
  const add = async () => {
    while (added++ < JOBS) await queue.add("job", DATA, { removeOnComplete: true })
  }
  const beganAt = performance.now()
  await Promise.all([
    new Promise((resolve) => worker.on("completed", () => ++completed === JOBS && resolve())),
    ...Array.from({ length: AT_ONCE }, add)
  ])
  const seconds = (performance.now() - beganAt) / 1_000
  await Promise.all([worker.close(), queue.close()])
  return JOBS / seconds
}

const redis = await Redis.start(Processes.temporaryFolder(), "always")
const { redisPort } = await (await Raftcache.startCluster()).agreed()

const rounds = []
// The first round warms up.
for (let round = 0; round <= Number(flags.rounds); round++) {
  const [theirs, ours] = [await jobsPerSecond(redis.port), await jobsPerSecond(redisPort)]
  if (round > 0) rounds.push([theirs, ours, ours / theirs])
}
const medians = [0, 0, 2].map((digits, at) =>
  median(rounds.map((each) => each[at])).toFixed(digits)
)
console.log(row("", ["Redis", "raftcache", "ratio"]))
console.log(row("jobs a second", medians))
process.exit(0)
