/** Database transactions and nested values with clients of a cluster. All times are simulated. */
import { describe, expect, it, vi } from "vitest"
import type { ClientOptions } from "../../src/promise/index.ts"
import { connect } from "../../src/promise/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

const shopOf = async (
  { url }: Cluster,
  table: { euros: number },
  options?: Partial<ClientOptions>
) => {
  const cache = await connect({ at: url, log: () => {}, ...options })
  const onError = vi.fn<(error: unknown) => void>()
  const prices = cache.cached({
    prefix: "price:",
    ttl: "1h",
    load: (_id: number) => table.euros,
    onError
  })
  const carts = cache.cached({ prefix: "cart:", ttl: "1h", load: (id: number) => prices.get(id) })
  return { cache, carts, onError, prices }
}

const timed = async (work: () => Promise<unknown>): Promise<number> => {
  const began = performance.now()
  await work()
  return performance.now() - began
}

const OUTAGES: Record<string, (cluster: Cluster) => Promise<() => Promise<unknown>>> = {
  "has crashed": (cluster) => cluster.crash("n1").then(() => () => cluster.restart("n1")),
  "is frozen": (cluster) => cluster.pause("n1", "20s").then(() => () => cluster.sleep("20s"))
}

describe.each(Object.entries(OUTAGES))("while the cluster %s,", (_, begin) => {
  it.each([false, true])(
    "a transaction returns its result, with failFast: %s",
    (failFast) =>
      simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
        const table = { euros: 5 }
        const { cache, carts, onError, prices } = await shopOf(cluster, table, { failFast })
        await carts.get(1)
        const end = await begin(cluster)
        const raise = async () =>
          expect(
            await cache.databaseTransaction(async () => {
              for (let id = 0; id < 600; id++) await prices.invalidate(id)
              await cache.cached({ prefix: "other:", ttl: "1h", load: String, onError: () => {} })
                .clear()
              return ++table.euros
            })
          ).toBe(table.euros)
        expect(await timed(raise)).toBeLessThan(1_250)
        expect(onError).toHaveBeenCalledExactlyOnceWith(expect.any(Error), { key: "price:0" })
        await cluster.sleep(500)
        expect(await timed(raise)).toBeLessThan(10)
        await end()
        await cluster.sleep("15s")
        expect(await (await shopOf(cluster, table)).carts.get(1)).toBe(7)
      })
  )
})

it("a process takes no nested value that its failed invalidation concerns", () =>
  simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
    const table = { euros: 5 }
    const { carts, prices } = await shopOf(cluster, table, { near: { maxAge: "1s" } })
    await carts.get(1)
    await carts.get(1)
    await cluster.pause("n1", "20s")
    table.euros = 6
    await prices.invalidate(1, { signal: AbortSignal.abort() }).catch(() => {})
    expect(await carts.get(1)).toBe(6)
  }))

it("close waits for an open transaction, and sends its invalidations", () =>
  simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
    const table = { euros: 5 }
    const { cache, onError, prices } = await shopOf(cluster, table)
    await prices.get(1)
    const transaction = cache.databaseTransaction(async () => {
      await cluster.sleep("1s")
      await prices.invalidate(1)
      table.euros = await prices.get(2) + 1
    })
    await Promise.all([cache.close(), transaction])
    expect([await (await shopOf(cluster, table)).prices.get(1), onError.mock.calls]).toEqual([
      6,
      []
    ])
  }))

it("close waits for the invalidations that a transaction has left in a short outage", () =>
  simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
    const table = { euros: 5 }
    const { cache, prices } = await shopOf(cluster, table)
    await prices.get(1)
    await cluster.crash("n1")
    await cache.databaseTransaction(() => prices.clear().then(() => table.euros++))
    await Promise.all([cache.close(), cluster.sleep("1s").then(() => cluster.restart("n1"))])
    expect(await (await shopOf(cluster, table)).prices.get(1)).toBe(6)
  }))

it("a transaction waits for longer than a second while the cluster answers", () =>
  simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
    const { cache, onError, prices } = await shopOf(cluster, { euros: 5 })
    await prices.get(1)
    // Each request of `clear` meets a pause.
    const pauses = async () => {
      for (let left = 9; left > 0; left--) {
        await cluster.pause("n1", 400).then(() => cluster.sleep(400))
      }
    }
    const [, millis] = await Promise.all([
      pauses(),
      timed(() => cache.databaseTransaction(() => prices.clear()))
    ])
    expect([millis > 1_500, onError.mock.calls]).toEqual([true, []])
  }))

it("a load stores nothing outdated from the near cache of another client", () =>
  simulate({ seeds: 1, nodes: 3 }, async (cluster) => {
    const table = { euros: 5 }
    const { cache, prices: written } = await shopOf(cluster, table)
    const { prices } = await shopOf(cluster, table, { near: { maxAge: "1s" } })
    const carts = cache.cached({ prefix: "cart:", ttl: "1h", load: (id: number) => prices.get(id) })
    await prices.get(1)
    await cluster.sleep("2s")
    await prices.get(1)
    // With this seed, only the client with the near cache is connected to n3.
    await cluster.pause("n3", 900)
    table.euros = 6
    await written.invalidate(1)
    expect(await prices.get(1)).toBe(5)
    await carts.get(1)
    await cluster.sleep("5s")
    expect(await carts.get(1)).toBe(6)
  }))

it("a value of another namespace is not followed, and does not keep a value from being stored", () =>
  simulate({ seeds: 1, nodes: 1 }, async (cluster) => {
    const { prices } = await shopOf(cluster, { euros: 5 }, { namespace: "a:" })
    const { cache } = await shopOf(cluster, { euros: 5 }, { namespace: "b:" })
    const load = vi.fn<(id: number) => Promise<number>>((id) => prices.refresh(id))
    const carts = cache.cached({ prefix: "cart:", ttl: "1h", load })
    await carts.get(1)
    await carts.get(1)
    expect([load.mock.calls.length, await cache.keys.size("raftcache:tag:")]).toEqual([1, 0])
  }))
