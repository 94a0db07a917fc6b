/**
 * Cache-aside with a near cache: repeated reads are answered from the memory of this process until
 * the server reports that the key has changed (`CLIENT TRACKING`, which node-redis handles). It
 * needs Redis 6 or later.
 *
 *   node docs/examples/cache.mjs redis://127.0.0.1:6379,redis://127.0.0.1:6380
 *
 * It checks, whatever is killed meanwhile: a reader never sees an older version than before, and
 * after an acknowledged change, a reader that has received a reply from its server since sees the
 * change.
 */
import { setTimeout } from "node:timers/promises"
import { BasicPooledClientSideCache, createClient, createSentinel } from "redis"
import { serversOf } from "./connect.mjs"
import { end, insist, untilInterrupted, USERS } from "./demonstrate.mjs"

const LIFETIME = { expiration: { type: "EX", value: 60 } }
const QUERY_MILLIS = 2
const READS = 10

export class Products {
  #redis
  #database

  constructor(redis, database) {
    this.#redis = redis
    this.#database = database
  }

  async get(id) {
    const key = `product:${id}`
    const cached = await this.#redis.get(key)
    if (cached !== null) return JSON.parse(cached)
    const product = await this.#database.load(id)
    // Only if the key is still absent: a concurrent change has written a newer version.
    const options = { ...LIFETIME, condition: "NX" }
    const reply = await this.#redis.set(key, JSON.stringify(product), options)
    return reply === null ? this.get(id) : product
  }

  /** Repeat it until it succeeds: otherwise the cache returns the old product until it expires. */
  async change(id, product) {
    await this.#database.save(id, product)
    await this.#redis.set(`product:${id}`, JSON.stringify(product), LIFETIME)
  }

  /** The next read loads the product from the database. */
  async forget(id) {
    await this.#redis.del(`product:${id}`)
  }
}

/** Stands for a database, which is slow and always up to date. */
const rows = new Map(Array.from({ length: USERS }, (_, id) => [id, { version: 0 }]))
const database = {
  load: (id) => setTimeout(QUERY_MILLIS, rows.get(id)),
  save: async (id, product) => void rows.set(id, product)
}

const connect = async (options = {}) => {
  const servers = serversOf(process.argv[2])
  const client = servers.length === 1
    ? createClient({ socket: servers[0], RESP: 3, ...options })
    : createSentinel({
      sentinelRootNodes: servers,
      name: "raftcache",
      // A machine that loses power closes no connection.
      sentinelClientOptions: {
        pingInterval: 1_000,
        socket: { socketTimeout: 5_000, connectTimeout: 2_000 }
      },
      RESP: 3,
      ...options
    })
  client.on("error", () => {})
  await client.connect()
  return client
}

const writer = new Products(await connect(), database)
// An earlier run may have left products.
for (const id of rows.keys()) await writer.forget(id)
const readers = await Promise.all([0, 1].map(async () => {
  const cache = new BasicPooledClientSideCache()
  const redis = await connect({ clientSideCache: cache })
  return { cache, redis, products: new Products(redis, database), seen: new Map() }
}))

let old = 0
const see = async ({ products, seen }, id, least = seen.get(id) ?? 0) => {
  const { version } = await insist(() => products.get(id))
  if (version < least) old += 1
  seen.set(id, Math.max(version, seen.get(id) ?? 0))
}

let version = 0
await untilInterrupted("changes", async (user) => {
  const reader = readers[user % readers.length]
  let changed
  await insist(async () => {
    version += 1
    changed = version
    await writer.change(user, { version })
  })
  // This request goes to the server, which reports changed keys before it replies.
  await insist(() => reader.redis.dbSize())
  await see(reader, user, changed)
  for (let read = 0; read < READS; read++) await see(reader, Math.floor(Math.random() * USERS))
})

const hits = readers.map(({ cache }) => cache.stats().hitCount)
end(
  old === 0,
  `${version} changes, ${hits.join(" and ")} answers from the near caches, ${old} outdated`
)
