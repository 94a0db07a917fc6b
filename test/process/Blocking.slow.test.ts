/** Clients that wait in blocking commands at real processes, while nodes and clients fail. */
import { afterAll, describe, expect, it } from "@effect/vitest"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { ConnectionLost, Refusal } from "./RespClient.ts"

afterAll(cleanUp)

const started = Cluster.shared()

const ask = (node: Node, line: string) => node.ask((client) => client.send(...line.split(" ")))

const untilBlocked = (node: Node, count: number) =>
  eventually(
    async () =>
      String(await ask(node, "INFO clients")).includes(`blocked_clients:${count}\r`) || undefined,
    () => [`${node.id} does not have ${count} blocked clients`]
  )

const send = async (node: Node, line: string) => {
  const client = await node.connect()
  const reply = client.send(...line.split(" ")).catch((lost: unknown) => lost)
  return { client, reply }
}

describe("clients that wait", () => {
  it("get each item once, whichever node it was added through", async () => {
    const { nodes } = await started()
    const waiting = await Promise.all(
      nodes.flatMap((node) => Array.from({ length: 20 }, () => send(node, "BLPOP spread 0")))
    )
    for (const node of nodes) await untilBlocked(node, 20)
    const items = waiting.map((_, at) => `item${at}`)
    await Promise.all(items.map((item, at) => ask(nodes[at % 3]!, `RPUSH spread ${item}`)))
    const replies = await Promise.all(waiting.map(({ reply }) => reply))
    expect(replies.map(String).sort()).toEqual(items.map((item) => `spread,${item}`).sort())
    for (const { client } of waiting) client.close()
  })

  it("at followers outlive the leader, with every kind of command", async () => {
    const cluster = await started()
    const leader = await cluster.agreed()
    const [one, other] = cluster.others(leader)
    await ask(leader, "XADD events 1-1 old 1")
    await ask(leader, "XGROUP CREATE events group $")
    const waiting = await Promise.all([
      "BRPOPLPUSH jobs active 0",
      "BZPOPMIN marker 0",
      "XREAD BLOCK 0 STREAMS events $",
      "XREADGROUP GROUP group ann BLOCK 0 STREAMS events >"
    ].map((line) => send(one, line)))
    await untilBlocked(one, 4)
    await leader.end("SIGKILL")
    for (const line of ["LPUSH jobs a", "ZADD marker 1 m", "XADD events 2-1 new 2"]) {
      expect(await ask(other, line)).not.toBeInstanceOf(Refusal)
    }
    const entries = [["events", [["2-1", ["new", "2"]]]]]
    expect(await Promise.all(waiting.map(({ reply }) => reply)))
      .toEqual(["a", ["marker", "m", "1"], entries, entries])
    expect(await ask(other, "LRANGE active 0 -1")).toEqual(["a"])
    for (const { client } of waiting) client.close()
  })

  it("take nothing once they have left", async () => {
    const cluster = await started()
    const [follower] = cluster.others(await cluster.agreed())
    const { client } = await send(follower, "BLPOP left 0")
    await untilBlocked(follower, 1)
    client.close()
    await untilBlocked(follower, 0)
    await ask(follower, "RPUSH left a")
    expect(await ask(follower, "LPOP left")).toBe("a")
  })

  it.each(["stops", "has no leader"])("lose their connection at a node that %s", async (why) => {
    const cluster = await started()
    const [node] = cluster.others(await cluster.agreed())
    const { reply } = await send(node, "BLPOP never 0")
    const ending = reply.catch((error) => error)
    await untilBlocked(node, 1)
    if (why === "stops") await node.end("SIGTERM")
    else await Promise.all(cluster.others(node).map((each) => each.end("SIGKILL")))
    expect(await ending).toBeInstanceOf(ConnectionLost)
  })
})
