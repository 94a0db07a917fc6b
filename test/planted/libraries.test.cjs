/**
 * Bugs that were reported in libraries, and mended since. Each test is an ordinary workload with an
 * ordinary assertion: only the seed makes faults.
 */
const { Redis } = require("ioredis")
const assert = require("node:assert/strict")
const { test } = require("node:test")
const { setTimeout: sleep } = require("node:timers/promises")
const { simulate } = require("raftcache/promise/testing")

const [SEEDS, CONTROL_SEEDS] = [50, 10]

const faults = "crash restart pause partition disconnect messages disk clock outage".split(" ")

const quiet = (emitter) => emitter.on("error", () => {})

/** Afterwards, the longest pause of a client between two attempts is over. */
const weather = async (cluster) => {
  await cluster.sleep("15s")
  await cluster.heal()
  await cluster.sleep("8s")
}

/** A loop of requests must still go round when the faults are over. */
const goesOn = (open, step) => async (cluster) => {
  let lastMillis = 0
  void cluster.on("web", async () => {
    for (const client = await open(cluster.url);; await sleep(200 * Math.random())) {
      await step(client).then(() => lastMillis = Date.now(), (error) => {
        if (error.code === "ERR_ASSERTION") throw error
      })
    }
  })
  await weather(cluster)
  assert(Date.now() - lastMillis < 2_000, "requests hang")
}

const ioredis = (options, step) => (Made) => goesOn((url) => quiet(new Made(url, options)), step)

const set = (redis) => redis.set("a", "1")

const nodeRedis = async (library, url) => {
  const client = quiet(library.createClient({ url }))
  return await client.connect().then(
    () => client,
    () => sleep(100).then(() => nodeRedis(library, url))
  )
}

const ADDRESS = { host: "127.0.0.1", port: 6379 }

/** BullMQ's bug 4585 was not seen with ioredis 6, so its worker gets a client of ioredis 5. */
const ioredis5 = () =>
  quiet(new (require("ioredis-5.11.1"))({ ...ADDRESS, maxRetriesPerRequest: null }))

const takesJobs = (connect) => ({ Queue, Worker }) => async (cluster) => {
  let isDone = false
  await cluster.on(
    "worker",
    () => quiet(new Worker("q", async () => isDone = true, { connection: connect() }))
  )
  await weather(cluster)
  await quiet(new Queue("q", { connection: ADDRESS })).add("last", {})
  for (let seconds = 0; seconds < 70; seconds++) if (!isDone) await cluster.sleep("1s")
  assert(isDone, "the worker takes no jobs")
}

const getsOwnReplies = (library) =>
  goesOn((url) => nodeRedis(library, url), async (redis) => {
    const replies = redis.multi().lRange("none", 0, -1).echo("x").lRange("none", 0, -1).echo("y")
    assert.deepEqual(await replies.exec(), [[], "x", [], "y"], "a reply is wrong")
  })

const staysSubscribed = (library) => async (cluster) => {
  let hasHeard = false
  await cluster.on("web", async () => {
    const redis = await nodeRedis(library, cluster.url)
    while (await redis.subscribe("news", () => hasHeard = true).catch(() => true)) await sleep(100)
  })
  await weather(cluster)
  await quiet(new Redis(cluster.url)).publish("news", "x")
  await cluster.sleep("1s")
  assert(hasHeard, "the subscription is lost")
}

/** The report, the package that has the bug, its newest version, and the test. */
const BUGS = [
  ["BullMQ 4585", "bullmq-6.1.2", "bullmq", takesJobs(ioredis5)],
  ["BullMQ 2466", "bullmq-5.7.13", "bullmq", takesJobs(() => ADDRESS)],
  ["ioredis 1718", "ioredis-5.3.0", "ioredis", ioredis({ maxRetriesPerRequest: null }, set)],
  [
    "ioredis 2099",
    "ioredis-5.11.1",
    "ioredis",
    ioredis({ enableReadyCheck: false, maxRetriesPerRequest: 0 }, set)
  ],
  [
    "ioredis 965",
    "ioredis-4.16.0",
    "ioredis",
    ioredis({}, (redis) => redis.pipeline().get("a").set("a", "1").get("a").exec())
  ],
  ["node-redis 2419", "redis-4.6.4", "redis", getsOwnReplies],
  ["node-redis 1764", "redis-4.0.0", "redis", staysSubscribed]
]

for (const [name, faulty, newest, testOf] of BUGS) {
  test(`${name}: a seed finds the bug`, async (context) => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const error = await simulate({ seed, faults }, testOf(require(faulty))).catch((e) => e)
      // An old version also throws errors of its own, which are not the bug that was reported.
      if (error?.code !== "ERR_ASSERTION") continue
      return context.diagnostic(`Seed ${seed}: ${error.message.split("\n")[0]}`)
    }
    assert.fail(`not found in ${SEEDS} seeds`)
  })
  test(`${name}: the newest version passes`, () =>
    simulate({ seeds: CONTROL_SEEDS, faults }, testOf(require(newest))))
}
