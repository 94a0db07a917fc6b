import { afterEach, assert, it } from "vitest"
import { cleanUp, Cluster } from "./Cluster.ts"

afterEach(cleanUp)

/** More than a leader keeps of its log after a snapshot. */
const MEGABYTES = 80

it("a stale read does not see the empty store of a node that loads a snapshot", async () => {
  const cluster = await Cluster.start()
  const leader = await cluster.leader()
  const follower = cluster.others(leader)[0]!
  const [writer, before] = [await leader.connect(), await follower.connect()]
  await before.send("SET", "old", "1")
  await before.send("RAFT", "SNAPSHOT")
  await follower.end("SIGKILL")
  for (let at = 0; at < MEGABYTES; at++) await writer.send("SET", `${at}`, "x".repeat(1_000_000))
  await writer.send("RAFT", "SNAPSHOT")
  await follower.start()
  const reader = await follower.connect()
  await reader.send("RAFT", "READS", "stale")
  const sizes = new Set<unknown>()
  while (!sizes.has(1 + MEGABYTES)) sizes.add(await reader.send("DBSIZE"))
  assert.notInclude([...sizes], 0)
})
