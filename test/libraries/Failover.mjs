/**
 * What the tests of all libraries share: three processes, clients that find the leader as they do
 * with Redis Sentinel, and work in the middle of which the leader is killed.
 */
import { Redis } from "ioredis"
import { afterAll, onTestFinished } from "vitest"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { eventually } from "../process/Eventually.ts"

const USERS = 5

/** Number of acknowledged actions before the kill, and again after it. */
const ACTIONS = 100

/** More failures than a failover explains. */
const FAILURES_LIMIT = 1_000

const ignore = () => {}

/** Closes `resource` when the test ends. Its errors are expected: a library reports each loss. */
export const closing = (resource, close = () => resource.close()) => {
  resource.on?.("error", ignore)
  onTestFinished(async () => void await close(resource))
  return resource
}

/** Waits until `isDone` holds. `details` describes what is missing. */
export const until = (isDone, details = () => "") =>
  eventually(async () => await isDone() || undefined, () => [details()])

/** Waits until each of the `expected` numbers is in `seen`. */
export const allOf = (expected, seen) => {
  const missing = () => [...expected].filter((number) => !seen.has(number))
  return until(() => missing().length === 0, () => `lost: ${missing().join(", ")}`)
}

/**
 * Several users call `act` with new numbers, and the leader is killed while they do. Returns the
 * numbers for which `act` succeeded, and how often it was called.
 */
const throughKill = async (leader, act) => {
  const acknowledged = new Set()
  let attempts = 0
  let enough = Infinity
  const use = async () => {
    while (acknowledged.size < enough) {
      const number = attempts++
      try {
        await act(number)
      } catch (error) {
        if (acknowledged.size < ACTIONS || attempts > FAILURES_LIMIT) throw error
        continue
      }
      if (acknowledged.add(number).size === ACTIONS) {
        await leader.end("SIGKILL")
        enough = acknowledged.size + ACTIONS
      }
    }
  }
  await Promise.all(Array.from({ length: USERS }, use))
  return { acknowledged, attempts }
}

/** One cluster for a file. The returned function restarts what the previous test has killed. */
export const sharedCluster = (...flags) => {
  // A slow machine is not a defect.
  const complete = Cluster.shared({ flags: ["--script-time-limit", "300s", ...flags] })
  afterAll(cleanUp)
  return async () => {
    const cluster = await complete()
    const leader = await cluster.agreed()
    const connection = {
      sentinels: cluster.nodes.map(({ address }) => address),
      name: "raftcache",
      maxRetriesPerRequest: null
    }
    return {
      /** The options of ioredis. */
      connection,
      connect: (options) =>
        closing(new Redis({ ...connection, ...options }), (redis) => redis.disconnect()),
      /** The address of a node that stays, for clients that take only one. */
      follower: cluster.others(leader)[0].address,
      kill: () => leader.end("SIGKILL"),
      /** Starts the killed node, and returns its number of keys when it has caught up. */
      revive: async (limitMillis) => {
        await leader.start()
        const client = await leader.connect()
        const keys = async () => [await client.send("DBSIZE")].find(Number.isInteger)
        return eventually(keys, undefined, limitMillis)
      },
      throughKill: (act) => throughKill(leader, act)
    }
  }
}
