/** A cluster of real processes as a cache: its eviction, and `cached` when it is down or full. */
import { afterEach, expect, it, vi } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { cleanUp, Cluster } from "./Cluster.ts"

afterEach(cleanUp)

const GENEROUS_TIMEOUTS = { timeout: 30_000, interval: 20 }

it("every node counts the reads at a follower and in a near cache", async () => {
  const cluster = await Cluster.make({ flags: ["--max-memory-policy", "allkeys-lfu"] })
  await cluster.heal()
  const [node] = cluster.others(await cluster.agreed())
  const follower = await node!.connect()
  await using near = await connect({ at: `127.0.0.1:${node!.redisPort}`, near: {} })
  await follower.send("MSET", "plain", "1", "near", "1", "cold", "1")
  for (const each of cluster.nodes) {
    const client = await each.connect()
    await vi.waitFor(async () => {
      await Promise.all(Array.from({ length: 10 }, () => follower.send("GET", "plain")))
      for (let read = 0; read < 10; read++) await near.get("near")
      for (const key of ["plain", "near"]) {
        expect(await client.send("OBJECT", "FREQ", key)).toBeGreaterThan(8)
      }
    }, GENEROUS_TIMEOUTS)
    expect(await client.send("OBJECT", "FREQ", "cold")).toBeLessThanOrEqual(5)
  }
})

it("a process starts without its cluster, stores once it is there, and loads when it is full", async () => {
  const { nodes: [node] } = await Cluster.make({ size: 1 })
  await using cache = await connect({
    at: `127.0.0.1:${node!.redisPort}`,
    wait: false,
    log: () => {}
  })
  let loads = 0
  const options = { prefix: "p:", ttl: "1h", load: () => ++loads, tags: () => ["a"] } as const
  const { get } = cache.cached(options)
  expect([await get(1), await get(1)]).toEqual([1, 2])
  await node!.start()
  await vi.waitFor(async () => expect(await get(1)).toBe(await get(1)), GENEROUS_TIMEOUTS)
  await (await node!.connect()).send("CONFIG", "SET", "maxmemory", "1")
  await vi.waitFor(
    () => expect(cache.set("a", "1")).rejects.toThrow(/memory limit/),
    GENEROUS_TIMEOUTS
  )
  expect(await get(2)).not.toBe(await get(2))
  await expect(cache.cached({ ...options, ifUnavailable: "fail" }).get(2)).rejects.toMatchObject({
    reason: "OutOfMemory"
  })
  await cache.invalidateTags(["a"])
  expect(await get(1)).toBe(loads)
})
