/**
 * `npm run bench -- eviction` replays a trace as a cache-aside program would: `GET`, and `SET` after
 * a miss. Prints the share of misses of one Redis, and of three nodes for each way to read. All have
 * room for the same number of keys. It is paced, because LRU and LFU go by the clock.
 *
 * A trace has a big-endian number of 32 bits for each request, and may be compressed by xz. Without
 * one, the keys are drawn from a Zipf distribution.
 *
 *   npm run bench -- eviction [--trace FILE] [--keys 2000] [--requests 100000] [--rate 2000]
 *                             [--policies lru,lfu,lrfu] [--ways redis,leader,follower,spread,near]
 */
import IoRedis from "ioredis"
import { execFileSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import { connect } from "../../dist/bundle/promise.cjs"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    trace: { type: "string" },
    keys: { type: "string", default: "2000" },
    requests: { type: "string", default: "100000" },
    rate: { type: "string", default: "2000" },
    policies: { type: "string", default: "lru,lfu,lrfu" },
    ways: { type: "string", default: "redis,leader,follower,spread,near" }
  }
})

const VALUE = "v".repeat(2_000)
const AT_ONCE = 20
/** Number of keys to draw from, as a multiple of the number that fits. */
const ZIPF_TIMES = 20

const keyOf = (number) => `k:${String(number).padStart(10, "0")}`

const read = (file) => {
  const bytes = file.endsWith(".xz")
    ? execFileSync("xz", ["-dc", file], { maxBuffer: 2 ** 30 })
    : readFileSync(file)
  const length = Math.min(bytes.length / 4, flags.requests)
  return Array.from({ length }, (_, at) => bytes.readUInt32BE(4 * at))
}

const zipf = () => {
  const draw = PseudoRandom.from(1)
  const rank = () => Math.floor((ZIPF_TIMES * flags.keys) ** (draw(2 ** 32) / 2 ** 32))
  return Array.from({ length: flags.requests }, rank)
}

const trace = (flags.trace === undefined ? zipf() : read(flags.trace)).map(keyOf)

/** The leader's port comes first. */
const start = async (way) => {
  if (way === "redis") {
    const redis = await Redis.start(Processes.temporaryFolder())
    return { ports: [redis.port], stop: redis.stop }
  }
  const cluster = await Raftcache.startCluster()
  const leader = await cluster.agreed()
  const ports = [leader, ...cluster.others(leader)].map(({ redisPort }) => redisPort)
  return { ports, stop: () => cluster.stop() }
}

const limit = async (clients, policy) => {
  const [first] = clients
  for (let from = 0; from < flags.keys; from += AT_ONCE) {
    await Promise.all(
      Array.from({ length: AT_ONCE }, (_, at) => first.set(keyOf(from + at), VALUE))
    )
  }
  // Redis allocates statistics at the first use of each command.
  await Promise.all([first.get("none"), first.config("SET", "maxmemory", 0), first.info()])
  const [, bytes] = /used_memory:(\d+)/.exec(await first.info("memory"))
  await first.flushall()
  for (const client of clients) {
    await client.config("SET", "maxmemory-policy", `allkeys-${policy}`, "maxmemory", bytes)
  }
}

const replay = async (readers) => {
  const beganAt = performance.now()
  let [misses, turn] = [0, 0]
  for (let at = 0; at < trace.length; at += AT_ONCE) {
    await Promise.all(Array.from(new Set(trace.slice(at, at + AT_ONCE)), async (key) => {
      const reader = readers[turn++ % readers.length]
      if (await reader.get(key)) return
      misses++
      await reader.set(key, VALUE)
    }))
    const earlyMillis = beganAt + 1_000 * at / flags.rate - performance.now()
    if (earlyMillis > 0) await setTimeout(earlyMillis)
  }
  return misses
}

const measure = async (way, policy) => {
  if (way === "redis" && policy === "lrfu") return ""
  const { ports, stop } = await start(way)
  const clients = ports.map((port) => new IoRedis(port, "127.0.0.1"))
  await limit(clients, policy)
  const near = way === "near" ? await connect({ at: `127.0.0.1:${ports[0]}`, near: {} }) : undefined
  const misses = await replay(
    { follower: [clients[1]], spread: clients, near: [near] }[way] ?? [clients[0]]
  )
  await near?.close()
  for (const client of clients) client.disconnect()
  await stop()
  return `${(100 * misses / trace.length).toFixed(2)}%`
}

const policies = flags.policies.split(",")
console.log(row("misses", policies))
for (const way of flags.ways.split(",")) {
  const cells = []
  for (const policy of policies) cells.push(await measure(way, policy))
  console.log(row(way, cells))
}
