/**
 * Applications as people write them, each as a test for `simulate`. Each takes `isMended`: without
 * it, it has a planted bug, which only some seeds show. CommonJS, as Jest wants it.
 */
const { Queue, Worker } = require("bullmq")
const Redis = require("ioredis")
const assert = require("node:assert/strict")
const crypto = require("node:crypto")
const { setTimeout: sleep } = require("node:timers/promises")
const { connect, open } = require("raftcache/promise")
const { createClient } = require("redis")
const { default: Redlock } = require("redlock")

const upTo = (millis) => sleep(Math.random() * millis)

const times = async (count, work) => {
  for (let at = 0; at < count; at++) await work(at)
}

const again = (work) => work().catch(() => sleep(100).then(() => again(work)))

const inEach = (cluster, program) =>
  Promise.all(["web1", "web2"].map((name) => cluster.on(name, program)))

const ioredis = (url) => new Redis(url).on("error", () => {})

/** A read and a write, instead of a transaction. */
const readModifyWrite = (isMended) => async (cluster) => {
  await inEach(cluster, async () => {
    const cache = await connect(cluster.url)
    await times(5, async () => {
      await upTo(100)
      if (isMended) await cache.transaction((tx) => tx.set("cart", `${tx.get("cart") ?? ""}x`))
      else await cache.set("cart", `${await cache.get("cart") ?? ""}x`)
    })
  })
  assert.equal((await (await connect(cluster.url)).get("cart")).length, 10)
}

/** Cache-aside by hand, unlike `cached`, stores a value that was loaded before an invalidation. */
const cacheAside = (isMended) => async (cluster) => {
  let price = 0
  const load = async () => {
    const read = price
    await upTo(300)
    return String(read)
  }
  const pricesOf = async () => {
    const cache = await connect({ at: cluster.url, wait: false, near: { maxAge: "50ms" } })
    const loadAndStore = (id) => load().then((it) => cache.set(id, it).then(() => it))
    return isMended ? cache.cached({ prefix: "price:", ttl: "5m", load }) : {
      invalidate: (id) => cache.delete(id),
      get: async (id) => await cache.get(id) ?? loadAndStore(id)
    }
  }
  for (const name of ["web1", "web2"]) {
    cluster.launch(name, async () => {
      const prices = await pricesOf()
      for (;; await upTo(300)) {
        await prices.get("tea", { signal: AbortSignal.timeout(2000) }).catch(() => {})
      }
    })
  }
  const prices = await pricesOf()
  await times(6, async () => {
    price++
    await again(() => prices.invalidate("tea"))
    await sleep(200)
    assert.equal(await again(() => prices.get("tea")), String(price))
    await upTo(300)
  })
}

/** The holder of a lease writes without it, after a long pause. The nodes are embedded. */
const embeddedLease = (isMended) => async (cluster) => {
  const peers = cluster.nodes.map((id) => `${id}=${id}.example:7101`).join()
  const issued = []
  for (const id of cluster.nodes) {
    cluster.launch(id, async () => {
      const cache = await open({ id, peers, data: `./data/${id}` })
      const issue = async (lease) => {
        const number = String(Number(await cache.get("last") ?? 0) + 1)
        await upTo(200)
        if (isMended) await cache.transaction((tx) => tx.set("last", number), { lease })
        else await cache.set("last", number)
        issued.push(number)
      }
      for (;; await upTo(500)) {
        await cache.lease.hold("invoices", issue, { ttl: "2s" }).catch(() => {})
      }
    })
  }
  await upTo(2000)
  await cluster.pause(cluster.nodes[cluster.seed % 3], "4s")
  await cluster.sleep("5s")
  assert.equal(issued.length, new Set(issued).size, "an invoice number was issued twice")
  if (issued.length < 4) throw new Error("too few invoices were issued")
}

const ONCE = "if redis.call('sadd', KEYS[2], ARGV[1]) == 1 then redis.call('incr', KEYS[1]) end"

/** ioredis sends an INCR again whose reply it has not got. */
const retriedIncr = (isMended) => async (cluster) => {
  const counted = inEach(cluster, async ({ name }) => {
    const redis = ioredis(cluster.url)
    await times(
      40,
      (at) => isMended ? redis.eval(ONCE, 2, "paid", "ids", `${name}/${at}`) : redis.incr("paid")
    )
  })
  await upTo(80)
  await cluster.crash(await cluster.leader())
  await counted
  assert.equal(await ioredis(cluster.url).get("paid"), "80")
}

/** A job charges again if its worker has died before the job was marked as done. */
const bullMq = (isMended) => async (cluster) => {
  const connection = { host: "127.0.0.1", port: 6379 }
  const options = { connection, maxStalledCount: 5, lockDuration: 2000, stalledInterval: 1000 }
  for (const name of ["worker1", "worker2"]) {
    cluster.launch(name, () => {
      const redis = ioredis(cluster.url)
      const bill = async ({ id }) => {
        await upTo(300)
        await (isMended ? redis.hsetnx("charges", id, 1) : redis.hincrby("charges", id, 1))
        await upTo(300)
      }
      new Worker("bills", bill, options).on("error", () => {})
    })
  }
  const queue = new Queue("bills", { connection }).on("error", () => {})
  await times(10, (at) => queue.add("bill", {}, { jobId: `bill-${at}`, delay: 100 * at }))
  await upTo(1500)
  await cluster.crash("worker1")
  await cluster.crash(await cluster.leader())
  await cluster.restart("worker1")
  while (await queue.getCompletedCount() < 10) await sleep(1000)
  assert.equal((await ioredis(cluster.url).hvals("charges")).join(""), "1".repeat(10))
}

const GUARDED = "if redis.call('get', KEYS[2]) == ARGV[2] then " +
  "redis.call('set', KEYS[1], ARGV[1]) return 1 end return 0"

/** The holder of a Redlock writes after a pause, without looking at its lock. */
const redlock = (isMended) => async (cluster) => {
  const counted = inEach(cluster, async () => {
    const redis = ioredis(cluster.url)
    const locks = new Redlock([redis], { retryCount: -1 })
    for (let done = 0; done < 10; await upTo(200)) {
      const lock = await locks.acquire(["lock"], 2000)
      const next = Number(await redis.get("count")) + 1
      await upTo(200)
      const guarded = () => redis.eval(GUARDED, 2, "count", "lock", next, lock.value)
      if (await (isMended ? guarded() : redis.set("count", next))) done++
      await locks.release(lock, { retryCount: 0 }).catch(() => {})
    }
  })
  await upTo(1000)
  await cluster.pause("web1", "5s")
  await counted
  assert.equal(await ioredis(cluster.url).get("count"), "20")
}

/** node-redis does not send a command again, but the application does. */
const nodeRedis = (isMended) => async (cluster) => {
  const client = () => createClient({ url: cluster.url }).on("error", () => {}).connect()
  const pushed = inEach(cluster, async ({ name }) => {
    const redis = await client()
    const add = (order) => isMended ? redis.sAdd("orders", order) : redis.rPush("orders", order)
    await times(40, (at) => again(() => add(`${name}/${at}`)))
  })
  await upTo(80)
  await cluster.crash(await cluster.leader())
  await pushed
  assert.equal(await (await client())[isMended ? "sCard" : "lLen"]("orders"), 80)
}

/** A copy of a setting follows messages, and does not read the setting again after a restart. */
const missedMessage = (isMended) => async (cluster) => {
  let shown
  cluster.launch("web", async () => {
    const cache = await connect({ at: cluster.url, wait: false })
    await again(async () => {
      const subscription = await cache.messages.channel("banner").subscribe()
      if (isMended) shown = await cache.get("banner").catch(closing(subscription))
      for await (const banner of subscription) shown = banner
    })
  })
  const cache = await connect({ at: cluster.url, requestTimeout: "1m" })
  await times(8, async (at) => {
    await upTo(1000)
    await cache.set("banner", `sale ${at}`)
    await cache.messages.channel("banner").publish(`sale ${at}`)
  })
  await cluster.heal()
  await cluster.sleep("6s")
  assert.equal(shown, "sale 7")
}

const closing = (subscription) => async (error) => {
  await subscription.close()
  throw error
}

/** A consumer follows the changes from its start on, and misses those made while it was down. */
const missedChange = (isMended) => async (cluster) => {
  const indexed = new Set()
  cluster.launch("indexer", async () => {
    const own = await again(() => connect(cluster.url))
    await again(async () => {
      for await (const change of own.keys.changes("sale:", isMended ? { after: 0 } : {})) {
        if (change._tag === "Set") indexed.add(change.key)
      }
    })
  })
  const cache = await connect({ at: cluster.url, requestTimeout: "1m" })
  await cluster.sleep(100)
  await times(15, () => upTo(400).then(() => cache.set(`sale:${crypto.randomUUID()}`, "1")))
  await cluster.heal()
  await cluster.sleep("6s")
  assert.equal(indexed.size, 15)
}

module.exports = [
  [readModifyWrite],
  [cacheAside, { faults: true }],
  [embeddedLease],
  [retriedIncr],
  [bullMq],
  [redlock],
  [nodeRedis],
  [missedMessage, { faults: true }],
  [missedChange, { faults: true }]
]
