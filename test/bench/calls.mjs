/**
 * `npm run bench -- calls` times each feature of the typed API beside the same work with ioredis,
 * which pipelines its commands. Both use the same three nodes, so a ratio is the price of the API
 * and of its protocol, and not that of Raft. At the places `leader` and `follower`, the API is a
 * client, and both sides use that node. As a `member`, this process is the third node, so its CPU
 * time includes that of a node, and ioredis uses the leader. The CPU time of a call is shown for
 * this process, and for the processes of the nodes together.
 *
 *   npm run bench -- calls [--apis promise,effect] [--places leader,follower,member]
 *     [--only PATTERN] [--rounds 3]
 */
import IoRedis from "ioredis"
import { parseArgs } from "node:util"
import { connect } from "raftcache/promise"
import * as CallApis from "./CallApis.mjs"
import { fill, rowsOf } from "./CallRows.mjs"
import { processorSeconds } from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    apis: { type: "string", default: "promise,effect" },
    places: { type: "string", default: "leader,follower,member" },
    only: { type: "string", default: "" },
    rounds: { type: "string", default: "3" }
  }
})

const ROUND_MILLIS = 350

/** The code that runs once for each batch needs thousands of batches before it is compiled. */
const WARM_MILLIS = 3_000
const WARM_ROUNDS = 4

const NAME_COLUMNS = 36

const loopOfPeer = async (call, next) => {
  for (let nth = next(); nth !== undefined; nth = next()) await call(nth)
}

const microsOf = (nodes) =>
  nodes.reduce((sum, { program }) => sum + 1e6 * processorSeconds(program), 0)

/** Calls per second, and microseconds of this process and of the nodes for each call. */
const measure = async (nodes, loop, call, callers, millis = ROUND_MILLIS) => {
  const [before, cpu, began] = [microsOf(nodes), process.cpuUsage(), performance.now()]
  let count = 0
  const next = () => performance.now() - began < millis ? count++ : undefined
  await Promise.all(Array.from({ length: callers }, () => loop(call, next)))
  const { system, user } = process.cpuUsage(cpu)
  const rate = 1_000 * count / (performance.now() - began)
  return [rate, (user + system) / count, (microsOf(nodes) - before) / count]
}

/** The sides take turns. The first rounds only warm them up. */
const compare = async (nodes, loop, { callers, name, own, peer, prepare }) => {
  await prepare?.()
  const rounds = []
  while (rounds.length < WARM_ROUNDS + Number(flags.rounds)) {
    const [theirs, ours] = [
      await measure(nodes, loopOfPeer, peer, callers),
      await measure(nodes, loop, own, callers)
    ]
    rounds.push([...ours, ...theirs, ours[0] / theirs[0]])
  }
  const cell = (digits, at) =>
    median(rounds.slice(WARM_ROUNDS).map((round) => round[at])).toFixed(digits)
  console.log(row(`${name}, ${callers}`.padEnd(NAME_COLUMNS), [0, 1, 1, 0, 1, 1, 2].map(cell)))
}

/** A client that is given one address moves to a random node, so it may take several tries. */
const connectTo = async (api, { id, redisPort }) => {
  for (let tries = 0; tries < 100; tries++) {
    const opened = await CallApis.open[api]("client", { at: `127.0.0.1:${redisPort}` })
    if ((await opened.status()).id === id) return opened
    await opened.close()
  }
  throw new Error(`no client has stayed at ${id}`)
}

const run = async (api, place) => {
  const cluster = await Raftcache.startCluster()
  const leader = await cluster.agreed()
  const [, follower] = cluster.others(leader)
  const asking = await connect(`127.0.0.1:${leader.redisPort}`)
  const peers = (await asking.members()).members.map(({ address, id }) => `${id}=${address}`)
  await asking.close()
  if (place === "member") await follower.end("SIGTERM")
  const nodes = place === "member" ? cluster.others(follower) : cluster.nodes
  const used = place === "follower" ? follower : leader
  const opened = place === "member"
    ? await CallApis.open[api](place, {
      id: follower.id,
      peers,
      data: follower.folder,
      secret: Raftcache.SECRET
    })
    : await connectTo(api, used)
  const redis = new IoRedis(used.redisPort, "127.0.0.1", { enableAutoPipelining: true })
  await fill(redis)
  const closers = [() => redis.disconnect(), opened.close, () => cluster.stop()]
  const title = `${api}, ${place}; callers`.padEnd(NAME_COLUMNS)
  console.log(
    row(title, ["calls/s", "own µs", "nodes µs", "ioredis", "own µs", "nodes µs", "ratio"])
  )
  const early = []
  const rows = [...rowsOf(redis, opened, early)]
  for (
    const { own, peer } of rows.filter(({ name }) => name === "get" || name === "set").slice(0, 2)
  ) {
    await measure(nodes, loopOfPeer, peer, 5, WARM_MILLIS)
    await measure(nodes, opened.loop, own, 5, WARM_MILLIS)
  }
  for (const each of rows) {
    if (new RegExp(flags.only).test(`${each.name}, ${each.callers}`)) {
      await compare(nodes, opened.loop, each)
    }
  }
  for (const close of [...early, ...closers]) await close()
}

for (const api of Object.keys(CallApis.open).filter((api) => flags.apis.split(",").includes(api))) {
  for (const place of flags.places.split(",")) await run(api, place)
}
