/**
 * Measures the time from killing the leader to the first successful write that was sent after it,
 * for several kinds of clients and for etcd. All have the same election timeout.
 */
import IoRedis from "ioredis"
import { once } from "node:events"
import { setTimeout as sleep } from "node:timers/promises"
import { connect } from "raftcache/promise"
import * as Etcd from "./Etcd.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

/** The defaults of raftcache. */
const ELECTION_TIMEOUT_MILLIS = 300
const HEARTBEAT_MILLIS = 50

const WRITE_EVERY_MILLIS = 5
const BEFORE_MILLIS = 1_000
const TIMEOUT_MILLIS = 30_000

const VALUE = "v".repeat(256)

/** `write` resolves with whether it has succeeded. Returns milliseconds. */
const timeToWrite = async (write, kill) => {
  let killedAt = Infinity
  let ticking
  const succeeded = new Promise((resolve, reject) => {
    setTimeout(reject, TIMEOUT_MILLIS, new Error("no write succeeded after the kill")).unref()
    ticking = setInterval(async () => {
      const sentAt = performance.now()
      const isDone = await write().catch(() => false)
      if (isDone && sentAt > killedAt) resolve(performance.now() - killedAt)
    }, WRITE_EVERY_MILLIS)
  })
  // At a random moment between two heartbeats.
  await sleep(BEFORE_MILLIS + Math.random() * HEARTBEAT_MILLIS)
  killedAt = performance.now()
  await kill()
  return await succeeded.finally(() => clearInterval(ticking))
}

/** Kills the leader of the cluster under the client that `open` returns, and restarts it. */
const withClient = (open) => async (cluster) => {
  const leader = await cluster.agreed()
  const { close, write } = await open(cluster, leader)
  const millis = await timeToWrite(write, () => leader.end("SIGKILL"))
  await close()
  await cluster.heal()
  return millis
}

const atFollower = (cluster, leader) => {
  const { close, send } = Raftcache.connect(cluster.others(leader)[0].redisPort)
  return { close, write: async () => await send(`SET failover ${VALUE}`) === "+OK" }
}

/** `connect` draws its node, so it is tried until that is the leader. */
const connectAtLeader = ({ nodes }, leader) =>
  Processes.eventually(async () => {
    const at = nodes.map(({ redisPort }) => `127.0.0.1:${redisPort}`)
    const cache = await connect({ at, log: () => {} })
    const clients = await Raftcache.ask(leader.redisPort, "connected_clients", "clients")
    if (Number(clients) > 1) {
      return { close: cache.close, write: () => cache.set("failover", VALUE).then(() => true) }
    }
    await cache.close()
  })

const ioredisAtLeader = async ({ nodes }) => {
  const redis = new IoRedis({ sentinels: nodes.map(({ address }) => address), name: "raftcache" })
  await once(redis, "ready")
  redis.on("error", () => {})
  return { close: () => redis.disconnect(), write: () => redis.set("failover", VALUE) }
}

const embedded = async () => {
  const { followers, leader } = await Raftcache.startEmbedded("promise")
  const write = () =>
    followers[0].ask("each", { operation: "set", keys: ["failover"] }).then(() => true)
  const millis = await timeToWrite(write, () => leader.program.signal("SIGKILL"))
  await Promise.all(followers.map(({ program }) => program.signal("SIGKILL")))
  return millis
}

const etcd = async (_, folder) => {
  const { leader, nodes } = await Etcd.startCluster(Processes.temporaryFolder(folder), {
    "election-timeout": ELECTION_TIMEOUT_MILLIS,
    "heartbeat-interval": HEARTBEAT_MILLIS
  })
  const followers = nodes.filter((node) => node !== leader)
  const { close, put } = Etcd.connect(followers[0].port)
  const write = () => put("failover", Buffer.from(VALUE))
  const millis = await timeToWrite(write, () => leader.program.signal("SIGKILL"))
  close()
  await Promise.all(followers.map(({ program }) => program.signal("SIGKILL")))
  return millis
}

const CLIENTS = {
  "at a follower": withClient(atFollower),
  "connect, at the leader": withClient(connectAtLeader),
  "ioredis, at the leader": withClient(ioredisAtLeader),
  "an embedded follower": embedded
}

/** Kills a leader `kills` times for each kind of client, in turns. */
export const bench = async (cluster, { folder, kills, print }) => {
  const hasEtcd = Etcd.isCompared()
  const kinds = Object.entries({ ...CLIENTS, ...hasEtcd && { "etcd, at a follower": etcd } })
  const times = Object.fromEntries(kinds.map(([name]) => [name, []]))
  for (let kill = 0; kill < kills; kill++) {
    for (const [name, measure] of kinds) times[name].push(await measure(cluster, folder))
  }
  print(`time from kill -9 of the leader to the next write, ${kills} times`)
  print(row("", ["median ms", "worst ms", "timeouts"]))
  for (const [name, all] of Object.entries(times)) {
    const timeouts = (median(all) / ELECTION_TIMEOUT_MILLIS).toFixed(2)
    print(row(name, [median(all).toFixed(0), Math.max(...all).toFixed(0), timeouts]))
  }
  return times
}
