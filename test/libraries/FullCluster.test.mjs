/** A queue shares a cluster with values of `cached` that keep it at its memory limit. */
import { Queue, Worker } from "bullmq"
import { connect } from "raftcache/promise"
import { expect, it } from "vitest"
import { allOf, closing, sharedCluster } from "./Failover.mjs"

const start = sharedCluster("--max-memory", "4mb")

it("BullMQ loses no job in a cluster that is full of cached values, across a failover", async () => {
  const { connect: connectRedis, connection, follower, throughKill } = await start()
  const cache = closing(await connect({ at: `${follower.host}:${follower.port}`, log: () => {} }))
  const pages = cache.cached({ prefix: "page:", ttl: "1h", load: () => "x".repeat(50_000) })
  for (let page = 1; page <= 100; page++) await pages.get(-page)
  const queue = closing(new Queue("full", { connection }))
  const { acknowledged } = await throughKill(async (number) => {
    await pages.get(number)
    await queue.add("job", { number, text: "x".repeat(5_000) }, { jobId: `job-${number}` })
  })
  const done = new Set()
  closing(new Worker("full", async ({ data }) => void done.add(data.number), { connection }))
  await allOf(acknowledged, done)
  const info = await connectRedis().info()
  expect(info).toMatch(/^evicted_keys:[1-9]/m)
  expect(info).not.toContain("errorstat_OOM")
})
