/** A real node that is started on an old copy of its data folder is refused, with the recipe. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { cpSync, rmSync, statSync } from "node:fs"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"

afterEach(cleanUp)

/** Copies the folder of the node. Returns a function that puts the copy in its place. */
const copyFolder = ({ folder }: Node): () => void => {
  const copy = `${temporaryFolder()}/copy`
  cpSync(folder, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() })
  return () => {
    rmSync(folder, { recursive: true })
    cpSync(copy, folder, { recursive: true })
  }
}

const send = async (node: Node, ...words: ReadonlyArray<string>) => {
  const client = await node.connect()
  return await client.send(...words).finally(() => client.close())
}

const refusal = ({ id }: Node): RegExp =>
  new RegExp(`level=ERROR.*folder of ${id} went back in time.*raftcache (--id NEW .* --data EMPTY)`)

describe("a node on an old copy of its folder", () => {
  it("is refused by nodes that have met a later process, and can be replaced", async () => {
    const cluster = await Cluster.start()
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node]
    await n3.end("SIGTERM")
    const restore = copyFolder(n3)
    await n3.start()
    // n2 meets the later process, because it needs it for a majority.
    await n1.end("SIGTERM")
    assert.strictEqual(await send(n2, "SET", "balance", "old"), "OK")
    await n1.start()
    await n2.end("SIGTERM")
    assert.strictEqual(await send(n1, "SET", "balance", "new"), "OK")
    await Promise.all([n1.end("SIGKILL"), n3.end("SIGKILL")])
    restore()

    // n2 and n3 both lack the write. The second time, n3 has more starts than n2 has counted.
    n2.launch()
    for (let starts = 0; starts < 2; starts++) {
      await n3.launch().said(refusal(n3))
      await n3.end("SIGKILL")
    }
    const [, command] = await n2.program.said(refusal(n3))
    await n1.start()
    cluster.forget(n3)
    const n4 = await cluster.advised("n4", n1, command!)
    await n4.start()
    assert.strictEqual(await send(n4, "GET", "balance"), "new")
  })

  it("is refused by a leader to which it has acknowledged more than it holds", async () => {
    const cluster = await Cluster.start({ flags: ["--election-timeout", "2000"] })
    const leader = await cluster.leader()
    const [follower, other] = cluster.others(leader)
    await leader.raised()
    const client = await leader.connect()
    await other.end("SIGTERM")
    // A copy of a running node: its next process is a legitimate successor.
    const restore = copyFolder(follower)
    assert.strictEqual(await client.send("SET", "key", "value"), "OK")
    await other.start()
    await follower.end("SIGKILL")
    restore()

    await follower.launch().said(refusal(follower))
    await leader.program.said(/level=ERROR.* has acknowledged the entries up to \d+, but no longer/)
    assert.strictEqual(await client.send("GET", "key"), "value")
    client.close()
  })
})
