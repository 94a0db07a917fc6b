/** The store for Keyv, called as Keyv calls it. test/libraries has the real one. */
import { expect, it } from "vitest"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { openMemory } from "../../src/promise/index.ts"

it("a negative TTL leaves no key, also for a read that follows at once", async () => {
  await using cache = await openMemory()
  const store = new KeyvStore(cache)
  await store.setMany(["a", "b"].map((key) => ({ key, value: "old" })))
  const [, , found] = await Promise.all([
    store.set("a", "new", -0.5),
    store.setMany([{ key: "b", value: "new", ttl: -5_000 }, { key: "c", value: "new", ttl: 0 }]),
    store.hasMany(["a", "b", "c"])
  ])
  expect([found, await cache.keys.size()]).toEqual([[false, false, true], 1])
})

it("deleteMany has a result for each key once Keyv 6 has asked for capabilities", async () => {
  await using cache = await openMemory()
  const store = new KeyvStore(cache)
  const redeem = () => store.set("valid", "1").then(() => store.deleteMany(["valid", "made up"]))
  expect(await redeem()).toBe(true)
  Reflect.get(store, "capabilities")
  expect(await redeem()).toEqual([true, false])
})
