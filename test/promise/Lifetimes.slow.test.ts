import { getEventListeners } from "node:events"
import { assert, describe, expect, it, onTestFinished } from "vitest"
import { connect, json, open, openMemory } from "../../src/promise/index.ts"
import { connects, serve } from "../entrypoints/Connected.ts"
import { specify, TTL_MILLIS as ttl } from "../entrypoints/Lifetimes.ts"

const openAlone = async () => connects() ? connect({ at: await serve() }) : openMemory()

specify(async (options) => {
  const cache = await (options === undefined ? openAlone() : open({ ...options, log: () => {} }))
  const { lease } = cache
  return {
    close: cache.close,
    stopped: () => cache.stopped,
    set: cache.set,
    changes: async (see, signal) => {
      for await (const change of cache.keys.changes("", { signal })) {
        see("key" in change ? change.key : change._tag)
      }
    },
    messages: async (begun, signal) => {
      const subscription = await cache.messages.channel("news").subscribe({ signal })
      begun()
      for await (const _ of subscription);
    },
    hold: (name, work, signal, own = ttl) =>
      lease.hold(name, ({ lost }) => work(lost), { signal, ttl: own }),
    singleton: (name, work, signal) =>
      lease.singleton(name, ({ lost }) => work(lost), { signal, ttl }),
    acquire: async (name, signal) => (await lease.acquire(name, { signal, ttl })).release(),
    holders: lease.holders,
    getOrSet: (key, make, signal) => cache.getOrSet(key, make, { signal, ttl, maxWait: ttl })
  }
})

const inMemory = async () => {
  const cache = await openAlone()
  onTestFinished(cache.close)
  return cache
}

describe("a stream whose loop has not begun", () => {
  it("has the changes since its call", async () => {
    const cache = await inMemory()
    const flags = cache.collection(json<boolean>(), { prefix: "flag:" })
    await flags.set("earlier", true)
    const streams = [cache.keys.changes("flag:"), flags.changes()]
    await flags.set("later", true)
    const firsts = await Promise.all(streams.map((each) => each[Symbol.asyncIterator]().next()))
    assert.deepStrictEqual(firsts.map(({ value }) => value.key), ["flag:later", "later"])
  })

  it("finishes if the cache was closed in between", async () => {
    const cache = await inMemory()
    const streams = [cache.keys.changes(""), await cache.messages.channel("news").subscribe()]
    await cache.close()
    for (const each of streams) assert.isTrue((await each[Symbol.asyncIterator]().next()).done)
  })

  it.each(["return", "abort"])("is unsubscribed by %s", async (way) => {
    const cache = await inMemory()
    const giving = new AbortController()
    const subscription = await cache.messages.channel("news").subscribe({ signal: giving.signal })
    assert.lengthOf(getEventListeners(giving.signal, "abort"), 1)
    if (way === "return") await subscription.return?.()
    else giving.abort()
    await expect.poll(() => getEventListeners(giving.signal, "abort")).toEqual([])
  })
})

it("the function of a transaction does not run after its call was aborted", async () => {
  const cache = await inMemory()
  const giving = new AbortController()
  let runs = 0
  // A client runs it once within the call, to learn which key it must fetch.
  const call = cache.transaction((tx) => {
    if (giving.signal.aborted) runs++
    tx.get("key")
  }, { signal: giving.signal })
  giving.abort("enough")
  await expect(call).rejects.toBe("enough")
  await cache.ready()
  assert.strictEqual(runs, 0)
})

it("a second call of close resolves only when the node has stopped", async () => {
  const cache = await inMemory()
  const order: Array<string> = []
  await Promise.all(["first", "second"].map((call) => cache.close().then(() => order.push(call))))
  assert.deepStrictEqual(order, ["first", "second"])
})
