/** Uses the methods of a `RealCache`, and a subscription that survives gaps. */
import assert from "node:assert/strict"
import { command, openMemory } from "raftcache/promise"
import type { CachedCalls, OpenCache, RealCache, SubscribeOptions } from "raftcache/promise"

/** This function only has to compile: a mock does not need `cachedCalls`. */
export const asCache = (mock: Omit<OpenCache, "cachedCalls">): OpenCache => mock

const cacheCalls = async (cache: RealCache): Promise<void> => {
  const calls: CachedCalls = cache.cachedCalls({ prefix: "app:", ttl: "5m" })
  let loads = 0
  const get = (): Promise<number> =>
    calls.get("orders", async () => ++loads, { ttl: (count) => count * 3_600_000, tags: ["shop"] })
  assert.deepEqual([await get(), await get()], [1, 1])
  await cache.invalidateTags(["shop"])
  assert.equal(await get(), 2)
  await calls.invalidateMany(["orders"])
  assert.equal(await get(), 3)
  await calls.clear()
  assert.equal(await get(), 4)
}

const shapeReplies = async (cache: RealCache): Promise<void> => {
  const added: number = await cache.command(["HSET", "ann", "tea", "green"], { as: "number" })
  const user = await cache.command(["HGETALL", "ann"], { as: "record" })
  const tea: string | null = await command(cache, ["HGET", "ann", "tea"], { as: "string" })
  assert.deepEqual([added, user["tea"]?.toUpperCase(), tea], [1, "GREEN", "green"])
}

const subscribe = async (cache: RealCache): Promise<void> => {
  const options: SubscribeOptions = { onGap: () => assert.fail("no message was missed") }
  const channel = cache.messages.channel("news")
  const subscription = await channel.subscribe(options)
  await channel.publish("tea")
  for await (const message of subscription) return assert.equal(message, "tea")
  assert.fail("the subscription has ended")
}

export const run = async (): Promise<void> => {
  await using cache = await openMemory()
  for (const use of [cacheCalls, shapeReplies, subscribe]) await use(cache)
}
