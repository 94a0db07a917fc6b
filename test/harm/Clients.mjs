/**
 * The ways in which a program reaches the cluster, with default options or with the recipes for
 * failover (docs/redis-clients.md). Each gets the scene of Run.mjs, whose `urls` begin with the
 * program's node, and opens a client with the same four methods. ioredis and `connect` also have
 * `command`, which sends any command.
 */
import { Redis } from "ioredis"
import { createClient, createSentinel } from "redis"

const ignore = () => {}

export const quiet = (emitter) => emitter.on("error", ignore)

export const addressesOf = (urls) =>
  urls.map((url) => new URL(url)).map(({ hostname, port }) => ({ host: hostname, port: +port }))

export const sentinelsOf = (urls) => ({
  sentinels: addressesOf(urls),
  name: "raftcache",
  sentinelCommandTimeout: 2_000,
  socketTimeout: 12_000,
  connectTimeout: 2_000
})

/** A subscriber of a recipe calls `probe` at this interval, to notice that its node has failed. */
const PROBE_MILLIS = 1_000

const probing = (client, probe) =>
  probe && setInterval(() => probe(client).catch(ignore), PROBE_MILLIS)

const ioredis = (open, probe) => ({ urls }) => {
  const redis = quiet(open(urls))
  return {
    increment: (key) => redis.incr(key),
    get: (key) => redis.get(key),
    ttl: (key) => redis.pttl(key),
    command: (words) => redis.call(...words),
    subscribe: async (channel, listener) => {
      await redis.on("message", (_, text) => listener(text)).subscribe(channel)
      probing(redis, probe)
    }
  }
}

const nodeRedis = (open, probe) => async ({ urls }) => {
  const redis = await quiet(open(urls)).connect()
  return {
    increment: (key) => redis.incr(key),
    get: (key) => redis.get(key),
    ttl: (key) => redis.pTTL(key),
    subscribe: async (channel, listener) => {
      await redis.subscribe(channel, listener)
      probing(redis, probe)
    }
  }
}

const typed = (open) => async (scene) => {
  const cache = await open(scene)
  return {
    increment: (key) => cache.increment(key),
    get: (key) => cache.get(key),
    ttl: (key) => cache.ttl(key),
    command: (words) => cache.command(words),
    subscribe: async (channel, listener) => {
      const subscription = await cache.messages.channel(channel).subscribe({ onGap: ignore })
      void (async () => {
        for await (const text of subscription) listener(text)
      })()
    }
  }
}

export const EMBEDDED = "embedded node"

export const CLIENTS = {
  "ioredis": ioredis(([url]) => new Redis(url)),
  "ioredis Cluster": ioredis((urls) =>
    new Redis.Cluster(addressesOf(urls), { slotsRefreshInterval: 2_000 })
  ),
  "ioredis Sentinel": ioredis((urls) => new Redis(sentinelsOf(urls)), (redis) => redis.ping()),
  "node-redis": nodeRedis(([url]) => createClient({ url })),
  "node-redis Sentinel": nodeRedis((urls) =>
    createSentinel({
      sentinelRootNodes: addressesOf(urls),
      name: "raftcache",
      sentinelClientOptions: {
        pingInterval: 1_000,
        socket: { socketTimeout: 5_000, connectTimeout: 2_000 }
      }
    }), (redis) => redis.exists("any")),
  "connect": typed(({ connect }) => connect()),
  [EMBEDDED]: typed(({ open }) => open())
}
