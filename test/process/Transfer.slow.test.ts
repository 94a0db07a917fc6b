/**
 * Leadership transfers on request and before a leader shuts down, while clients write.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo } from "./Cluster.ts"
import { Load } from "./Load.ts"
import { Program } from "./Program.ts"

const A_WHILE = 50

/** The timeout is so long that a busy machine does not cause an election. */
const shared = Cluster.shared({ flags: ["--election-timeout", "1000"] })

afterAll(cleanUp)

const raftcache = async (node: Node, ...words: ReadonlyArray<string>) => {
  const program = new Program([...words, "--at", `127.0.0.1:${node.redisPort}`])
  const { code } = await program.ended
  return { code, text: program.output }
}

const termOf = async (node: Node): Promise<number> =>
  Number((await raftInfo(await node.connect()))["current_term"])

describe("raftcache transfer", () => {
  it("transfers leadership through any node, without losing writes under load", async () => {
    const cluster = await shared()
    const load = new Load(cluster)
    await load.more(A_WHILE)
    const first = await cluster.leader()
    const [second, third] = cluster.others(first)
    assert.deepStrictEqual(await raftcache(third!, "transfer", second!.id), {
      code: 0,
      text: `${second!.id} is the leader now\n`
    })
    await load.more(A_WHILE)
    const { code, text } = await raftcache(second!, "transfer", "--json")
    assert.strictEqual(code, 0)
    const { leader } = JSON.parse(text) as { leader: string }
    assert.notStrictEqual(leader, second!.id)
    const status = JSON.parse((await raftcache(first, "status", "--json")).text) as object
    assert.propertyVal(status, "leader_id", leader)
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })

  it("explains a failure and exits with code 1, or with code 2 for invalid flags", async () => {
    const cluster = await shared()
    const leader = await cluster.leader()
    const nobody = await raftcache(leader, "transfer", "n9")
    assert.deepStrictEqual(nobody, {
      code: 1,
      text: "raftcache: n9 is not a voting member. Choose one of n1, n2, n3\n"
    })
    assert.strictEqual((await raftcache(leader, "transfer", "n1", "n2")).code, 2)
  })
})

describe("SIGTERM for a leader", () => {
  it("causes a single election, without an election timeout", async () => {
    const cluster = await shared()
    const leader = await cluster.leader()
    const [other] = cluster.others(leader)
    const load = new Load(cluster)
    await load.more(A_WHILE)
    const term = await termOf(other!)
    await leader.end("SIGTERM")
    await load.more(A_WHILE)
    assert.strictEqual(await termOf(other!), term + 1)
    await leader.start()
    await load.stop()
    await load.verify()
  })
})
