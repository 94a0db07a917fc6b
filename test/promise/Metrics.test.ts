/** The metrics of an embedded node. */
import { mkdtemp, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { json, open, openMemory } from "../../src/promise/index.ts"
import { samplesOf } from "../live/metrics/Samples.ts"

it("the metrics include the disk and the Redis server", async () => {
  const data = await mkdtemp(join(tmpdir(), "raftcache-test-"))
  onTestFinished(() => rm(data, { recursive: true }))
  const redis = { host: "127.0.0.1", port: 0 }
  const cache = await open({ id: "n1", peers: "n1=127.0.0.1:0", data, redis, log: () => {} })
  await cache.set("a", "1")
  const samples = samplesOf(await cache.metrics())
  await cache.close()
  expect(samples).toMatchObject({ keys: 1, is_leader: 1, connected_clients: 0 })
  expect(samples["member_connected{member=\"n1\"}"]).toBe(1)
  expect(samples["disk_free_bytes"]).toBeGreaterThan(0)
  expect(samples["sync_duration_seconds_count"]).toBeGreaterThan(0)
})

it("each key that is read counts once, as a hit or a miss", async () => {
  const cache = await openMemory()
  onTestFinished(() => cache.close())
  const numbers = cache.collection(json<number>(), { prefix: "n:" })
  const counts = async () => {
    const samples = samplesOf(await cache.metrics())
    return [samples["keyspace_hits_total"], samples["keyspace_misses_total"]]
  }
  await cache.getOrSet("a", () => "1", { ttl: Infinity })
  expect(await counts()).toEqual([0, 1])
  await cache.getOrSet("a", () => "1", { ttl: Infinity })
  await cache.get("a", { timeout: 5_000 })
  expect(await counts()).toEqual([2, 1])
  await cache.getMany(["a", "b", "c"])
  await numbers.get("one")
  expect(await counts()).toEqual([3, 4])
})
