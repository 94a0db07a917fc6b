/**
 * All nodes are restarted one after another, as for an upgrade. Requests of clients that retry must
 * not fail, and no acknowledged write may be lost.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { cleanUp, Cluster } from "./Cluster.ts"
import { Load } from "./RollingLoad.ts"

const A_WHILE = 100

afterEach(cleanUp)

describe("a rolling restart", () => {
  it("causes no failed request for clients that retry, and loses no writes", async () => {
    const cluster = await Cluster.start()
    const load = new Load(cluster)
    for (const node of cluster.nodes) {
      await load.more(A_WHILE)
      assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null })
      await load.more(A_WHILE)
      await node.start()
      await cluster.leader(node)
    }
    await load.more(A_WHILE)
    await load.stop()
    assert.isAbove(load.retries, 0)
    await load.verify()
  })
})
