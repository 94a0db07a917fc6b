/** A `refresh` that cannot store its value removes the older one. All times are simulated. */
import { expect, it } from "vitest"
import { VALUE_LIMIT_BYTES } from "../../src/contract/Command.ts"
import type { RaftCache } from "../../src/promise/index.ts"
import { connect, openMemory } from "../../src/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

const options = { prefix: "price:", ttl: "1d", onError: () => {} } as const

it.each(
  [
    ["before its load", "load", 6],
    ["during its load", "load", 6],
    ["before its load", "fail", "Unavailable"],
    ["during its load", "fail", "Unavailable"]
  ] as const
)(
  "if the cluster goes down %s, with ifUnavailable: %s",
  (when, ifUnavailable, outcome) =>
    simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
      let [price, during] = [5, async () => {}]
      const pricesOf = (cache: RaftCache) =>
        cache.cached({ ...options, ifUnavailable, load: () => during().then(() => price) })
      const prices = pricesOf(await connect({ at: cluster.url, log: () => {} }))
      await prices.get("tea")
      price = 6
      if (when === "before its load") await cluster.crash("n1")
      else during = () => cluster.crash("n1")
      expect(await prices.refresh("tea").catch(({ code }) => code)).toBe(outcome)
      during = async () => {}
      await cluster.restart("n1")
      await cluster.sleep("15s")
      expect(await pricesOf(await connect(cluster.url)).get("tea")).toBe(6)
    })
)

it("but waits for a cluster that is only slow, and stores its value", () =>
  simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
    const cache = await connect({ at: cluster.url, log: () => {} })
    const load = () => cluster.pause("n1", 1_500).then(() => 6)
    await cache.cached({ ...options, load }).refresh("tea")
    await cluster.sleep("5s")
    expect(await cache.keys.size("price:")).toBe(1)
  }))

it("before it returns, if its value is too large", async () => {
  await using cache = await openMemory()
  let value = "old"
  const prices = cache.cached({ ...options, load: () => value })
  await prices.get("tea")
  value = "x".repeat(VALUE_LIMIT_BYTES + 1)
  await prices.refresh("tea")
  expect(await cache.get("price:tea")).toBeUndefined()
})

it("but not what others have stored under its key", async () => {
  await using cache = await openMemory()
  await cache.set("price:tea", "foreign")
  expect(await cache.cached({ ...options, load: () => 6 }).refresh("tea")).toBe(6)
  expect(await cache.get("price:tea")).toBe("foreign")
})
