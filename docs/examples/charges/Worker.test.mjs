/** Run it with `npx vitest run docs/examples/charges`. */
import { connect } from "raftcache/promise"
import { simulate } from "raftcache/promise/testing"
import { expect, test } from "vitest"
import { chargeOnce, chargeThenDelete, startWorker } from "./Worker.mjs"

const orders = Array.from({ length: 10 }, (_, at) => `order:${at}`)

const chargesEachOrderOnce = (charge) =>
  simulate({ seeds: 20, faults: true }, async (cluster) => {
    const cache = await connect({ at: cluster.url, requestTimeout: "1m" })
    await cache.setMany(orders.map((order) => [order, "open"]))
    cluster.launch("worker", () => startWorker(cluster.url, charge))
    await cluster.sleep("5s")
    await cluster.heal()
    while (await cache.keys.size("order:") > 0) await cluster.sleep("1s")
    const charges = await cache.getMany(orders.map((order) => `charges:${order}`))
    expect(charges).toEqual(orders.map(() => "1"))
  })

test("a seed finds the order that is charged twice", async () => {
  // Leave out `expect(...).rejects` to see the report.
  await expect(chargesEachOrderOnce(chargeThenDelete)).rejects.toThrow(/worker crashes/)
}, 120_000)

test("the mended worker charges each order once", () => chargesEachOrderOnce(chargeOnce), 120_000)
