/**
 * The clients of one library, for scenario.mjs. Writers store serial numbers under their names.
 * Subscribers and workers receive the time at which a message or job was sent. Each event is a
 * line of JSON on the error output.
 */
import { createRequire } from "node:module"
import { setTimeout } from "node:timers/promises"
import { connect } from "../../../docs/examples/connect.mjs"
import * as Manual from "./Manual.mjs"

const BLOCK_SECONDS = 5
const BOUND_MILLIS = 1_000
const DRAWS = 100

const { isBounded, nodes, pauseMillis, service } = JSON.parse(process.argv[2])
const require = createRequire(import.meta.url)
const requireAtRoot = createRequire(new URL("../../../package.json", import.meta.url))

const report = (name, kind, details) =>
  console.error(JSON.stringify({ name, kind, at: Date.now(), ...details }))
const emitted = (name) => (error) => report(name, "emitted", { error: String(error) })
const received = (name) => (time) => report(name, "ok", { began: Number(time) })

/** Like the users of a server, it does not wait for earlier replies. */
const keepWriting = async (name, write) => {
  report(name, "writer")
  for (let serial = 0;; serial++) {
    const began = Date.now()
    const reply = write(String(serial))
    void (isBounded ? Manual.within(BOUND_MILLIS, reply) : reply).then(
      () => report(name, "ok", { began, serial }),
      (error) => report(name, "failed", { began, error: String(error) })
    )
    await setTimeout(pauseMillis)
  }
}

const ioredisWriter = (name, redis) => {
  redis.on("error", emitted(name))
  void keepWriting(name, (serial) => redis.rpush(name, serial))
  if (redis.isCluster) return
  // This connection always closes with an unanswered command, whose timer ioredis 5 would keep.
  const blocked = redis.duplicate().on("error", emitted(name))
  const pop = () => blocked.blpop("empty", BLOCK_SECONDS).catch(emitted(name)).then(pop)
  void pop()
}

/** A Cluster client subscribes at a random node, which the fault would often miss. */
const selectFailingNode = async (redis) => {
  await redis.ping()
  const isSelected = () => redis.subscriber.getInstance().options.host === nodes[0].host
  for (let draw = 0; draw < DRAWS && !isSelected(); draw++) redis.subscriber.selectSubscriber()
}

const listen = (name, redis) => {
  report(name, "receiver")
  return redis.on("error", emitted(name)).on("message", (_, time) => received(name)(time))
}

const ioredisSubscriber = async (name, redis) => {
  listen(name, redis)
  if (redis.isCluster) await selectFailingNode(redis)
  await redis.subscribe("news")
  if (!redis.isCluster) Manual.ping(redis)
}

/** A global event needs all three connections of a queue. */
const bullEvents = (options) => {
  const [name, Bull] = ["Bull, events", require("bull")]
  report(name, "receiver")
  const queue = new Bull(name, options).on("error", emitted(name))
  void queue.process(async ({ data }) => data.time)
  queue.on("global:completed", (_, time) => received(name)(time))
  setInterval(() => queue.add({ time: Date.now() }).catch(emitted(name)), 2 * pauseMillis)
}

const bullMq = (library, connection, workerOptions) => {
  const { Queue, Worker } = require("bullmq")
  const [name, worker] = [`${library}, producer`, `${library}, worker`]
  const queue = new Queue(name, { connection }).on("error", emitted(name))
  // Without a `jobId`, a repeated write adds a second job.
  void keepWriting(name, (serial) => queue.add(serial, {}))
  report(worker, "receiver")
  new Worker(worker, async ({ data }) => received(worker)(data), workerOptions)
    .on("error", emitted(worker))
}

const ioredisVersions = () => [[5, requireAtRoot("ioredis-5")], [6, require("ioredis")]]
const nodeRedisVersions = () => [[5, requireAtRoot("redis-5")], [6, require("redis")]]

const LIBRARIES = {
  async ioredis() {
    for (const [version, { Redis }] of ioredisVersions()) {
      for (const [mode, open] of Object.entries(Manual.ioredis(Redis))) {
        const name = `ioredis ${version}, ${mode}`
        const addresses = mode === "Service" ? [service] : nodes
        ioredisWriter(name, open(addresses))
        await ioredisSubscriber(`${name}, subscriber`, open(addresses))
      }
    }
    // The examples give their sentinels no password.
    if (process.env.REDIS_PASSWORD !== undefined) return
    ioredisWriter("examples", connect(nodes.map(({ host }) => `redis://${host}`).join()))
  },

  async "node-redis"() {
    for (const [version, library] of nodeRedisVersions()) {
      // The client listens to its first sentinel, which is either the failing node or another one.
      for (const [order, sentinels] of [["", nodes], [" (reversed)", nodes.toReversed()]]) {
        const name = `node-redis ${version}${order}, Sentinel`
        const writer = await Manual.nodeRedis(library, sentinels, emitted(name))
        void keepWriting(name, (serial) => writer.rPush(name, serial))
        const multi = name.replace(",", " (MULTI),")
        const other = await Manual.nodeRedis(library, sentinels, emitted(multi))
        void keepWriting(multi, (serial) => other.multi().rPush(multi, serial).lLen(multi).exec())
      }
      const name = `node-redis ${version} (reversed), Sentinel, subscriber`
      report(name, "receiver")
      const subscriber = await Manual.nodeRedis(library, nodes.toReversed(), emitted(name))
      await subscriber.subscribe("news", received(name))
      Manual.read(subscriber)
    }
  },

  BullMQ() {
    const { Redis } = requireAtRoot("ioredis-5")
    const options = Manual.bullMq(Redis, nodes)
    const client = new Redis({ ...options, maxRetriesPerRequest: null })
    for (const [version, connection] of [[5, client], [6, options]]) {
      bullMq(`BullMQ (ioredis ${version})`, connection, Manual.workerOptions(connection))
    }
    bullEvents(Manual.bull(Redis, options))
  },

  /** All three libraries as in an application that takes only a URL. */
  async URL() {
    const url = process.env.PROXY_URL
    for (const [version, { Redis }] of ioredisVersions()) {
      const [name, subscriber] = [`ioredis ${version}`, `ioredis ${version}, subscriber`]
      ioredisWriter(name, new Redis(url))
      await listen(subscriber, new Redis(url)).subscribe("news")
    }
    for (const [version, { createClient }] of nodeRedisVersions()) {
      const [name, subscriber] = [`node-redis ${version}`, `node-redis ${version}, subscriber`]
      const open = (name) => createClient({ url }).on("error", emitted(name)).connect()
      const writer = await open(name)
      void keepWriting(name, (serial) => writer.rPush(name, serial))
      report(subscriber, "receiver")
      await (await open(subscriber)).subscribe("news", received(subscriber))
    }
    bullMq("BullMQ", { url }, { connection: { url } })
  }
}

await LIBRARIES[process.argv[3]]()
console.log("started")
