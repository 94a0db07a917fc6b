/**
 * SIGSTOP: a process that is paused, as by a debugger, by swapping or by the migration of its
 * virtual machine. It does not know that it was paused.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { setTimeout } from "node:timers/promises"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo } from "./Cluster.ts"
import { Load } from "./Load.ts"
import { Refusal } from "./RespClient.ts"

/** Duration of a pause, much longer than all timeouts of the nodes. */
const PAUSE_MILLIS = 5_000

/** The election timeout is long enough that a busy machine does not cause an election. */
const slowElections = { flags: ["--election-timeout", "1000"] }

const A_WHILE = 50

// Both tests run at the same time, because they mostly wait.
afterAll(cleanUp)

const termAt = async (node: Node): Promise<string | undefined> => {
  const client = await node.connect()
  const { current_term } = await raftInfo(client)
  client.close()
  return current_term
}

const pauseLeader = async () => {
  const cluster = await Cluster.start(slowElections)
  const old = await cluster.leader()
  const [other] = cluster.others(old)
  const before = await old.connect()
  assert.strictEqual(await before.send("SET", "subject", "old"), "OK")
  const load = new Load(cluster)
  await load.more(A_WHILE)
  old.program.pause()
  const paused = setTimeout(PAUSE_MILLIS)
  const client = await other.connect()
  while (await client.send("SET", "subject", "new") !== "OK");
  // Some reads are waiting when the old leader wakes up, others arrive then.
  const early = before.sendAll(Array.from({ length: 10 }, () => ["GET", "subject"]))
  await load.more(A_WHILE)
  await paused
  old.program.resume()
  const after = await old.connect()
  const late = after.sendAll(Array.from({ length: 10 }, () => ["GET", "subject"]))
  const reads = [...await early, ...await late]
  const stale = reads.filter((reply) => reply !== "new" && !(reply instanceof Refusal))
  assert.deepStrictEqual(stale, [], "read at the old leader")
  await load.more(A_WHILE)
  await load.stop()
  await load.verify()
  assert.notStrictEqual(await cluster.leader(old), old)
  assert.strictEqual((await raftInfo(after))["state"], "follower")
}

const pauseFollower = async () => {
  const cluster = await Cluster.start(slowElections)
  const leader = await cluster.leader()
  const [follower] = cluster.others(leader)
  const load = new Load(cluster)
  await load.more(A_WHILE)
  const term = await termAt(leader)
  follower.program.pause()
  await setTimeout(PAUSE_MILLIS)
  follower.program.resume()
  // The follower's clients have waited, and are served again.
  await load.more(A_WHILE)
  await load.stop()
  await load.verify()
  assert.strictEqual(await cluster.leader(follower), leader)
  for (const node of cluster.nodes) assert.strictEqual(await termAt(node), term)
}

describe.concurrent("a paused process", () => {
  it("becomes a follower and returns no stale values, if it was the leader", pauseLeader)
  it("remains a follower and causes no election, if it was a follower", pauseFollower)
})
