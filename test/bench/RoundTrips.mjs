/**
 * Counts the round trips of the network that a call waits for. On loopback they cost nothing, and
 * between zones they are nearly all that a call costs. Here every link, between nodes and to
 * clients, is slow, and a result is the median latency divided by that of one round trip.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { connect } from "raftcache/promise"
import { delayed, IDS, local, startNodes, TRIP_MILLIS } from "./Distance.mjs"
import * as Raftcache from "./Raftcache.mjs"
import { median, row } from "./Table.mjs"

/** Each gets a number that no other call has had. In a pair, the first is not timed. */
const callsOf = (plain, cache) => {
  const loading = (prefix, tags) =>
    cache.cached({ prefix, ttl: "5m", load: (id) => ({ id }), tags })
  const bare = loading("bare:")
  const tagged = loading("tagged:", ({ id }) => ["a", "b", `c${id}`])
  return {
    GET: () => plain.send("GET k"),
    SET: () => plain.send("SET k v"),
    "connect: get": () => cache.get("k"),
    "connect: set": () => cache.set("k", "v"),
    "cached: hit": () => bare.get("hot"),
    "cached: hit, 3 tags": () => tagged.get("hot"),
    "cached: miss": (id) => bare.get(id),
    "cached: miss, 3 tags": (id) => tagged.get(id),
    "cached: miss by a tag": [() => cache.invalidateTags(["a"]), () => tagged.get("hot")],
    "cached: 100 misses": (id) =>
      tagged.getMany(Array.from({ length: 100 }, (_, at) => `${id}.${at}`)),
    "getOrSet: miss": (id) => cache.getOrSet(`g${id}`, () => "v", { ttl: "5m" }),
    "transaction, 2 keys": () =>
      cache.transaction((tx) => tx.set("sum", `${tx.get("k")}${tx.get("l")}`)),
    "lease.hold": (id) => cache.lease.hold(`l${id}`, async () => {})
  }
}

let lastId = 0

/** The first call only warms up. */
const count = async (steps, calls) => {
  const [call, prepare] = [steps].flat().toReversed()
  const times = []
  for (let number = 0; number <= calls; number++) {
    await prepare?.()
    // At different moments between two heartbeats.
    await sleep(2 * TRIP_MILLIS + 7 * number)
    const beganAt = performance.now()
    await call(++lastId)
    times.push(performance.now() - beganAt)
  }
  return median(times.slice(1)) / TRIP_MILLIS
}

const countAt = async ({ redisPort }, calls) => {
  // A client that is given fewer addresses than there are members draws its node.
  const ways = await Promise.all(IDS.map(() => delayed(redisPort)))
  const plain = Raftcache.connect(ways[0])
  const cache = await connect({ at: ways.map(local), log: () => {} })
  const trips = {}
  for (const [name, call] of Object.entries(callsOf(plain, cache))) {
    trips[name] = await count(call, calls)
  }
  plain.close()
  await cache.close()
  return trips
}

/** Makes each kind of call `calls` times at the leader and at a follower. */
export const bench = async (folder, { calls, print }) => {
  // The logs are not synced at each write, so that the disk adds nothing.
  const nodes = await startNodes(folder, "everysec")
  const leaderId = await Raftcache.ask(nodes[0].redisPort, "leader_id")
  const leader = await countAt(nodes.find(({ id }) => id === leaderId), calls)
  const follower = await countAt(nodes.find(({ id }) => id !== leaderId), calls)
  await Promise.all(nodes.map((node) => node.end("SIGKILL")))
  print(row("round trips at", ["leader", "follower"]))
  for (const name in leader) print(row(name, [leader[name].toFixed(1), follower[name].toFixed(1)]))
  return { leader, follower }
}
