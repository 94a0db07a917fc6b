/** The advice of docs/permissions.md, with real clients of three nodes. */
import { Queue, Worker } from "bullmq"
import { Redis } from "ioredis"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, expect, it } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { cleanUp, Cluster, temporaryFolder } from "../process/Cluster.ts"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import { until } from "./Failover.mjs"

afterEach(cleanUp)

const MANUAL = readFileSync(new URL("../../docs/permissions.md", import.meta.url), "utf8")

const rulesOf = (who) => MANUAL.match(`\n\\| ${who} \\| (?:also )?\`([^\`]+)`)[1].replace("\\", "")

const RULES = `${rulesOf("an application")} ${rulesOf("a client of Redis Sentinel")} ~*`

const start = async () => {
  const file = join(temporaryFolder(), "users")
  writeFileSync(file, textOf({ shop: RULES }))
  const { nodes } = await Cluster.make({ flags: ["--users", file, "--election-timeout", "2000"] })
  await Promise.all(nodes.map((node) => node.start().then(() => node.raised())))
  const admins = await Promise.all(nodes.map((node) => node.connect()))
  const askAll = (...words) => Promise.all(admins.map((admin) => admin.send(...words)))
  await askAll("AUTH", "admin", PASSWORD)
  const load = async (users) => {
    writeFileSync(file, textOf(users))
    expect(await askAll("ACL", "LOAD")).toEqual(["OK", "OK", "OK"])
  }
  const optionsOf = (username) => ({
    sentinels: nodes.map(({ address }) => address),
    name: "raftcache",
    maxRetriesPerRequest: null,
    username,
    password: PASSWORD,
    sentinelUsername: username,
    sentinelPassword: PASSWORD
  })
  return { askAll, at: `127.0.0.1:${nodes[0].redisPort}`, load, optionsOf }
}

it("a second user takes the place of the first without a failed write", async () => {
  const { askAll, at, load, optionsOf } = await start()
  const deploy = async (user) => {
    const [redis, cache] = [
      new Redis(optionsOf(user)),
      await connect({ at, user, password: PASSWORD })
    ]
    let [writes, limit] = [0, 1e6]
    const writing = (async () => {
      for (; writes < limit; writes += 2) {
        await Promise.all([redis.incr(user), cache.increment(user)])
      }
    })()
    return async () => {
      limit = writes + 50
      await writing
      expect(await redis.get(user)).toBe(`${writes}`)
      await Promise.all([redis.quit(), cache.close()])
    }
  }
  const isInUse = async () => (await askAll("CLIENT", "LIST")).join().includes(" user=shop ")
  const stopOld = await deploy("shop")
  await load({ shop: RULES, "shop-2": RULES })
  const stopNew = await deploy("shop-2")
  expect(await isInUse()).toBe(true)
  await stopOld()
  await until(async () => !await isInUse())
  await load({ "shop-2": RULES })
  await stopNew()
  await expect(connect({ at, user: "shop", password: PASSWORD })).rejects.toThrow(
    /refused the user/
  )
})

it("BullMQ works with the rules of an application, and lists its workers with one more", async () => {
  const { load, optionsOf } = await start()
  const connection = optionsOf("shop")
  const [queue, worker] = [
    new Queue("q", { connection }),
    new Worker("q", async () => {}, { connection })
  ]
  await queue.add("job", {})
  await until(async () => await queue.getCompletedCount() === 1)
  await expect(queue.getWorkers()).rejects.toThrow(/NOPERM/)
  await load({ shop: `${RULES} ${rulesOf("BullMQ's `getWorkers`")}` })
  expect(await queue.getWorkers()).toHaveLength(1)
  await Promise.all([worker.close(), queue.close()])
})
