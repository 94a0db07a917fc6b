/** The figures of real nodes, as INFO and `raftcache members` show them. */
import { afterEach, expect, it } from "@effect/vitest"
import { setTimeout } from "node:timers/promises"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const info = async (node: Node): Promise<Readonly<Record<string, string>>> => {
  const text = String(await node.ask((client) => client.send("INFO", "all")))
  return Object.fromEntries(text.split("\r\n").map((line) => line.split(/:(.*)/, 2)))
}

const shows = (node: Node, field: string, holds: (value: string) => boolean) =>
  eventually(async () => {
    const value = (await info(node))[field]
    return value !== undefined && holds(value) ? true : undefined
  }, () => [`${node.id} does not show the expected ${field}`])

const members = async (node: Node, ...flags: ReadonlyArray<string>): Promise<string> => {
  const program = new Program(["members", "--at", `127.0.0.1:${node.redisPort}`, ...flags])
  await program.ended
  return program.standardOutput
}

const longestMicros = (percentiles = ""): number => Number(/p99\.9=(.*)/.exec(percentiles)?.[1])

it("shows a dead node as dead at the leader and at a follower, until it is back", async () => {
  const cluster = await Cluster.start()
  const leader = await cluster.agreed()
  const [dead, follower] = cluster.others(leader)
  await dead.end("SIGKILL")
  for (const node of [leader, follower]) {
    await shows(node, `member_${dead.id}`, (value) => value.includes("connected=0"))
    await shows(node, `member_${follower.id}`, (value) => value.includes("connected=1"))
    const down = (await members(node)).split("\n").filter((line) => line.includes("DOWN"))
    expect(down).toEqual([expect.stringMatching(`^  ${dead.id} .* voter, DOWN`)])
  }
  expect(JSON.parse(await members(follower, "--json")).members)
    .toMatchObject(cluster.nodes.map((node) => ({ id: node.id, connected: node === dead ? 0 : 1 })))
  await dead.start()
  await shows(follower, `member_${dead.id}`, (value) => value.includes("connected=1"))
})

it("shows the disk, the snapshots and a pause of the process", async () => {
  const cluster = await Cluster.start({ size: 1 })
  const node = await cluster.leader()
  const client = await node.connect()
  await client.send("SET", "a", "1")
  await client.send("RAFT", "SNAPSHOT")
  const fields = await info(node)
  expect(fields).toMatchObject({ has_leader: "1", leader_changes: "1", snapshots_created: "1" })
  expect(Number(fields["disk_free_bytes"])).toBeGreaterThan(0)
  expect(Number(fields["disk_free_bytes"])).toBeLessThan(Number(fields["disk_size_bytes"]))
  for (const field of ["sync_percentiles_usec", "commit_percentiles_usec"]) {
    expect(longestMicros(fields[field])).toBeGreaterThan(1)
  }
  // A pause that begins just after the timer has rung delays no timer.
  await eventually(async () => {
    node.program.pause()
    await setTimeout(1_000)
    node.program.resume()
    const delays = (await info(node))["event_loop_delay_percentiles_usec"]
    return longestMicros(delays) > 400_000 || undefined
  })
  client.close()
})
