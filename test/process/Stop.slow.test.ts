/**
 * SIGTERM: a node that shuts down answers the requests that it has begun.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo } from "./Cluster.ts"
import { Load } from "./Load.ts"
import { Refusal } from "./RespClient.ts"

const A_WHILE = 50
const WAITING = 20

const shared = Cluster.shared()

afterAll(cleanUp)

/** Sends writes to one node, and stops it while it cannot execute them. */
const stopWithWritesUnderWay = async (cluster: Cluster, node: Node) => {
  const others = cluster.others(node)
  const client = await node.connect()
  const witness = await node.connect()
  for (const { program } of others) program.pause()
  const asked = Promise.all(
    Array.from({ length: WAITING }, (_, at) => client.send("SET", `late-${at}`, "v").catch(String))
  )
  while (Number((await raftInfo(witness))["pending_requests"]) < WAITING);
  const ending = node.end("SIGTERM")
  const replies = await asked
  const ended = await ending
  for (const { program } of others) program.resume()
  return { ended, replies }
}

describe("SIGTERM", () => {
  it("stops any node under load with exit code 0, without losing writes", async () => {
    const cluster = await shared()
    const load = new Load(cluster)
    const leader = await cluster.leader()
    for (const node of [leader, ...cluster.others(leader)]) {
      await load.more(A_WHILE)
      assert.deepStrictEqual(await node.end("SIGTERM"), { code: 0, signal: null }, node.id)
      await load.more(A_WHILE)
      await node.start()
    }
    await load.stop()
    const stops = cluster.nodes.map((node) => node.end("SIGTERM"))
    for (const ending of stops) assert.deepStrictEqual(await ending, { code: 0, signal: null })
    await Promise.all(cluster.nodes.map((node) => node.start()))
    await load.verify()
  })

  it("reports unknown outcomes and refuses nothing, on the leader and on a follower", async () => {
    for (const role of ["leader", "follower"]) {
      const cluster = await shared()
      const leader = await cluster.leader()
      const node = role === "leader" ? leader : cluster.others(leader)[0]
      const { ended, replies } = await stopWithWritesUnderWay(cluster, node)
      assert.deepStrictEqual(ended, { code: 0, signal: null })
      const errors = replies.filter((reply) => reply instanceof Refusal)
      assert.isNotEmpty(errors)
      assert.notInclude(replies, "OK")
      for (const { message } of errors) assert.match(message, /^UNKNOWN /)
    }
  })

  it("stops a node even if idle clients are connected", async () => {
    const cluster = await shared()
    const [node] = cluster.nodes
    const client = await node!.connect()
    assert.strictEqual(await client.send("PING"), "PONG")
    assert.deepStrictEqual(await node!.end("SIGTERM"), { code: 0, signal: null })
  })
})
