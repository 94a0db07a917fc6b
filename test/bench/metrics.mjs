/**
 * `npm run bench -- metrics`: the processor time and the memory that it takes to count one request
 * for `INFO` and the metrics. test/redis/metrics/CommandStats.medium.test.ts checks the memory.
 */
import { GCProfiler, getHeapStatistics } from "node:v8"
import { CommandStats } from "../../src/redis/metrics/CommandStats.ts"

const REQUESTS = 2_000_000
const WARM_UP_ROUNDS = 4
const ROUNDS = 7

const stats = new CommandStats()
const names = ["get", "set", "incr", "del", "hget", "hset", "mget", "client|id"]
const micros = Int32Array.from({ length: 1_024 }, (_, at) => 50 + (at * 7_919 % 1_024) ** 3 / 5e4)

const count = () => {
  for (let at = 0; at < REQUESTS; at++) stats.answered(names[at & 7], micros[at & 1_023], false)
}

/** The bytes include those that a garbage collection has freed meanwhile. */
const round = () => {
  const collections = new GCProfiler()
  collections.start()
  const heapBefore = getHeapStatistics().used_heap_size
  const before = process.cpuUsage()
  count()
  const { system, user } = process.cpuUsage(before)
  const bytes = collections.stop().statistics.reduce(
    (sum, { afterGC, beforeGC }) =>
      sum + beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize,
    getHeapStatistics().used_heap_size - heapBefore
  )
  return { nanos: (user + system) * 1_000 / REQUESTS, bytes: bytes / REQUESTS }
}

const rounds = Array.from({ length: WARM_UP_ROUNDS + ROUNDS }, round).slice(WARM_UP_ROUNDS)
const median = (key) => rounds.map((each) => each[key]).sort((a, b) => a - b)[ROUNDS >> 1]

console.log(`one request: ${median("nanos").toFixed(1)} ns, ${median("bytes").toFixed(1)} bytes`)
