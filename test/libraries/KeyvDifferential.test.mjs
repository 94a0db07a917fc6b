/** The same calls of Keyv on @keyv/redis and on `raftcache/keyv`, across a slow link. */
import KeyvRedis from "@keyv/redis"
import { Keyv } from "keyv"
import { Keyv as Keyv5 } from "keyv-5"
import { KeyvStore } from "raftcache/keyv"
import { expect, it } from "vitest"
import { closing } from "./Failover.mjs"
import { sequence, sharedNode } from "./SlowLink.mjs"

const link = sharedNode()

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1)
const KEYS = ["a", "b", "ü:c"]
const TTLS = [undefined, null, 0, 600_000, "600000", 600_000n]
/** Keyv gives its store the time of expiry instead of a TTL. */
const EXPIRIES = [undefined, Date.now() + 3_600_000]

/** Two objects of Keyv with one namespace: theirs, and ours. */
const pair = async (namespace, options) => {
  const { cache, url } = await link()
  const theirs = closing(new KeyvRedis(url), (store) => store.disconnect(true))
  await theirs.getClient()
  return [theirs, new KeyvStore(await cache(options))].map((store) =>
    new Keyv({ store, namespace })
  )
}

/** @keyv/redis lets later calls pass a write, so each of its calls waits for the previous one. */
const inOrder = (store) => {
  let last = Promise.resolve()
  return new Proxy(
    {},
    {
      get: (_, name) => (...given) =>
        name === "iterator" ? store.iterator() : last = last.then(() => store[name](...given))
    }
  )
}

/** Keyv itself lets a `get` pass the `set` that it still serializes, so these call its store. */
const run = (seed, store) => {
  const some = (pick) => [pick(KEYS), pick(KEYS)]
  return sequence(seed, {
    get: (pick) => store.get(pick(KEYS)),
    has: (pick) => store.has(pick(KEYS)),
    getMany: (pick) => store.getMany(some(pick)),
    hasMany: (pick) => store.hasMany(some(pick)),
    set: async (pick, step) => void await store.set(pick(KEYS), `${step}`, pick(EXPIRIES)),
    setMany: async (pick, step) =>
      void await store.setMany(some(pick).map((key, at) => ({ key, value: `${step} ${at}` }))),
    delete: (pick) => store.delete(pick(KEYS)),
    // @keyv/redis reports a key as missing if the list has it twice.
    deleteMany: (pick) => store.deleteMany([...new Set(some(pick))])
  }, {
    clear: () => store.clear(),
    iterator: async () => {
      const entries = []
      for await (const entry of store.iterator()) entries.push(entry.join())
      return entries.sort()
    }
  })
}

it.each(SEEDS)("seed %i has the same results, with and without a near cache", async (seed) => {
  const [redis, own] = await pair(`seed${seed}`, seed % 2 === 0 && { near: {} })
  const [theirs, ours] = await Promise.all([run(seed, inOrder(redis.store)), run(seed, own.store)])
  expect(ours).toEqual(theirs)
})

it("a burst that takes seconds is no outage", async () => {
  for (const keyv of await pair("burst")) {
    await keyv.set("a", "x".repeat(500_000))
    const found = await Promise.all(Array.from({ length: 600 }, () => keyv.get("a").then(Boolean)))
    expect(found).not.toContain(false)
  }
})

it.each([...TTLS.entries()])("TTL number %i lasts as long", async (at, ttl) => {
  const client = await (await link()).client()
  for (const keyv of await pair(`ttl${at}`)) expect(await keyv.set("a", 1, ttl)).toBe(true)
  const keys = await client.keys(`*ttl${at}:*`)
  const minutes = await Promise.all(keys.map(async (key) => Math.ceil(await client.ttl(key) / 60)))
  expect(minutes).toEqual(ttl === 0 ? [] : [minutes[0], minutes[0]])
})

it.each([...TTLS.entries()])("TTL number %i of Keyv 5 is kept", async (at, ttl) => {
  const { cache, client } = await link()
  const store = new KeyvStore(await cache())
  expect(await new Keyv5({ store, namespace: `five${at}` }).set("a", 1, ttl)).toBe(true)
  const redis = await client()
  const [key] = await redis.keys(`*five${at}:*`)
  const seconds = await redis.ttl(key)
  expect(ttl ? Math.ceil(seconds / 60) : seconds).toBe(ttl ? 10 : -1)
})
