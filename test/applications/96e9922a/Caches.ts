/** Uses the adapters for frameworks, and what `cached` has gained. */
import assert from "node:assert/strict"
import { KeyvStore } from "raftcache/keyv"
import { nextCache } from "raftcache/next"
import { openMemory } from "raftcache/promise"
import { SessionStore } from "raftcache/session"

class Money {
  constructor(readonly cents: number) {}
}

export const run = async (): Promise<void> => {
  await using cache = await openMemory()
  let cents: number | undefined
  const prices = cache.cached({
    prefix: "price:",
    ttl: "1h",
    key: (id: { shop: string; item: number }) => [id.shop, id.item],
    load: () => cents === undefined ? undefined : new Money(cents++),
    tags: (price) => [`cents:${price.cents}`],
    notFoundTags: ({ shop }) => [shop],
    types: {
      Money: {
        class: Money,
        encode: (money: Money) => money.cents,
        decode: (stored: number) => new Money(stored)
      }
    }
  })
  const tea = { shop: "corner", item: 7 }
  assert.equal(await prices.get(tea), undefined)
  cents = 1
  assert.equal(await prices.get(tea), undefined)
  await cache.invalidateTags(["corner"])
  assert.deepEqual(await prices.get(tea), new Money(1))
  await prices.refresh(tea)
  assert.deepEqual(await prices.get(tea), new Money(2))
  await prices.invalidateMany([tea])
  assert.deepEqual(await prices.get(tea), new Money(3))
  await prices.clear()
  assert.deepEqual(await prices.get(tea), new Money(4))

  const keyv = new KeyvStore(cache, { prefix: "products:" })
  await keyv.set("7", "tea")
  assert.equal(await keyv.get("7"), "tea")
  await keyv.clear()
  assert.equal(await keyv.has("7"), false)

  const sessions = new SessionStore(Promise.resolve(cache), { prefix: "visit:" })
  const session = { cookie: { originalMaxAge: null }, user: "ann" }
  await sessions.set("1", session)
  assert.deepEqual(await sessions.ids(), ["1"])
  await sessions.destroy("1")
  assert.equal(await sessions.get("1"), null)

  const pages = nextCache(() => cache, { prefix: "next:", maxWait: 60_000, onError: console.error })
  assert.equal(await pages.get("home", []), undefined)
  const times = { timestamp: Date.now(), stale: 600, revalidate: 600, expire: 600 }
  await pages.set(
    "home",
    Promise.resolve({ ...times, value: new Response("page").body!, tags: ["menu"] })
  )
  assert.equal(await new Response((await pages.get("home", []))?.value).text(), "page")
  await pages.invalidate(["menu"])
  assert.equal(await pages.get("home", []), undefined)
}
