/** Tests a whole service on simulated clusters. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { ClusterTest } from "raftcache/effect4/testing"
import { connect } from "raftcache/promise"
import { entry, simulate } from "raftcache/promise/testing"
import type { EntryOptions } from "raftcache/promise/testing"

const file = new URL("./Server.js", import.meta.url)
const options: EntryOptions = { env: { COUNTER: "orders" }, shared: [] }

const order = async (url: string): Promise<string> => (await fetch(url)).text()

export const run = async (): Promise<void> => {
  const server = await entry(file, options)
  await simulate({ seeds: 1, faults: ["outage"], shrinkRuns: 5 }, async (cluster) => {
    cluster.launch("web", server)
    await cluster.sleep("2m")
    await cluster.heal()
    assert.equal(await order(await cluster.listening("web", 3000)), "1")
    assert.equal(await (await connect(cluster.url)).get("orders"), "1")
  })

  const program = await ClusterTest.entry(file, options)
  await ClusterTest.run(
    { seeds: 1, shrinkRuns: 5 },
    Effect.gen(function*() {
      yield* ClusterTest.launch("web", program)
      const url = yield* ClusterTest.listening("web")
      assert.equal(yield* Effect.promise(() => order(url)), "1")
    })
  )
}
