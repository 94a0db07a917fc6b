/**
 * Lease reads and stale reads of real processes: which values they may return.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { cleanUp, Cluster } from "./Cluster.ts"
import { Load } from "./Load.ts"
import type { RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"

const A_WHILE = 50

afterAll(cleanUp)

const inMode = async (client: RespClient, mode: string): Promise<RespClient> => {
  assert.strictEqual(await client.send("RAFT", "READS", mode), mode)
  return client
}

describe("a lease read", () => {
  /** The timeout is so long that a busy machine does not cause an election. */
  const shared = Cluster.shared({ flags: ["--reads", "lease", "--election-timeout", "1000"] })

  it("returns all writes that any node has acknowledged before it", async () => {
    const { nodes } = await shared()
    const writers = await Promise.all(nodes.map((node) => node.connect()))
    const readers = await Promise.all(
      nodes.map(async (node) => inMode(await node.connect(), "lease"))
    )
    for (let round = 0; round < A_WHILE; round++) {
      const value = String(round)
      assert.strictEqual(await writers[round % nodes.length]!.send("SET", "k", value), "OK")
      for (const reader of readers) assert.strictEqual(await reader.send("GET", "k"), value)
      const once = writers.map((writer) => writer.send("RAFT", "READ", "lease", "GET", "k"))
      assert.deepStrictEqual(await Promise.all(once), once.map(() => value))
    }
  })

  it("returns no stale value from a leader that was paused while another was elected", async () => {
    const cluster = await shared()
    const old = await cluster.leader()
    const [other] = cluster.others(old)
    const before = await inMode(await old.connect(), "lease")
    assert.strictEqual(await before.send("SET", "subject", "old"), "OK")
    assert.strictEqual(await before.send("GET", "subject"), "old")
    // Resume it as soon as there is another leader, so that a lease that is too long would be
    // noticed.
    old.program.pause()
    const client = await other.connect()
    while (await client.send("SET", "subject", "new") !== "OK");
    // Some reads are waiting when the old leader wakes up, others arrive then.
    const early = before.sendAll(Array.from({ length: 10 }, () => ["GET", "subject"]))
    old.program.resume()
    const after = await inMode(await old.connect(), "lease")
    const late = after.sendAll(Array.from({ length: 10 }, () => ["GET", "subject"]))
    const reads = [...await early, ...await late]
    const stale = reads.filter((reply) => reply !== "new" && !(reply instanceof Refusal))
    assert.deepStrictEqual(stale, [], "read at the old leader")
  })

  it("returns all acknowledged writes, under load and when the leader is killed", async () => {
    const cluster = await shared()
    const load = new Load(cluster)
    await load.more(A_WHILE)
    const leader = await cluster.leader()
    await leader.end("SIGKILL")
    await load.more(A_WHILE)
    await leader.start()
    await load.more(A_WHILE)
    await load.stop()
    await load.verify()
  })
})

describe("a stale read", () => {
  const shared = Cluster.shared({ flags: ["--reads", "stale"] })

  it("is answered without a majority, while all other reads are refused", async () => {
    const cluster = await shared()
    const [alone, ...others] = cluster.nodes
    const client = await alone!.connect()
    assert.strictEqual(await client.send("SET", "k", "v"), "OK")
    await Promise.all(others.map((node) => node.end("SIGKILL")))
    assert.strictEqual(await client.send("RAFT", "READ", "stale", "GET", "k"), "v")
    const isRefused = async (mode: string) => {
      const reply = await (await alone!.connect()).send("RAFT", "READ", mode, "GET", "k")
      assert.match((reply as Refusal).message, /^(CLUSTERDOWN|TRYAGAIN) /, mode)
    }
    // Each request waits for its whole timeout, so send as many as possible at the same time.
    const refused = isRefused("linearizable")
    await inMode(client, "stale")
    assert.deepStrictEqual(await client.sendAll([["GET", "k"], ["EXISTS", "k", "none"]]), ["v", 1])
    assert.instanceOf(await client.send("SET", "k", "w"), Refusal)
    await refused
    // An isolated leader still has its lease for a while.
    await isRefused("lease")
  })

  it("never goes back in time on one node, and finally shows all writes", async () => {
    const cluster = await shared()
    const clients = await Promise.all(cluster.nodes.map((node) => node.connect()))
    const [writer] = clients
    for (const client of clients) assert.strictEqual(await client.send("RAFT", "READS"), "stale")
    let isOver = false
    const readers = clients.map(async (client) => {
      let last = 0
      while (!isOver) {
        const count = Number(await client.send("GET", "counter"))
        assert.isAtLeast(count, last)
        last = count
      }
    })
    for (let count = 1; count <= 4 * A_WHILE; count++) {
      assert.strictEqual(await writer!.send("INCR", "counter"), count)
    }
    isOver = true
    await Promise.all(readers)
    for (const client of clients) {
      const exact = await client.send("RAFT", "READ", "linearizable", "GET", "counter")
      assert.strictEqual(exact, String(4 * A_WHILE))
      assert.strictEqual(await client.send("GET", "counter"), exact)
    }
  })
})
