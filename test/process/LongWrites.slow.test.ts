/**
 * Transactions with many commands, as some client libraries send them. The cluster must keep its
 * leader, and no client may see a part of a transaction.
 */
import { afterEach, assert, it } from "@effect/vitest"
import { cleanUp, Cluster, raftInfo } from "./Cluster.ts"

afterEach(cleanUp)

const ROUNDS = 2
const KEYS = 50_000
const LAST = `key:${KEYS - 1}`

it("a transaction of 50,000 commands is atomic, and causes no election", async () => {
  const cluster = await Cluster.start({ flags: ["--election-timeout", "1000"] })
  const leader = await cluster.leader()
  const client = await leader.connect()
  const before = await raftInfo(client)
  let isOver = false
  const seen = new Set<string>()
  const watch = async (node: typeof leader, mode: string): Promise<void> => {
    const reader = await node.connect()
    await reader.send("RAFT", "READS", mode)
    while (!isOver) {
      const [first, last] = await reader.send("MGET", "key:0", LAST) as ReadonlyArray<string>
      assert.strictEqual(first, last)
      seen.add(`${node.id} ${first}`)
    }
    reader.close()
  }
  const watching = cluster.nodes.flatMap((node) =>
    ["stale", "linearizable"].map((mode) => watch(node, mode))
  )
  for (let round = 1; round <= ROUNDS; round++) {
    const sets = Array.from({ length: KEYS }, (_, at) => ["SET", `key:${at}`, String(round)])
    const replies = await client.sendAll([["MULTI"], ...sets, ["EXEC"]])
    assert.strictEqual((replies.at(-1) as ReadonlyArray<string>).length, KEYS)
    // Until it is visible on every node.
    const isSeen = () => cluster.nodes.every(({ id }) => seen.has(`${id} ${round}`))
    while (!isSeen()) await client.send("PING")
  }
  isOver = true
  await Promise.all(watching)
  const after = await raftInfo(client)
  assert.strictEqual(after["current_term"], before["current_term"])
  client.close()
})
