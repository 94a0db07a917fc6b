/** Nodes whose event loops are late again and again, as under a CPU limit. In virtual time. */
import { expect, it } from "vitest"
import { connect } from "../../src/promise/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

const TTL_MILLIS = 4_000

const throttle = async (
  cluster: Cluster,
  node: string,
  pauseMillis: number,
  forMillis: number,
  runMillis = 10
) => {
  for (const endsAt = Date.now() + forMillis; Date.now() < endsAt;) {
    await cluster.pause(node, pauseMillis)
    await cluster.sleep(pauseMillis + runMillis)
  }
}

const dieWithLock = async (cluster: Cluster, ttl: number) => {
  await cluster.on("job", async () => (await connect(cluster.url)).lease.acquire("dead", { ttl }))
  await cluster.crash("job")
}

it.each([60, 150, 990, 1_200])(
  "a leader that pauses for %i ms at a time ends only a dead holder's lock, on time",
  (pauseMillis) =>
    simulate({ nodes: 1 }, async (cluster) => {
      const { lease } = await connect(cluster.url)
      const live = await lease.acquire("live", { ttl: TTL_MILLIS })
      const throttled = throttle(cluster, "n1", pauseMillis, 5 * TTL_MILLIS)
      await cluster.sleep(TTL_MILLIS)
      const askedAt = Date.now()
      await dieWithLock(cluster, TTL_MILLIS)
      const diedAt = Date.now()
      await lease.acquire("dead")
      expect(Date.now() - askedAt).toBeGreaterThanOrEqual(TTL_MILLIS)
      expect(Date.now() - diedAt).toBeLessThan(TTL_MILLIS + 3 * pauseMillis)
      await throttled
      expect(live.lost.aborted).toBe(false)
    })
)

it.each([990, 60_000])(
  "one pause of %i ms does not end a lease that has little time left",
  (pauseMillis) =>
    simulate({ nodes: 1 }, async (cluster) => {
      await dieWithLock(cluster, 2_000)
      await cluster.sleep(1_500)
      await throttle(cluster, "n1", pauseMillis, pauseMillis, 100)
      expect(await (await connect(cluster.url)).lease.holders("dead")).toHaveLength(1)
    })
)

it.each(["the leader", "both followers"])(
  "repeated short pauses of %s cause no election",
  (who) =>
    simulate({}, async (cluster) => {
      const leader = await cluster.leader()
      const nodes = cluster.nodes.filter((node) => (node === leader) === (who === "the leader"))
      for (const pauseMillis of [60, 90, 120, 200, 240]) {
        for (const runMillis of [5, 45]) {
          await Promise.all(
            nodes.map((node) => throttle(cluster, node, pauseMillis, 3_000, runMillis))
          )
          expect(await cluster.leader()).toBe(leader)
        }
      }
    })
)
