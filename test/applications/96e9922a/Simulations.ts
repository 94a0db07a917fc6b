/** Tests ordinary code and Effects on simulated clusters. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { RaftCache } from "raftcache/effect4"
import { ClusterTest } from "raftcache/effect4/testing"
import { connect } from "raftcache/promise"
import { simulate } from "raftcache/promise/testing"

export const run = async (): Promise<void> => {
  await simulate({ seeds: 1, faults: true }, async (cluster) => {
    await cluster.on("web", async () => {
      const cache = await connect({ at: cluster.url, requestTimeout: "1m" })
      await cache.increment("orders")
    })
    await cluster.heal()
    assert.equal(await (await connect(cluster.url)).get("orders"), "1")
  })

  await ClusterTest.run(
    { seeds: 1 },
    Effect.gen(function*() {
      const order = ClusterTest.on("web", RaftCache.command(["INCR", "orders"]))
      yield* order
      yield* ClusterTest.crash(yield* ClusterTest.leader)
      assert.equal(yield* order, 2)
    })
  )
}
