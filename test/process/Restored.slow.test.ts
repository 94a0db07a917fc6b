/** The cluster that `restore` makes has log indexes of 16 digits, and still has every feature. */
import { join } from "node:path"
import { afterAll, assert, beforeAll, expect, it } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { restore } from "./Backups.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"

const file = (name: string) => join(temporaryFolder(), name)

const addressOf = ({ redisPort }: Node) => `127.0.0.1:${redisPort}`

const raftcache = async (...words: ReadonlyArray<string>) => {
  const program = new Program(words)
  assert.strictEqual((await program.ended).code, 0, program.output)
  return program.standardOutput
}

let cluster: Cluster
let n1: Node

const operate = (...words: ReadonlyArray<string>) => raftcache(...words, "--at", addressOf(n1))

beforeAll(async () => {
  cluster = await Cluster.start({ size: 1 })
  const backup = file("backup")
  await raftcache("backup", backup, "--at", addressOf(cluster.nodes[0]!))
  await cluster.stop()
  n1 = await restore(backup)
  cluster.nodes = [n1]
  for (const id of ["n2", "n3"]) {
    await (await cluster.joining(id, n1)).start()
    await eventually(async () => (await operate("members")).match(`${id} .*voter`) ?? undefined)
  }
})

afterAll(cleanUp)

it("a change stream resumes at another node, but not after an index that is not exact", async () => {
  const follow = async (node: Node, key: string, after: string | 0) => {
    await using cache = await connect(addressOf(node))
    await cache.set(key, "on")
    const seen = []
    for await (const change of cache.keys.changes("flag:", { after })) {
      if (change._tag === "Synced") return { seen, position: change.position }
      seen.push("key" in change ? change.key : change._tag)
    }
    throw new Error("the stream has ended")
  }
  const { position } = await follow(n1, "flag:a", 0)
  expect(position).toMatch(/\/\d{16}$/)
  expect((await follow(cluster.nodes[1]!, "flag:b", position)).seen).toEqual(["flag:b"])
  await expect(follow(n1, "flag:c", position.replace(/\d+$/, `${2 ** 53}`)))
    .rejects.toMatchObject({ code: "Invalid" })
})

it("Lua compares tokens exactly, but rounds them in a text", async () => {
  await using cache = await connect(addressOf(n1))
  const token = await cache.lease.hold("job", (lease) => lease.token)
  const script = "local n = tonumber(ARGV[1]) return {n + 1, tostring(n), n .. '', cjson.encode(n)}"
  const rounded = expect.stringMatching(/^\d\.\d{1,13}e\+15$/)
  expect(await cache.command(["EVAL", script, "0", `${token}`])).toEqual([
    token + 1,
    rounded,
    rounded,
    rounded
  ])
})

it("a change of the members can expect the index of their configuration", async () => {
  const client = await n1.connect()
  const { index } = JSON.parse(await operate("members", "--json"))
  const remove = (expected: number) => client.send("RAFT", "REMOVE", "n3", "EXPECT", `${expected}`)
  expect(await remove(2 ** 53)).toMatchObject({
    message: expect.stringContaining("not an integer")
  })
  expect(await remove(index - 1)).toMatchObject({ message: expect.stringContaining("outdated") })
  await remove(index)
  expect(await cluster.nodes[2]!.giveUp()).toMatchObject({ code: 3 })
  cluster.forget(cluster.nodes[2]!)
  client.close()
})

it("the commands of an operator work, and print and take exact indexes", async () => {
  const [backup, dump, recovered] = [file("backup"), file("dump.rdb"), file("recovered")]
  const cache = await connect(addressOf(n1))
  await cache.set("kept", "1")
  for (const id of ["n2", "n1"]) expect(await operate("transfer", id)).toContain(id)
  expect(await operate("snapshot")).toMatch(/\b\d{16}\b/)
  await operate("reset-time")
  await operate("backup", backup)
  await operate("export", dump)
  await cache.delete("kept")
  await operate("import", "--from", dump, "--replace", "--ignore-cluster-mode")
  const doctor = new Program(["doctor", "--compare", "--json", "--at", addressOf(n1)])
  await doctor.ended
  expect(JSON.parse(doctor.standardOutput).comparison).toMatchObject({ result: "agree" })
  const revision = await cache.set("mistake", "1")
  expect(JSON.parse(await operate("status", "--json")).commit_index).toBeGreaterThanOrEqual(
    revision
  )
  await cache.close()
  await cluster.stop()

  const onFolder = (words: string) => raftcache(...words.split(" "), "--data", n1.folder)
  await onFolder("wal verify")
  expect(await onFolder(`wal inspect --from ${revision} --to ${revision}`)).toContain("mistake")
  expect(await onFolder("wal replay")).toContain(`${revision}`)
  expect(await onFolder(`wal keys --to ${revision}`)).toContain("mistake")
  expect(await onFolder(`wal keys --to ${revision - 1}`)).not.toContain("mistake")
  await onFolder(`recover --to ${recovered} --before ${revision} --force`)
  const keys = await raftcache("wal", "keys", "--data", recovered)
  expect([keys.includes("kept"), keys.includes("mistake")]).toEqual([true, false])

  await using again = await connect(addressOf(await restore(backup)))
  expect(await again.get("kept")).toBe("1")
  expect(await again.set("later", "1")).toBeGreaterThan(revision)
})
