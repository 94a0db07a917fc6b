/** A cron job reads a stale value and closes its client. The next job gets the new value. */
import assert from "node:assert/strict"
import { connect } from "raftcache/promise"
import { simulate } from "raftcache/promise/testing"

export const run = async (): Promise<void> => {
  await simulate({ seeds: 1, nodes: 1, faults: [] }, async (cluster) => {
    const job = async (price: number): Promise<number> => {
      const cache = await connect(cluster.url)
      const load = () => cluster.sleep(500).then(() => price)
      const prices = cache.cached({ prefix: "price:", ttl: "5s", staleFor: "1d", load })
      const found = await prices.get("tea")
      await cache.close()
      return found
    }
    assert.equal(await job(1), 1)
    await cluster.sleep(6_000)
    assert.deepEqual([await job(2), await job(3)], [1, 2])
  })
}
