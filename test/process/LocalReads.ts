/**
 * Clients that read in the mode `local`, for the tests of real processes and the chaos test.
 */
import { setTimeout } from "node:timers/promises"
import type { Node } from "./Cluster.ts"
import { raftInfo } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import type { Reply, RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"

const PACE_MILLIS = 10

export const connectLocal = async (node: Node): Promise<RespClient> => {
  const client = await node.connect()
  await client.send("RAFT", "READS", "local")
  return client
}

/** Number of reads that the client's node has answered from its own memory. */
export const readsFromMemory = async (client: RespClient): Promise<number> =>
  Number((await raftInfo(client))["local_reads_from_memory"])

/** Reads `key` until the node answers by itself, which a follower does once it holds a lease. */
export const readUntilLocal = (client: RespClient, key: string): Promise<Reply> =>
  eventually(async () => {
    const before = await readsFromMemory(client)
    const reply = await client.send("GET", key)
    return await readsFromMemory(client) > before ? reply : undefined
  }, () => [`no read of ${key} was local`])

/**
 * Counts a key up, and reads it in the mode `local` at every node, through all restarts. `stop`
 * resolves with the number of reads, and with those that lacked an acknowledged write.
 */
export const watchLocalReads = (nodes: ReadonlyArray<Node>) => {
  let isOver = false
  let acknowledged = 0
  const seen = { reads: 0, outdated: [] as Array<string> }
  const use = async (node: Node, client: RespClient, writes: boolean): Promise<void> => {
    const least = acknowledged
    const reply = await client.send(writes ? "INCR" : "GET", "counted")
    if (reply instanceof Refusal) return
    if (writes) return void (acknowledged = Math.max(acknowledged, Number(reply)))
    seen.reads++
    if (Number(reply) < least) seen.outdated.push(`${node.id}: ${String(reply)} after ${least}`)
  }
  const repeat = async (node: Node, writes: boolean): Promise<void> => {
    let client: RespClient | undefined
    for (; !isOver; await setTimeout(PACE_MILLIS)) {
      try {
        await use(node, client ??= await connectLocal(node), writes)
      } catch {
        client = undefined
      }
    }
    client?.close()
  }
  const all = nodes.flatMap((node) => [repeat(node, false), repeat(node, true)])
  return {
    stop: async () => {
      isOver = true
      await Promise.all(all)
      return seen
    }
  }
}
