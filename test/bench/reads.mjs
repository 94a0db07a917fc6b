/**
 * `npm run bench -- reads` measures reads at a follower that is embedded in an application, in each
 * API, and at a follower's Redis port. All are compared with one Redis on the same machine.
 *
 *   npm run bench -- reads [--rounds 3] [--only promise,effect,port]
 */
import IoRedis from "ioredis"
import { parseArgs } from "node:util"
import { VALUE } from "../process/EmbeddedApis.mjs"
import { KEYS, measure } from "../process/Rate.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    only: { type: "string", default: [...Processes.APIS, "port"].join() }
  }
})

Processes.need("redis-benchmark")

const WARM_MILLIS = 500
const MILLIS = 1_500
const PORT_REQUESTS = 20_000

const GET = { operation: "get", prefix: "k" }
const SET = { operation: "set", prefix: "other" }

const redis = await Redis.start(Processes.temporaryFolder())
const client = new IoRedis(redis.port, "127.0.0.1")
await client.mset(Array.from({ length: KEYS }, (_, at) => [GET.prefix + at, VALUE]).flat())

const warmed = async (run) => {
  await run(WARM_MILLIS)
  return run(MILLIS)
}

const ofRedis = (atOnce) =>
  warmed((millis) =>
    measure(async (next) => {
      for (let key = next(); key !== undefined;) key = next(await client.get(key))
    }, { ...GET, atOnce, millis })
  )

const of = (member, load) => warmed((millis) => member.ask("measure", { ...load, millis }))

/** Runs `measured` while each of the members makes calls at a steady pace. */
const beside = async (members, pace, measured) => {
  const paced = members.map((member) =>
    member.ask("pace", { ...pace, millis: WARM_MILLIS + MILLIS })
  )
  return (await Promise.all([measured(), ...paced]))[0]
}

/** Yields the name of each row, what was measured, and what it is compared with. */
async function* embedded(api) {
  const { followers, leader } = await Raftcache.startEmbedded(api)
  const [reader, writer] = followers
  await leader.ask("fill", { ...GET, operation: "set" })
  await leader.ask("fill", { ...GET, operation: "setUser" })
  await reader.ask("each", { operation: "get", keys: ["up to date"] })
  // This row comes first, because the followers have no read leases before their first local read.
  const without = await of(leader, SET)
  const reading = { ...GET, reads: "local", perSecond: 1_000 }
  yield ["set, leases to none", await beside(followers, reading, () => of(leader, SET)), without]
  const one = await ofRedis(1)
  yield ["get, stale", await of(reader, { ...GET, reads: "stale" }), one]
  const local = () => of(reader, { ...GET, reads: "local" })
  yield ["get, local, with writes", await beside([writer], { ...SET, perSecond: 500 }, local), one]
  yield [
    "getOrSet, local",
    await of(reader, { ...GET, operation: "getOrSet", reads: "local" }),
    one
  ]
  yield ["get, default, 100 calls", await of(reader, { ...GET, atOnce: 100 }), await ofRedis(100)]
  await Promise.all([leader, ...followers].map(({ program }) => program.signal("SIGKILL")))
}

async function* port() {
  const cluster = await Raftcache.startCluster({ flags: { reads: "local" } })
  const [follower] = cluster.others(await cluster.agreed())
  const rateAt = async (port) => {
    const load = {
      connections: 1,
      keys: KEYS,
      port,
      requests: PORT_REQUESTS,
      valueBytes: VALUE.length
    }
    await Raftcache.load({ ...load, operation: "set", connections: 64 })
    await Raftcache.load({ ...load, operation: "get" })
    return { perSecond: (await Raftcache.load({ ...load, operation: "get" })).rate }
  }
  yield ["GET, local, one client", await rateAt(follower.redisPort), await rateAt(redis.port)]
  await cluster.stop()
}

for (const name of flags.only.split(",")) {
  const rows = new Map()
  for (let round = 0; round < Number(flags.rounds); round++) {
    for await (const [title, own, other] of name === "port" ? port() : embedded(name)) {
      const figures = [own.perSecond, own.processorMicros, own.leasedPercent, other.perSecond]
      rows.set(title, [...rows.get(title) ?? [], [...figures, own.perSecond / other.perSecond]])
    }
  }
  console.log(row(name, ["a second", "CPU µs", "% leased", "compared", "ratio"]))
  for (const [title, rounds] of rows) {
    const cells = [0, 2, 1, 0, 2].map((digits, at) =>
      rounds[0][at] === undefined
        ? ""
        : median(rounds.map((figures) => figures[at])).toFixed(digits)
    )
    console.log(row(title, cells))
  }
}

client.disconnect()
await redis.stop()
