/** Calls every function of `raftcache/promise`. */
import assert from "node:assert/strict"
import { json, open, openMemory, RaftCacheError } from "raftcache/promise"
import type { RaftCache } from "raftcache/promise"

const strings = async (cache: RaftCache): Promise<void> => {
  const revision = await cache.set("a", "1", { ttl: "1 hour", timeout: 5_000 })
  assert.equal((await cache.getEntry("a", { reads: "lease" }))?.revision, revision)
  assert.equal((await cache.compareAndSet("a", revision, "2", { keepTtl: true })).succeeded, true)
  assert.equal(await cache.increment("a", 2), 4)
  assert.equal(await cache.setIfAbsent("a", new Uint8Array([1]), { ttl: 1_000 }), false)
  await cache.setMany([["b", "2"], ["c", "3", { ttl: Infinity }]])
  await cache.setMany(new Map([["d", "4"]]))
  assert.deepEqual(await cache.getMany(["b", "z"], { reads: "stale" }), ["2", undefined])
  assert.equal(await cache.getAndTouch("b", "1 minute"), "2")
  assert.equal(await cache.expire("b", Infinity), true)
  assert.equal(await cache.ttl("b"), Infinity)
  assert.equal(await cache.delete("a", { ifRevision: revision }), false)
  assert.equal(await cache.deleteMany(new Set(["a", "b"])), 2)
  assert.equal(await cache.getOrSet("page", () => "text", { ttl: () => 60_000 }), "text")
  await assert.rejects(
    cache.increment("page"),
    (error) => error instanceof RaftCacheError && error.code === "Invalid"
  )
}

const collections = async (cache: RaftCache): Promise<void> => {
  const users = cache.collection(json<{ age: number }>(), { prefix: "user:", ttl: "1 day" })
  await users.set("ann", { age: 40 })
  await users.setMany([["bob", { age: 20 }]])
  assert.equal(await users.setIfAbsent("bob", { age: 0 }), false)
  assert.deepEqual(await users.modify("ann", ({ age }) => ({ age: age + 1 })), { age: 41 })
  assert.deepEqual(await users.getAndTouch("ann"), { age: 41 })
  assert.deepEqual(await users.getOrSet("cy", async () => ({ age: 3 })), { age: 3 })
  await cache.transaction((tx) => users.in(tx).set("dee", users.in(tx).get("cy")!))
  assert.equal(await users.delete("cy"), true)
  assert.deepEqual(await users.getMany(["cy", "dee"]), [undefined, { age: 3 }])
  for await (const entry of users.entries("a")) assert.deepEqual(entry, ["ann", { age: 41 }])
  const seen: Array<string> = []
  for await (const { _tag } of users.changes({ after: 0 })) {
    if (seen.push(_tag) === 5) break
  }
  assert.deepEqual(seen, ["Reset", "Set", "Set", "Set", "Synced"])
  for await (const key of cache.keys.withPrefix("user:d")) assert.equal(key, "user:dee")
  assert.equal(await cache.keys.size("user:"), 3)
  assert.equal(await cache.keys.deletePrefix("user:"), 3)
}

const coordination = async (cache: RaftCache): Promise<void> => {
  const news = cache.messages.channel("news")
  await using subscription = await news.subscribe()
  await cache.lease.hold("desk", async (lease) => {
    assert.equal(await cache.lease.acquireIfFree("desk"), undefined)
    assert.deepEqual(await cache.lease.holders("desk"), [{ node: "n1", token: lease.token }])
    await cache.transaction((tx) => tx.publish("news", "first"), { lease })
  }, { ttl: "5 seconds" })
  const text: string = await Promise.race([
    cache.lease.singleton("desk", () => "second"),
    cache.stopped
  ])
  await news.publish(text)
  await (await cache.lease.acquire("desk", { permits: 2 })).release()
  assert.equal((await subscription.next()).value, "first")
  assert.equal((await subscription.next()).value, "second")
}

export const run = async (data: string, port: string): Promise<void> => {
  const peers = `n1=127.0.0.1:${port}`
  const node = await open({ id: "n1", peers, data, sync: "always", log: () => {} })
  for (const cache of [node, await openMemory({ now: () => Date.now() })]) {
    await cache.ready()
    await strings(cache)
    await collections(cache)
    await coordination(cache)
    assert.equal((await cache.status()).leader, "n1")
    await cache.close()
  }
}
