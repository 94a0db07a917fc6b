/**
 * Reads in the mode `local` at real processes: what they return, and what read leases cost writes.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { cpSync } from "node:fs"
import { join } from "node:path"
import type { Status } from "../../src/promise/Members.ts"
import { LENGTH_HEARTBEATS } from "../../src/raft/reads/ReadGrants.ts"
import { installIn } from "../applications/ApplicationFolder.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { connectLocal, readsFromMemory, readUntilLocal } from "./LocalReads.ts"
import { Program } from "./Program.ts"
import type { RespClient } from "./RespClient.ts"

const A_WHILE = 50

/** The leases are long, so that a wait for one stands out on a busy machine. */
const HEARTBEAT_MILLIS = 700
const LEASE_MILLIS = LENGTH_HEARTBEATS * HEARTBEAT_MILLIS
const flags = ["--heartbeat", `${HEARTBEAT_MILLIS}`, "--election-timeout", `${2 * LEASE_MILLIS}`]

/** A lease is renewed with every heartbeat, so at least this much of it is left at any moment. */
const LEASE_LEFT_MILLIS = LEASE_MILLIS - HEARTBEAT_MILLIS

afterAll(cleanUp)

const millisOf = async (action: () => Promise<unknown>): Promise<number> => {
  const startedAt = performance.now()
  await action()
  return performance.now() - startedAt
}

const set = async (client: RespClient, value: string): Promise<void> =>
  assert.strictEqual(await client.send("SET", "k", value), "OK")

describe("local reads at the Redis port", () => {
  const shared = Cluster.shared({ flags })

  /** A cluster in which `holder` has a read lease, and `reader` has just read under it. */
  const withHolder = async (at: 0 | 1 = 0) => {
    const cluster = await shared()
    const leader = await cluster.agreed()
    const followers = cluster.others(leader)
    const [holder, other] = [followers[at], followers[1 - at]!]
    const [writer, reader] = [await leader.connect(), await connectLocal(holder)]
    await set(writer, "old")
    assert.strictEqual(await readUntilLocal(reader, "k"), "old")
    return { holder, leader, other, reader, writer }
  }

  it("show every acknowledged write at every node, and the writes of their pipeline", async () => {
    const clients = await Promise.all((await shared()).nodes.map(connectLocal))
    await Promise.all(clients.map((client) => readUntilLocal(client, "k")))
    for (let round = 0; round < A_WHILE; round++) {
      const [first, last] = [`first ${round}`, `last ${round}`]
      const pipeline = [["SET", "k", first], ["GET", "k"], ["SET", "k", last], ["GET", "k"]]
      const replies = await clients[round % clients.length]!.sendAll(pipeline)
      assert.deepStrictEqual(replies, ["OK", first, "OK", last])
      for (const client of clients) assert.strictEqual(await client.send("GET", "k"), last)
    }
  })

  it("are reported with their holders by INFO and raftcache status", async () => {
    const { holder, leader, reader, writer } = await withHolder()
    assert.strictEqual((await raftInfo(reader))["read_lease_holders"], holder.id)
    assert.include((await raftInfo(writer))["read_lease_holders"]!.split(","), holder.id)
    const status = new Program(["status", "--json", "--at", `127.0.0.1:${holder.redisPort}`])
    await status.ended
    const fields = JSON.parse(status.standardOutput)
    assert.strictEqual(fields.leader_id, leader.id)
    assert.strictEqual(fields.local_reads_from_memory, await readsFromMemory(reader))
    assert.isAbove(fields.local_reads_from_memory_percent, 0)
  })

  it("do not delay writes when a holder is stopped in order", async () => {
    const { holder, writer } = await withHolder()
    let hasEnded = false
    const ended = holder.end("SIGTERM").finally(() => (hasEnded = true))
    for (let isLast = false; !isLast;) {
      isLast = hasEnded
      assert.isBelow(await millisOf(() => set(writer, "new")), LEASE_LEFT_MILLIS)
    }
    assert.deepStrictEqual(await ended, { code: 0, signal: null })
  })

  it("do not delay a transfer of leadership, and go on under the next leader", async () => {
    const { other, reader, writer } = await withHolder()
    const millis = await millisOf(async () => {
      assert.strictEqual(await writer.send("RAFT", "TRANSFER", other.id), other.id)
      await set(writer, "new")
    })
    assert.isBelow(millis, LEASE_LEFT_MILLIS)
    assert.strictEqual(await reader.send("GET", "k"), "new")
    assert.strictEqual(await readUntilLocal(reader, "k"), "new")
  })

  // Last, and each at another follower: one that has delayed writes gets no lease for a long time.
  it.each([["SIGKILL", 0], ["SIGSTOP", 1]] as const)(
    "delay writes once after %s",
    async (signal, at) => {
      const { holder, reader, writer } = await withHolder(at)
      const { current_term: term } = await raftInfo(writer)
      if (signal === "SIGKILL") await holder.end(signal)
      else holder.program.pause()
      assert.isBelow(await millisOf(() => set(writer, "new")), 2 * LEASE_MILLIS)
      assert.notInclude((await raftInfo(writer))["read_lease_holders"]!.split(","), holder.id)
      for (let count = 0; count < A_WHILE; count++) {
        assert.isBelow(await millisOf(() => set(writer, "new")), LEASE_LEFT_MILLIS)
      }
      assert.strictEqual((await raftInfo(writer))["current_term"], term)
      if (signal === "SIGKILL") return
      // This read is the first thing that the holder finds when it wakes up.
      const waiting = reader.send("GET", "k")
      holder.program.resume()
      assert.strictEqual(await waiting, "new")
    }
  )
})

describe("a holder that is cut off", () => {
  it("does not return a value that the leader has overwritten", async () => {
    const script = join(import.meta.dirname, "../chaos/chaos.mjs")
    const run = new Program(["--cut-holder"], { script })
    assert.strictEqual((await run.ended).code, 0, run.output)
    assert.match(run.output, /gave no stale answer/)
  })
})

const lead = async (cluster: Cluster, node: Node): Promise<void> => {
  const client = await node.connect()
  await eventually(async () => {
    await client.send("RAFT", "TRANSFER", node.id)
    return await cluster.leader(node) === node ? true : undefined
  })
}

describe("local reads of an application", () => {
  const APIS = [["promise", []], ["effect", ["effect"]]] as const

  const call = async <A>({ redisPort }: Node, ...words: ReadonlyArray<string>): Promise<A> =>
    await (await fetch(`http://127.0.0.1:${redisPort}/${words.join("/")}`)).json() as A

  it("are answered by its follower, with every acknowledged write, in both APIs", async () => {
    const cluster = await Cluster.make({ flags, size: 1 + APIS.length })
    const [server, ...members] = cluster.nodes as [Node, ...Array<Node>]
    for (const [at, [api, packages]] of APIS.entries()) {
      const folder = temporaryFolder()
      installIn(folder, packages)
      cpSync(new URL("members", import.meta.url), folder, { recursive: true })
      members[at]!.script = join(folder, `${api}.mjs`)
    }
    await Promise.all([server.start(), ...members.map((each) => each.launch().said(/serves HTTP/))])
    await lead(cluster, server)

    const before = await Promise.all(members.map((each) => call<Status>(each, "status")))
    let round = 0
    await eventually(async () => {
      const value = String(round++)
      assert.isNumber(await call(members[round % members.length]!, "set", "k", value))
      for (const member of members) assert.strictEqual(await call(member, "get", "k"), value)
      // The write that has just been acknowledged may not be applied at the first read.
      for (const member of members) assert.strictEqual(await call(member, "get", "k"), value)
      const after = await Promise.all(members.map((each) => call<Status>(each, "status")))
      const isLocal = ({ id, localReads, readLeaseHolders, role }: Status, at: number) =>
        role === "Follower" && readLeaseHolders!.includes(id) &&
        localReads!.fromMemory >= before[at]!.localReads!.fromMemory + A_WHILE
      return after.every(isLocal) ? true : undefined
    })
    await cluster.stop("SIGKILL")
  })
})
