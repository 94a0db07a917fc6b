/** Real clients of a leader that is cut off from its peers, in simulated time. */
import { Redis } from "ioredis"
import { setTimeout as sleep } from "node:timers/promises"
import { expect, it } from "vitest"
import type { Cluster } from "../../../src/testing/promise/index.ts"
import { simulate } from "../../../src/testing/promise/index.ts"
import { redisAt } from "./Helpers.ts"

const sentinelOf = ({ nodes, urlOf }: Cluster): Redis => {
  const sentinels = nodes.map((id) => ({
    host: "127.0.0.1",
    port: Number(new URL(urlOf(id)).port)
  }))
  return new Redis({ sentinels, name: "raftcache" }).on("error", () => {})
}

it("a leader that is cut off answers and disconnects its clients within 6 s", () =>
  simulate({}, async (cluster) => {
    const [writer, subscriber] = [sentinelOf(cluster), sentinelOf(cluster)]
    await Promise.all([writer.set("a", 1), subscriber.subscribe("news")])
    await cluster.partition(await cluster.leader(), "the test")
    await sleep(5_000)
    const errors: Array<string> = []
    for (const call of [writer.incr("a"), writer.get("a")]) {
      call.catch(({ message }) => errors.push(message.split(" ")[0]))
    }
    expect([writer.status, subscriber.status]).toEqual(["ready", "ready"])
    await sleep(1_000)
    expect(errors).toEqual(["CLUSTERDOWN", "CLUSTERDOWN"])
    expect([writer.status, subscriber.status]).not.toContain("ready")
  }))

it.each([5_000, 5_500, 6_000, 8_000])(
  "a partition that heals after %i ms repeats no write, and executes no refused one",
  (millis) =>
    simulate({}, async (cluster) => {
      const redis = sentinelOf(cluster)
      await redis.ping()
      const replies: Array<Promise<string>> = []
      const push = () => redis.rpush("all", replies.length).then(() => "OK", String)
      const timer = setInterval(() => replies.push(push()), 50)
      await sleep(200)
      await cluster.partition(await cluster.leader(), "the test")
      await sleep(millis)
      await cluster.heal()
      await sleep(2_000)
      clearInterval(timer)
      const outcomes = await Promise.all(replies)
      const all = (await redis.lrange("all", 0, -1)).map(Number)
      expect(all).toEqual([...new Set(all)])
      expect(all.filter((at) => !outcomes[at]!.includes("UNKNOWN")))
        .toEqual(outcomes.flatMap((outcome, at) => outcome === "OK" ? [at] : []))
    })
)

it("a node keeps its clients in a failover, and while the others are down", () =>
  simulate({}, async (cluster) => {
    const leader = await cluster.leader()
    const [own, other] = cluster.nodes.filter((id) => id !== leader)
    const redis = redisAt(cluster.urlOf(own!))
    const [id] = await Promise.all([redis.client("ID"), redis.set("a", 1)])
    for (const node of [leader, other!]) {
      await cluster.crash(node)
      await sleep(8_000)
    }
    await expect(redis.get("a")).rejects.toThrow("CLUSTERDOWN")
    expect(await redis.client("ID")).toBe(id)
  }))
