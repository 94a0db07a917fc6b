/**
 * `npm run bench -- compare`: three nodes take `SET`s of random keys, in turns with and without a
 * comparison of the replicas. Prints the ratio of the rates, and how long a comparison takes.
 *
 *   npm run bench -- compare [--keys N] [--rounds N]
 */
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import * as Raftcache from "./Raftcache.mjs"
import { median } from "./Table.mjs"

const { values } = parseArgs({
  options: { keys: { type: "string", default: "300000" }, rounds: { type: "string", default: "7" } }
})
const keys = Number(values.keys)

const cluster = await Raftcache.startCluster({ flags: { "election-timeout": 2_000 } })
const { redisPort: port } = await cluster.agreed()
const writes = { port, keys, operation: "set", connections: 50, valueBytes: 100 }

const rate = async () => (await Raftcache.load({ ...writes, requests: 40_000 })).rate
const isRunning = async () => await Raftcache.ask(port, "comparison_running") !== undefined
const finished = async () => {
  while (await isRunning()) await setTimeout(100)
}

await Raftcache.load({ ...writes, pipeline: 32, requests: 3 * keys })
await finished()
const [ratios, seconds] = [[], []]
for (let round = 0; round < Number(values.rounds); round++) {
  const without = await rate()
  const beganAt = performance.now()
  await Raftcache.sendTo(port, "RAFT COMPARE")
  ratios.push(await rate() / without)
  if (!await isRunning()) throw new Error("the comparison ended before the writes: raise --keys")
  await finished()
  seconds.push((performance.now() - beganAt) / 1_000)
}
console.log(`keys ${await Raftcache.sendTo(port, "DBSIZE")}`)
console.log(`SETs during a comparison: ${median(ratios).toFixed(2)}x`)
console.log(`  of ${ratios.map((each) => each.toFixed(2)).join(", ")}`)
console.log(`a comparison takes ${median(seconds).toFixed(1)} s`)
process.exit()
