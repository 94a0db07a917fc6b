/**
 * `kill -9`: no acknowledged write may be lost when processes are killed.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { cleanUp, Cluster } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Load } from "./Load.ts"

/** Acknowledged writes between two kills. Enough to know that the cluster works. */
const A_WHILE = 100

const shared = Cluster.shared()

const syncingLater = Cluster.shared({ flags: ["--sync", "everysec"] })

afterAll(cleanUp)

/** Kills all nodes at once, and starts them again. */
const killAll = async ({ nodes }: Cluster) => {
  await Promise.all(nodes.map((node) => node.end("SIGKILL")))
  await Promise.all(nodes.map((node) => node.start()))
}

describe("a cluster under load", () => {
  it("loses no acknowledged write when its leader is killed five times in a row", async () => {
    const cluster = await shared()
    const load = new Load(cluster)
    await load.more(A_WHILE)
    for (let round = 0; round < 5; round++) {
      const leader = await cluster.leader()
      await leader.end("SIGKILL")
      await load.more(A_WHILE)
      await leader.start()
      await load.more(A_WHILE)
    }
    await load.stop()
    await load.verify()
  })

  it("loses no acknowledged write when all its nodes are killed at once", async () => {
    const cluster = await shared()
    const load = new Load(cluster)
    for (let round = 0; round < 3; round++) {
      await load.more(A_WHILE)
      await killAll(cluster)
    }
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })
})

describe("a cluster that syncs its logs once a second", () => {
  it("loses no acknowledged write when processes are killed", async () => {
    const cluster = await syncingLater()
    const load = new Load(cluster)
    await load.more(A_WHILE)
    const leader = await cluster.leader()
    const info = await (await leader.connect()).send("INFO", "raft")
    assert.match(String(info), /log_sync:everysec/)
    await leader.end("SIGKILL")
    await load.more(A_WHILE)
    await leader.start()
    await load.more(A_WHILE)
    await killAll(cluster)
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })
})

describe("WAITAOF at any node", () => {
  it.each([
    ["always", [1, 1], shared],
    ["everysec", [1, 0], syncingLater]
  ])("in the mode %s replies %j", async (mode, expected, start) => {
    for (const node of (await start()).nodes) {
      const client = await node.connect()
      // A new cluster begins in the mode `always`.
      await eventually(async () =>
        String(await client.send("INFO", "raft")).includes(`log_sync:${mode}`) || undefined
      )
      assert.strictEqual(await client.send("SET", "synced", "1"), "OK")
      assert.deepStrictEqual(await client.send("WAITAOF", "1", "1", "0"), expected)
    }
  })
})
