/** Long scripts and long writes on real processes: none of them stops a node or its leader. */
import { afterEach, assert, describe, expect, it } from "@effect/vitest"
import { onTestFinished } from "vitest"
import { sha1 } from "../../src/base/bytes/Sha1.ts"
import { connect } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, raftInfo } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import * as Http from "./Http.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const HEAP_MEBIBYTES = 128

const ENDLESS = "while true do redis.call('incr', 'count') end"

const GREEDY = [
  "local t = {} while true do t[#t + 1] = {} end",
  "local t = {} while true do t[#t + 1] = string.rep('0', 30) end",
  "local t, i = {}, 0 while true do i = i + 1 t['k' .. i] = i end",
  "local s = 'x' while true do s = s .. s end",
  "local t = {} while true do t[#t + 1] = redis.call('get', 'long') end",
  "local t = {} while true do t[#t + 1] = redis.call('hgetall', 'hash') end",
  "local i = 0 while true do i = i + 1 redis.call('set', i, i) end",
  "local t = {} for i = 1, 60 do t = {t, t} end return t",
  "local t = {1, 2, 3, 4, 5, 6, 7, 8} for i = 1, 60 do t = {t, t} end return t"
]

const ask = async (node: Node, ...words: ReadonlyArray<string>) => {
  const client = await node.connect()
  return client.send(...words).finally(() => client.close())
}

const termOf = async (node: Node) => (await raftInfo(await node.connect()))["current_term"]

const runsScript = (node: Node) =>
  eventually(async () => /running_script:(sha=.*)/.exec(String(await ask(node, "INFO")))?.[1])

const stoppedBy = (reason: RegExp) => ({ message: expect.stringMatching(reason) })

describe("an endless script", () => {
  it("lets clients connect, is named to operators, and ends with its copies", async () => {
    const cluster = await Cluster.start({ flags: Http.ANY_PORT })
    const leader = await cluster.agreed()
    const [follower] = cluster.others(leader)
    const sender = await leader.connect()
    const copies = sender.sendAll(Array.from({ length: 100 }, () => ["EVAL", ENDLESS, "0"]))
    expect(await runsScript(follower)).toMatch(`sha=${sha1(ENDLESS)},seconds=`)
    const read = ask(follower, "GET", "count")

    const operator = await follower.connect()
    expect(await operator.send("AUTH", "default", "any")).toBe("OK")
    expect(await operator.send("HELLO", "2")).toContain("proto")
    expect(await operator.send("PING")).toBe("PONG")
    expect((await Http.get(follower, "/livez"))[0]).toBe(200)
    await leader.program.said(new RegExp(`${sha1(ENDLESS)}, for .* SCRIPT KILL`))
    const doctor = new Program(["doctor", "--at", `127.0.0.1:${follower.redisPort}`])
    expect((await doctor.ended).code).toBe(1)
    expect(doctor.standardOutput).toMatch(new RegExp(`script ${sha1(ENDLESS)}.* SCRIPT KILL`))

    expect(await operator.send("SCRIPT", "KILL")).toBe("OK")
    expect(await copies).toMatchObject(Array(100).fill(stoppedBy(/ended by SCRIPT KILL/)))
    expect(await read).toBeNull()
    expect(await operator.send("SCRIPT", "KILL")).toMatchObject(stoppedBy(/^NOTBUSY/))

    await cluster.stop("SIGKILL")
    await cluster.complete()
    expect(await ask(follower, "GET", "count")).toBeNull()
  })

  it("gets its reply at the limit of CONFIG SET, also through connect()", async () => {
    const { nodes: [node] } = await Cluster.start({ size: 1 })
    expect(await ask(node!, "CONFIG", "SET", "script-time-limit", "6s")).toBe("OK")
    expect(await ask(node!, "CONFIG", "GET", "script-time-limit")).toContain("6000")
    const cache = await connect({ at: `127.0.0.1:${node!.redisPort}`, log: () => {} })
    onTestFinished(cache.close)
    const script = cache.command!(["EVAL", ENDLESS, 0]).catch((error) => error)
    await runsScript(node!)
    const behind = [ask(node!, "INCR", "count"), cache.increment("count")]
    expect((await Promise.all(behind)).toSorted()).toEqual([1, 2])
    expect(await script).toMatchObject(stoppedBy(/limit of time/))
  })
})

describe("writes that cost much", () => {
  it("are not refused for their size, and soon cause a snapshot", async () => {
    const flags = ["--script-time-limit", "300s"]
    const { nodes: [node] } = await Cluster.start({ size: 1, flags })
    const fill = "for i = 1, 600000 do redis.call('zadd', 'z', i, i) end return 1"
    expect(await ask(node!, "EVAL", fill, "0")).toBe(1)
    await ask(node!, "RAFT", "SNAPSHOT")
    const snapshotIndex = async () =>
      /snapshot_index:\d+/.exec(String(await ask(node!, "INFO")))?.[0]
    const before = await snapshotIndex()
    assert.isDefined(before)
    await eventually(async () => {
      expect(await ask(node!, "ZUNIONSTORE", "copy", "1", "z")).toBe(600_000)
      return await snapshotIndex() === before ? undefined : true
    })
  }, 300_000)
})

describe("a cluster that runs scripts", () => {
  it("stops those that are greedy, on small heaps and without an election", async () => {
    const cluster = await Cluster.start({
      flags: ["--election-timeout", "3000"],
      program: { environment: { NODE_OPTIONS: `--max-old-space-size=${HEAP_MEBIBYTES}` } }
    })
    const leader = await cluster.leader()
    const [follower] = cluster.others(leader)
    await ask(leader, "SET", "long", "x".repeat(8 * 1024 * 1024))
    await ask(leader, "HSET", "hash", ...Array.from({ length: 20_000 }, (_, at) => `${at}`))
    const term = await termOf(leader)
    for (const script of GREEDY) {
      const reply = await ask(follower, "EVAL", `redis.call('incr', 'count') ${script}`, "0")
      assert.match(JSON.stringify(reply), /changed nothing: it needed more memory/, script)
      await cluster.agreed()
    }
    const long = "local t = {} for i = 1, 200000 do t[i] = i end return t"
    expect(await ask(leader, "EVAL", long, "0")).toHaveLength(200_000)
    expect(await termOf(leader)).toBe(term)
    await cluster.stop("SIGKILL")
    await cluster.complete()
    for (const node of cluster.nodes) expect(await ask(node, "DBSIZE")).toBe(2)
  }, 300_000)

  it("knows a script on every node, also after a snapshot and a restart", async () => {
    const cluster = await Cluster.start({ flags: ["--script-work-limit", "2mb"] })
    const sha = String(await ask(cluster.nodes[0]!, "SCRIPT", "LOAD", "return ARGV[1] + 1"))
    await cluster.agreed()
    for (const node of cluster.nodes) await ask(node, "RAFT", "SNAPSHOT")
    await cluster.stop("SIGKILL")
    await cluster.complete()
    for (const node of cluster.nodes) {
      expect(Number(await ask(node, "EVALSHA", sha, "0", "1"))).toBe(2)
    }
    expect(JSON.stringify(await ask(cluster.nodes[0]!, "EVAL", ENDLESS, "0")))
      .toContain("limit of 2097152 bytes")
  })
})
