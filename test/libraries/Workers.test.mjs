/**
 * Workers in Python, with the settings of their quick starts, through a restart of their node, and
 * the client library that they share.
 */
import { afterAll, assert, it } from "vitest"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { until } from "./Failover.mjs"
import { installed } from "./Python.mjs"

const start = installed()

afterAll(cleanUp)

const WORKERS = {
  celery: () => ["--app", "tasks", "worker", "--loglevel", "INFO", "--concurrency", "1"],
  rq: (url) => ["worker", "--url", url]
}

it.each(Object.keys(WORKERS))("an idle worker of %s outlives a restart", async (library) => {
  const cluster = await Cluster.start()
  const node = await cluster.agreed()
  const url = `redis://127.0.0.1:${node.redisPort}`
  const run = (program, ...words) => start(program, words, { BROKER_URL: url })
  const worker = run(library, ...WORKERS[library](url))
  const work = async (number) => {
    const sender = run("python", "tasks.py", library, String(number))
    assert.strictEqual((await sender.ended).code, 0, sender.output)
    await worker.said(new RegExp(`the sum is ${number}`))
  }
  try {
    await work(1)
    await until(async () =>
      /blocked_clients:1/.test(await node.ask((client) => client.send("INFO", "clients")))
    )
    await node.end("SIGTERM")
    await cluster.complete()
    await work(2)
  } finally {
    // SIGKILL would leave the worker's own processes behind.
    await worker.signal("SIGTERM")
    await cluster.stop()
  }
})

it("redis-py caches a value until another node changes it", async () => {
  const cluster = await Cluster.start()
  await cluster.agreed()
  const urls = cluster.nodes.map(({ redisPort }) => `redis://127.0.0.1:${redisPort}`)
  const client = start("python", ["client_cache.py", ...urls])
  assert.strictEqual((await client.ended).code, 0, client.output)
})
