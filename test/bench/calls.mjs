/**
 * `npm run bench -- calls` times each feature of the typed API beside the same work with ioredis,
 * which pipelines its commands. Both use the same three nodes, so a ratio is the price of the API
 * and of its protocol, and not that of Raft. As a `client`, the API uses the same node as ioredis.
 * As a `member`, this process is the third node, so its CPU time includes that of a node.
 *
 *   npm run bench -- calls [--apis promise,effect] [--places client,member]
 *     [--only PATTERN] [--rounds 3]
 */
import IoRedis from "ioredis"
import { parseArgs } from "node:util"
import { connect } from "raftcache/promise"
import * as CallApis from "./CallApis.mjs"
import { fill, rowsOf } from "./CallRows.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    apis: { type: "string", default: "promise,effect" },
    places: { type: "string", default: "client,member" },
    only: { type: "string", default: "" },
    rounds: { type: "string", default: "3" }
  }
})

const ROUND_MILLIS = 350
const NAME_COLUMNS = 36

const loopOfPeer = async (call, next) => {
  for (let nth = next(); nth !== undefined; nth = next()) await call(nth)
}

/** Calls per second, and microseconds of this process for each call. */
const measure = async (loop, call, callers) => {
  const [cpu, began] = [process.cpuUsage(), performance.now()]
  let count = 0
  const next = () => performance.now() - began < ROUND_MILLIS ? count++ : undefined
  await Promise.all(Array.from({ length: callers }, () => loop(call, next)))
  const { system, user } = process.cpuUsage(cpu)
  return [1_000 * count / (performance.now() - began), (user + system) / count]
}

/** The sides take turns. The first round only warms them up. */
const compare = async (loop, { callers, name, own, peer, prepare }) => {
  await prepare?.()
  const rounds = []
  while (rounds.length <= Number(flags.rounds)) {
    const [theirs, ours] = [
      await measure(loopOfPeer, peer, callers),
      await measure(loop, own, callers)
    ]
    rounds.push([...ours, ...theirs, ours[0] / theirs[0]])
  }
  const cell = (digits, at) => median(rounds.slice(1).map((round) => round[at])).toFixed(digits)
  console.log(row(`${name}, ${callers}`.padEnd(NAME_COLUMNS), [0, 0, 0, 0, 2].map(cell)))
}

const run = async (api, place) => {
  const cluster = await Raftcache.startCluster()
  const leader = await cluster.agreed()
  const [, follower] = cluster.others(leader)
  const at = `127.0.0.1:${leader.redisPort}`
  const asking = await connect(at)
  const peers = (await asking.members()).members.map(({ address, id }) => `${id}=${address}`)
  await asking.close()
  if (place === "member") await follower.end("SIGTERM")
  const opened = await CallApis.open[api](
    place,
    place === "client"
      ? { at }
      : { id: follower.id, peers, data: follower.folder }
  )
  const redis = new IoRedis(leader.redisPort, "127.0.0.1", { enableAutoPipelining: true })
  await fill(redis)
  const closers = [() => redis.disconnect(), opened.close, () => cluster.stop()]
  const title = `${api} as a ${place}; callers`.padEnd(NAME_COLUMNS)
  console.log(row(title, ["calls/s", "CPU µs", "ioredis", "CPU µs", "ratio"]))
  const early = []
  for (const each of rowsOf(redis, opened, early)) {
    if (new RegExp(flags.only).test(`${each.name}, ${each.callers}`)) {
      await compare(opened.loop, each)
    }
  }
  for (const close of [...early, ...closers]) await close()
}

for (const api of Object.keys(CallApis.open).filter((api) => flags.apis.split(",").includes(api))) {
  for (const place of flags.places.split(",")) await run(api, place)
}
