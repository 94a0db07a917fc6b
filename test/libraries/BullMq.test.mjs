import { FlowProducer, Queue, QueueEvents, Worker } from "bullmq"
import { copyFileSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "vitest"
import { temporaryFolder } from "../process/Cluster.ts"
import { Example, pathOf } from "../process/Example.ts"
import { allOf, closing, sharedCluster, until } from "./Failover.mjs"

const start = sharedCluster()

/** A job whose worker never got the reply that handed it over waits for these times. */
const STALLS = { lockDuration: 2_000, stalledInterval: 500, maxStalledCount: 100 }

const open = async (name) => {
  const cluster = await start()
  const { connection } = cluster
  const work = (process, options) =>
    closing(
      new Worker(name, process, { connection, runRetryDelay: 100, ...STALLS, ...options }),
      (worker) => worker.close(true)
    )
  const queue = closing(new Queue(name, { connection }))
  const add = (number, options) =>
    queue.add("job", { number }, { jobId: `job-${number}`, ...options })
  return { ...cluster, add, queue, work }
}

describe("BullMQ, while the leader is killed,", () => {
  it("completes each acknowledged job once, and tells of it in an event", async () => {
    const { add, connection, queue, throughKill, work } = await open("events")
    const results = []
    const events = closing(new QueueEvents("events", { connection, lastEventId: "0" }))
    events.on("completed", ({ returnvalue }) => results.push(returnvalue))
    work(async ({ data }) => data.number, { concurrency: 10 })
    const { acknowledged } = await throughKill(add)
    await allOf(acknowledged, { has: (number) => results.includes(number) })
    assert.deepStrictEqual(results, [...new Set(results)])
    assert.isAtLeast(await queue.getCompletedCount(), acknowledged.size)
  })

  it("runs each delayed job, and none early", async () => {
    const { add, throughKill, work } = await open("delays")
    const waited = new Map()
    const delay = 300
    work(async ({ data, timestamp }) => void waited.set(data.number, Date.now() - timestamp))
    const { acknowledged } = await throughKill((number) => add(number, { delay }))
    await allOf(acknowledged, waited)
    assert.isAtLeast(Math.min(...waited.values()), delay)
  })

  it("keeps the order of priorities", async () => {
    const { add, throughKill, work } = await open("priorities")
    const { acknowledged } = await throughKill((number) =>
      add(number, { priority: 1 + number * 7 % 10 })
    )
    const priorities = new Map()
    work(async ({ data, opts }) => void priorities.set(data.number, opts.priority))
    await allOf(acknowledged, priorities)
    const order = [...priorities.values()]
    assert.deepStrictEqual(order, order.toSorted((one, other) => one - other))
  })

  it("goes on with a repeated job", async () => {
    const { kill, queue, work } = await open("repeats")
    const runs = new Set()
    work(async ({ id }) => void runs.add(id))
    await queue.upsertJobScheduler("tick", { every: 100 })
    await until(() => runs.size >= 3)
    await kill()
    const before = runs.size
    await until(() => runs.size >= before + 3)
    assert.deepStrictEqual((await queue.getJobSchedulers()).map(({ key }) => key), ["tick"])
  })

  it("runs each parent of a flow with the results of all its children", async () => {
    const { connection, throughKill, work } = await open("flows")
    const flows = closing(new FlowProducer({ connection }))
    const sums = new Map()
    work(async (job) => {
      if (job.name === "child") return job.data.part
      const parts = Object.values(await job.getChildrenValues())
      sums.set(job.data.number, parts.reduce((sum, part) => sum + part, 0))
    }, { concurrency: 10 })
    const jobOf = (name, id, data) => ({ name, queueName: "flows", data, opts: { jobId: id } })
    const { acknowledged } = await throughKill((number) =>
      flows.add({
        ...jobOf("parent", `parent-${number}`, { number }),
        children: [1, 2].map((part) => jobOf("child", `child-${number}-${part}`, { part }))
      })
    )
    await allOf(acknowledged, sums)
    assert.deepStrictEqual([...new Set(sums.values())], [3])
  })

  it("starts no more jobs than its rate limit allows", async () => {
    const { add, kill, work } = await open("limits")
    const limiter = { max: 5, duration: 400 }
    const numbers = [...Array(10 * limiter.max).keys()]
    await Promise.all(numbers.map((number) => add(number)))
    const started = new Set()
    const beganAt = Date.now()
    work(async ({ data }) => void started.add(data.number), { concurrency: 10, limiter })
    await until(() => started.size >= 3 * limiter.max)
    await kill()
    await allOf(numbers, started)
    const windows = 1 + Math.floor((Date.now() - beganAt) / limiter.duration)
    assert.isAtMost(started.size, windows * limiter.max)
  })

  it("lists its workers", async () => {
    const { kill, queue, work } = await open("workers")
    work(async () => {}, { name: "one" })
    const isListed = async () => (await queue.getWorkers()).length === 1
    await until(isListed)
    await kill()
    await until(isListed)
  })

  it("ships every order in the example", async () => {
    const { connection, kill } = await start()
    const folder = temporaryFolder()
    for (const name of ["queue", "connect", "demonstrate"]) {
      copyFileSync(pathOf(name), join(folder, `${name}.mjs`))
    }
    symlinkSync(join(import.meta.dirname, "node_modules"), join(folder, "node_modules"))
    const ports = connection.sentinels.map(({ port }) => port)
    const example = new Example(join(folder, "queue.mjs"), ports)
    await example.more()
    await kill()
    await example.more()
    assert.match(await example.end(), / 0 lost/)
  })
})

describe("BullMQ, with 200,000 jobs,", () => {
  const JOBS = 200_000
  const LIMIT_MILLIS = 300_000

  /** Adds one real job, and copies it by a script: `addBulk` would take minutes. */
  const filled = async (name, state) => {
    const opened = await open(name)
    const redis = opened.connect()
    await redis.flushall()
    await opened.add(0)
    const enter = state === "wait"
      ? `"lpush", KEYS[1] .. "wait"`
      : `"zadd", KEYS[1] .. "completed", i`
    const copy = `local fields = redis.call("hgetall", KEYS[1] .. "job-0")
      for i = 1, ${JOBS} do
        redis.call("hset", KEYS[1] .. "job-" .. i, unpack(fields))
        redis.call(${enter}, "job-" .. i)
      end`
    await redis.eval(copy, 1, `bull:${name}:`)
    const jobsLeft = async () => (await redis.keys(`bull:${name}:job-*`)).length
    return { ...opened, jobsLeft, redis }
  }

  it("drains them, although the leader is killed in the middle", async () => {
    const { connect, jobsLeft, kill, queue, redis, revive } = await filled("drained", "wait")
    const watcher = connect({ enableReadyCheck: false })
    await watcher.ping()
    const draining = queue.drain()
    await until(async () => (await watcher.info()).includes("running_script:sha="))
    await kill()
    await draining
    assert.deepStrictEqual([await queue.getWaitingCount(), await jobsLeft()], [0, 0])
    assert.strictEqual(await revive(LIMIT_MILLIS), await redis.dbsize())
  }, LIMIT_MILLIS)

  it("cleans them in one call", async () => {
    const { jobsLeft, queue } = await filled("cleaned", "completed")
    assert.lengthOf(await queue.clean(0, JOBS, "completed"), JOBS)
    assert.deepStrictEqual([await queue.getCompletedCount(), await jobsLeft()], [0, 1])
  }, LIMIT_MILLIS)

  it("obliterates them in one call", async () => {
    const { queue, redis } = await filled("obliterated", "wait")
    await queue.obliterate({ count: 2 * JOBS })
    assert.strictEqual(await redis.dbsize(), 0)
  }, LIMIT_MILLIS)

  it("removes them when a job with removeOnComplete ends", async () => {
    const { jobsLeft, queue, work } = await filled("trimmed", "completed")
    const worker = work(async () => {}, { removeOnComplete: { count: 10 }, lockDuration: 60_000 })
    await new Promise((resolve) => worker.once("completed", resolve))
    assert.deepStrictEqual([await queue.getCompletedCount(), await jobsLeft()], [10, 10])
  }, LIMIT_MILLIS)
})
