/** Run it with `npx vitest run docs/examples/charges`. */
import { connect } from "raftcache/promise"
import { entry, simulate } from "raftcache/promise/testing"
import { expect, test } from "vitest"

const orders = ["1", "2", "3"]

const isPaid = (id) =>
  fetch(`http://shop:3000/${id}`, { method: "POST" }).then(({ ok }) => ok, () => false)

const chargesEachOrderOnce = async (CARELESS) => {
  const web = await entry(new URL("server.mjs", import.meta.url), {
    env: { PORT: "3000", CARELESS }
  })
  await simulate({ seeds: 20, faults: true, shrinkRuns: 30 }, async (cluster) => {
    cluster.launch("web1", web)
    cluster.launch("web2", web)
    for (const id of orders) while (!await isPaid(id)) await cluster.sleep(100)
    await cluster.heal()
    const charges = await (await connect(cluster.url)).getMany(orders.map((id) => `charges:${id}`))
    expect(charges).toEqual(orders.map(() => "1"))
  })
}

test("a seed finds the order that is charged twice", async () => {
  // Leave out `expect(...).rejects` to see the report.
  await expect(chargesEachOrderOnce("1")).rejects.toThrow(/'2'.* to deeply equal/)
}, 120_000)

test("the mended service charges each order once", () => chargesEachOrderOnce(""), 120_000)
