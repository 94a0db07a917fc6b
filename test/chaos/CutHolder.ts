/**
 * Cuts off a follower that holds a read lease, overwrites a key at the leader, and reads the key at
 * that follower as soon as the write is acknowledged. Exits with 1 if it returns the old value.
 */
import { join } from "node:path"
import type { Node } from "../process/Cluster.ts"
import { connectLocal, readUntilLocal } from "../process/LocalReads.ts"
import type { Reply } from "../process/RespClient.ts"
import { Refusal } from "../process/RespClient.ts"
import { isolated } from "./Faults.ts"
import { FaultyCluster } from "./FaultyCluster.ts"
import { Namespaces } from "./Namespaces.ts"
import { Proxies } from "./Proxies.ts"

const NODES = 3

/** The lease must outlast the start of the tools that cut the links, also on a busy machine. */
const FLAGS = ["--election-timeout", "1600", "--heartbeat", "400"]

const [main = "", folder = "", ...flags] = process.argv.slice(2)
const hasProxies = flags.includes("--proxies")

const expect = (what: string, reply: Reply, expected: string): void => {
  if (reply !== expected) throw new Error(`${what}: ${JSON.stringify(reply)}, not ${expected}`)
}

const trial = async (cluster: FaultyCluster, holder: Node): Promise<void> => {
  const leader = await cluster.agreed()
  const [writer, witness] = [await leader.connect(), await holder.connect()]
  const reader = await connectLocal(holder)
  expect("the first write", await writer.send("SET", "k", "old"), "OK")
  expect("a read under the lease", await readUntilLocal(reader, "k"), "old")
  let read: Promise<Reply> | undefined
  await isolated(cluster, holder, async () => {
    expect("the second write", await writer.send("SET", "k", "new"), "OK")
    read = reader.send("GET", "k")
    // This shows that the holder has not received the write.
    expect("a stale read", await witness.send("RAFT", "READ", "stale", "GET", "k"), "old")
  })
  const reply = await read!
  if (!(reply instanceof Refusal)) expect("the read at the holder", reply, "new")
  console.log(`${holder.id} was cut off and gave no stale answer`)
}

try {
  if (!hasProxies) Namespaces.prepare()
  const network = hasProxies
    ? await Proxies.make(NODES, join(main, "../../test/chaos/Redirect.mjs"))
    : new Namespaces(NODES)
  const cluster = new FaultyCluster(NODES, network, main, folder, FLAGS)
  await cluster.heal()
  for (const holder of cluster.others(await cluster.agreed())) await trial(cluster, holder)
  await cluster.close()
  process.exit(0)
} catch (error) {
  console.error("chaos:", error)
  process.exit(1)
}
