/** A queue in database 0 keeps its jobs while a cache in database 1 is cleared. */
import { Queue } from "bullmq"
import { assert, it } from "vitest"
import { closing, sharedCluster } from "./Failover.mjs"
import { installed } from "./Python.mjs"

const start = installed()
const cluster = sharedCluster()

/** Adds jobs through a failover, calls `beside` after each, and `end` after the last. */
const keepsJobs = async ({ connection, throughKill }, name, beside, end) => {
  const queue = closing(new Queue(name, { connection }))
  const { acknowledged } = await throughKill(async (number) => {
    await queue.add("job", { number })
    await beside(number)
  })
  await end()
  const waiting = new Set((await queue.getWaiting()).map(({ data }) => data.number))
  assert.deepStrictEqual([...acknowledged].filter((number) => !waiting.has(number)), [])
}

it("with ioredis, through a failover", async () => {
  const nodes = await cluster()
  const cache = nodes.connect({ db: 1 })
  const useCache = async (number) => {
    await cache.set(`page:${number}`, "text")
    await cache.flushdb()
  }
  await keepsJobs(nodes, "ioredis", useCache, async () => {
    await useCache(0)
    assert.strictEqual(await cache.dbsize(), 0)
  })
})

it("with django-redis, through a failover", async () => {
  const nodes = await cluster()
  const { host, port } = nodes.follower
  const site = start("python", ["site_cache.py", `redis://${host}:${port}`])
  await site.said(/cleared/)
  await keepsJobs(nodes, "django", () => {}, async () => {
    await nodes.connect().set("stop", "now")
    assert.strictEqual((await site.ended).code, 0, site.output)
  })
})
