/**
 * Measures what a cluster still confirms when it is offered more writes than it can carry, and how
 * soon it recovers (docs/contributing/README.md#the-overload-benchmark). It needs Linux and a C
 * compiler.
 *
 *   npm run bench -- overload [CLIENT:LOAD:FACTOR...] [--seconds 20] [--sync-millis 10]
 *
 * CLIENT is `ioredis` or `connect`. LOAD is `disk` (large values on slow disks) or `cpu` (scripts).
 * FACTOR is the offered load as a multiple of the capacity. The benchmark fails if the data
 * contradicts an outcome that a client was told.
 */
import IoRedis from "ioredis"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import { connect } from "raftcache/promise"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

const { positionals, values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string", default: "20" },
    "sync-millis": { type: "string", default: "10" }
  }
})

const CASES = ["ioredis:disk:2", "ioredis:disk:5", "connect:disk:2", "connect:disk:5"]
const CLIENTS = 12
const VALUE_BYTES = 50_000
/** Bytes that a write takes in the log, with its script and its headers. */
const ENTRY_BYTES = VALUE_BYTES + 250
const LOADS = {
  disk: {
    bytesPerSecond: 2e6,
    syncMillis: Number(flags["sync-millis"]),
    words: [0, "v".repeat(VALUE_BYTES)]
  },
  cpu: { bytesPerSecond: 1e12, syncMillis: 1, words: [20_000] }
}

/** Loops as often as it is told, and records the id of the write. The value only fills the log. */
const SCRIPT = "local sum = 0 for i = 1, tonumber(ARGV[2]) do sum = sum + i % 7 end " +
  "return redis.call('rpush', KEYS[1], ARGV[1])"

const OVERLOAD_MILLIS = 1_000 * Number(flags.seconds)
/** Until the queues are full, even a cluster without admission confirms its writes in time. */
const FILLING_MILLIS = 6_000
/** The request timeout, and some time for the reply. */
const IN_TIME_MILLIS = 5_500
const QUICK_MILLIS = 1_000
const RECOVERY = { factor: 0.5, roundMillis: 3_000, rounds: 8 }
const CAPACITY_PROBE = { writers: 3 * CLIENTS, millis: 3_000 }
const LIGHT_PER_SECOND = { reads: 5, writes: 1 }
const PACE_MILLIS = 10
const DRAIN_LIMIT_MILLIS = 90_000

const range = (length) => Array.from({ length }, (_, at) => at)

const startCluster = async ({ bytesPerSecond, syncMillis }) => {
  const library = join(Processes.temporaryFolder(), "SlowDisk.so")
  const source = join(import.meta.dirname, "SlowDisk.c")
  const defines = [`-DBYTES_PER_SECOND=${bytesPerSecond}`, `-DSYNC_SECONDS=${syncMillis / 1_000}`]
  await Processes.run("cc", ["-shared", "-fPIC", ...defines, "-o", library, source])
  return Raftcache.startCluster({ program: { environment: { LD_PRELOAD: library } } })
}

/** Each function opens a client that begins at the node with the index `first`. */
const OPEN = {
  ioredis: (nodes, first) => {
    const client = new IoRedis(nodes[first % nodes.length].address).on("error", () => {})
    return { command: (words) => client.call(...words), close: () => client.disconnect() }
  },
  connect: (nodes, first) => {
    const ports = nodes.map((_, step) => nodes[(first + step) % nodes.length].redisPort)
    return connect({ at: ports.map((port) => `127.0.0.1:${port}`).join(","), log: () => {} })
  }
}

const outcomeOf = ({ code, message }) =>
  code === "Unavailable" || /^(TRYAGAIN|CLUSTERDOWN)/.test(message) ? "refused" : "unknown"

/** Sends requests at a fixed rate without waiting for them. A request's id is its index in `calls`. */
const pace = async (calls, perSecond, millis, send) => {
  const beganAt = performance.now()
  for (let due = 0; due < millis; due += 1_000 / perSecond) {
    while (performance.now() < beganAt + due) await setTimeout(PACE_MILLIS)
    const call = { at: performance.now(), outcome: undefined, millis: Infinity }
    void send(calls.push(call) - 1).then(() => "confirmed", outcomeOf).then((outcome) =>
      Object.assign(call, { outcome, millis: performance.now() - call.at })
    )
  }
}

/** Writes per second of clients that wait for each reply. The first round warms the nodes up. */
const probeCapacity = async (write) => {
  const round = async () => {
    const beganAt = performance.now()
    let count = 0
    await Promise.all(
      range(CAPACITY_PROBE.writers).map(async (id) => {
        for (; performance.now() < beganAt + CAPACITY_PROBE.millis; count++) await write("warm", id)
      })
    )
    return 1_000 * count / (performance.now() - beganAt)
  }
  await round()
  return round()
}

const isConfirmed = ({ outcome }) => outcome === "confirmed"
const isQuick = (call) => isConfirmed(call) && call.millis < QUICK_MILLIS

const hasRecovered = (writes) => {
  const until = performance.now() - QUICK_MILLIS
  return writes.filter(({ at }) => at > until - QUICK_MILLIS && at < until).every(isQuick)
}

/** Counts confirmed writes that are missing, refused ones that exist, and those out of order. */
const countWrong = async (client, writes) => {
  const lists = await Promise.all(
    range(CLIENTS).map(async (at) =>
      (await client.command(["LRANGE", `ids${at}`, 0, -1])).map(Number)
    )
  )
  const executed = new Set(lists.flat())
  const misreported = writes.filter(({ outcome }, id) =>
    outcome === (executed.has(id) ? "refused" : "confirmed")
  )
  const reordered = lists.flatMap((ids) => ids.filter((id, at) => id <= ids[at - 1]))
  return misreported.length + reordered.length
}

const measure = async ({ client, factor, load }) => {
  const { bytesPerSecond, words } = LOADS[load]
  const cluster = await startCluster(LOADS[load])
  const leader = await cluster.agreed()
  const nodes = [leader, ...cluster.others(leader)]
  const term = async () => Number(await Raftcache.ask(nodes[1].redisPort, "current_term"))
  const clients = await Promise.all(range(CLIENTS).map((at) => OPEN[client](nodes, at)))
  const write = (prefix, id) =>
    clients[id % CLIENTS].command(["EVAL", SCRIPT, 1, prefix + id % CLIENTS, id, ...words])
  await Promise.all(range(CLIENTS).map((id) => write("warm", id)))
  const capacity = load === "disk" ? bytesPerSecond / ENTRY_BYTES : await probeCapacity(write)

  const [reader, writer] = [await OPEN.connect(nodes, 1), OPEN.ioredis(nodes, 1)]
  const lock = await reader.lease.acquire("lock")
  const writeLight = () => writer.command(["SET", "light", 1])
  const [writes, lightReads, lightWrites] = [[], [], []]
  const offer = (times, millis) =>
    Promise.all([
      pace(writes, times * capacity, millis, (id) => write("ids", id)),
      pace(lightReads, LIGHT_PER_SECOND.reads, millis, () => reader.get("other")),
      pace(lightWrites, LIGHT_PER_SECOND.writes, millis, writeLight)
    ])

  const firstTerm = await term()
  await offer(factor, OVERLOAD_MILLIS)
  let rounds = 0
  do await offer(RECOVERY.factor, RECOVERY.roundMillis)
  while (++rounds < RECOVERY.rounds && !hasRecovered(writes))
  const [terms, hasLock] = [await term() - firstTerm, !lock.lost.aborted]

  // One more write follows all that may still take effect.
  const isAnswered = () =>
    [...writes, ...lightReads, ...lightWrites].every(({ outcome }) => outcome)
  await Processes.eventually(
    async () => isAnswered() ? writeLight().catch(() => undefined) : undefined,
    () => ["the cluster has not recovered from the overload"],
    DRAIN_LIMIT_MILLIS
  )
  const wrong = await countWrong(writer, writes)
  await Promise.all([...clients, reader, writer].map((each) => each.close()))
  await cluster.stop("SIGKILL")
  return { capacity, hasLock, lightReads, lightWrites, terms, writes, wrong }
}

const columnOf = ({ capacity, hasLock, lightReads, lightWrites, terms, writes, wrong }) => {
  const [fullAt, endAt] = [writes[0].at + FILLING_MILLIS, writes[0].at + OVERLOAD_MILLIS]
  const offered = writes.filter(({ at }) => at < endAt)
  const inTime = offered.filter(isConfirmed).filter(({ at, millis }) =>
    millis < IN_TIME_MILLIS && at + millis > fullAt && at + millis <= endAt
  )
  const percent = (part, whole) => `${(100 * part.length / whole).toFixed(1)}%`
  const share = (kind) => percent(offered.filter(({ outcome }) => outcome === kind), offered.length)
  const seconds = (millis) => Number.isNaN(millis) ? "-" : `${(millis / 1_000).toFixed(1)} s`
  const untilAll = (isGood) => {
    const last = writes.findLast((call) => !isGood(call))
    return (last === writes.at(-1) ? "> " : "") + seconds(Math.max(0, (last?.at ?? 0) - endAt))
  }
  const served = (calls) => `${calls.filter(isConfirmed).length}/${calls.length}`
  return {
    "capacity, writes/s": capacity.toFixed(0),
    "confirmed in time": percent(inTime, capacity * (endAt - fullAt) / 1_000),
    "their median latency": seconds(median(inTime.map(({ millis }) => millis))),
    "refused": share("refused"),
    "unknown outcomes": share("unknown"),
    "new terms": terms,
    "failures end after": untilAll(isConfirmed),
    "writes are quick after": untilAll(isQuick),
    "light client: lock": hasLock ? "kept" : "lost",
    "light client: reads": served(lightReads),
    "light client: writes": served(lightWrites),
    "wrong outcomes": wrong
  }
}

const refuse = (message) => {
  console.error(message)
  process.exit(1)
}

const parseCase = (text) => {
  const [client, load, factor] = text.split(":")
  return Object.hasOwn(OPEN, client) && Object.hasOwn(LOADS, load) && Number(factor) > 0
    ? { client, load, factor: Number(factor) }
    : refuse(`There is no case ${text}. Write one like ioredis:disk:2 or connect:cpu:5.`)
}

if (process.platform !== "linux") refuse("This benchmark needs Linux, to make the disks slow.")
if (!(OVERLOAD_MILLIS > FILLING_MILLIS)) refuse(`--seconds must be over ${FILLING_MILLIS / 1_000}.`)

const columns = []
for (const each of (positionals.length > 0 ? positionals : CASES).map(parseCase)) {
  const result = await measure(each)
  if (result.wrong > 0) process.exitCode = 1
  columns.push({ ...each, ...columnOf(result) })
}
for (const name of Object.keys(columns[0])) {
  console.log(row(name, columns.map((column) => String(column[name]))))
}
