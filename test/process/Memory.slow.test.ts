/**
 * `--max-memory` in a cluster of three processes: they respect the limit and keep the same keys.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, freePorts, Node as ClusterNode, temporaryFolder } from "./Cluster.ts"
import type { RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"

const LIMIT_BYTES = 1024 * 1024
const flags = ["--max-memory", "1mb", "--max-memory-policy", "allkeys-lru"]

/** Number of keys. Their values exceed the limit several times. */
const KEYS = 4_000
const VALUE = "v".repeat(1_000)
const IN_FLIGHT = 100

afterEach(cleanUp)

const fill = async (client: RespClient, name: string): Promise<void> => {
  for (let at = 0; at < KEYS; at += IN_FLIGHT) {
    const replies = await Promise.all(
      Array.from(
        { length: IN_FLIGHT },
        (_, nth) => client.send("SET", `${name}:${at + nth}`, VALUE)
      )
    )
    assert.deepStrictEqual(replies.filter((reply) => reply !== "OK"), [])
  }
}

const usedBytes = async (client: RespClient): Promise<number> =>
  Number(/used_memory:(\d+)/.exec(String(await client.send("INFO", "memory")))![1])

/** Waits until the node is within the limit. Excess keys are evicted even without writes. */
const settle = async (client: RespClient): Promise<void> => {
  while (await usedBytes(client) > LIMIT_BYTES) await client.send("GET", "nothing")
}

/** All keys, sorted. */
const keysOf = async (node: Node): Promise<ReadonlyArray<string>> => {
  const client = await node.connect()
  await settle(client)
  const keys = await client.send("KEYS", "*") as ReadonlyArray<string>
  client.close()
  return [...keys].sort()
}

describe("a cluster with a memory limit of 1 MiB", () => {
  it("keeps the same keys within the limit on all nodes, even with a new leader", async () => {
    const cluster = await Cluster.start({ flags })
    const first = await cluster.leader()
    const [follower, other] = cluster.others(first)
    const client = await follower.connect()
    await fill(client, "before")
    await settle(client)
    await first.end("SIGKILL")
    await cluster.leader(follower)
    await fill(client, "after")
    await settle(client)
    await first.start()
    const [keys, ...same] = [await keysOf(follower), await keysOf(other), await keysOf(first)]
    assert.deepStrictEqual(same, [keys, keys])
    assert.isAbove(keys!.length, 500)
    // Which of them is left to chance: the times of their last access are whole seconds.
    assert.isTrue(keys!.some((key) => key.startsWith("after:")))
    client.close()
  })

  it("refuses writes on all nodes after the leader's policy is set to noeviction", async () => {
    const cluster = await Cluster.start({ flags })
    const clients = await Promise.all(cluster.nodes.map((node) => node.connect()))
    await fill(clients[0]!, "key")
    for (const client of clients) {
      const set = ["CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "100kb"]
      assert.strictEqual(await client.send(...set), "OK")
    }
    for (const client of clients) {
      assert.deepStrictEqual(
        await client.send("SET", "more", VALUE),
        new Refusal("OOM command not allowed when used memory > 'maxmemory'.")
      )
      assert.strictEqual(await client.send("DEL", "more"), 0)
    }
    for (const client of clients) client.close()
  })
})

describe("a node with a small heap", () => {
  const start = async (): Promise<RespClient> => {
    const [port, redisPort] = await freePorts(2)
    const flags = ["--peers", `n1=127.0.0.1:${port}`]
    const node = new ClusterNode("n1", redisPort!, temporaryFolder(), flags)
    await node.start({ environment: { NODE_OPTIONS: "--max-old-space-size=64" } })
    const client = await node.connect()
    // Wait until it is the leader.
    while (await client.send("GET", "x") instanceof Refusal) continue
    return client
  }

  it("can store several times as much in strings, which are outside of the heap", async () => {
    const client = await start()
    const value = "v".repeat(10_000)
    for (let at = 0; at < 20_000; at += IN_FLIGHT) {
      const sets = Array.from({ length: IN_FLIGHT }, (_, nth) => ["SET", `${at + nth}`, value])
      assert.deepStrictEqual(await client.sendAll(sets), sets.map(() => "OK"))
    }
    assert.strictEqual(await client.send("DBSIZE"), 20_000)
    client.close()
  })

  it("can store several times as much in long hashes, too", async () => {
    const client = await start()
    const value = "v".repeat(200)
    const fields = Array.from({ length: 600 }, (_, at) => [`field:${at}`, value]).flat()
    for (let at = 0; at < 700; at++) {
      assert.strictEqual(await client.send("HSET", `${at}`, ...fields), 600)
    }
    assert.strictEqual(await client.send("DBSIZE"), 700)
    client.close()
  })
})
