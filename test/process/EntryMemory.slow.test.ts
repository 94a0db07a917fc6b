/** Single requests that handle much data, on a node with a small heap. */
import { afterEach, describe, expect, it } from "@effect/vitest"
import { join } from "node:path"
import { DROPPED } from "../../src/contract/replies/ErrorTexts.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { Program } from "./Program.ts"

afterEach(cleanUp)

const ITEMS = 400_000
const AT_ONCE = 10_000

const program = { environment: { NODE_OPTIONS: "--max-old-space-size=64" } }

const start = async () => {
  const cluster = await Cluster.start({ size: 1, program })
  const node = await cluster.leader()
  const client = await node.connect()
  const exec = async (...requests: ReadonlyArray<ReadonlyArray<string>>) =>
    (await client.sendAll([["MULTI"], ...requests, ["EXEC"]])).at(-1) as Array<unknown>
  const evaluate = (script: string) => client.send("EVAL", script, "0")
  return { client, cluster, evaluate, exec, node }
}

describe("a node with a small heap", () => {
  it("answers a large pop in a transaction, and replays it", async () => {
    const { client, cluster, exec, node } = await start()
    for (let count = 0; count <= ITEMS; count += AT_ONCE) {
      await client.send("RPUSH", "q", ...Array(AT_ONCE).fill("i"))
    }
    expect((await exec(["LPOP", "q", `${ITEMS}`]))[0]).toHaveLength(ITEMS)
    await cluster.stop("SIGKILL")
    await cluster.complete()
    expect(await (await node.connect()).send("LLEN", "q")).toBe(AT_ONCE)
  })

  it("executes a transaction whose reply it cannot hold, and says so", async () => {
    const { client, exec } = await start()
    await client.send("SET", "k", "v".repeat(16_000))
    const reads = Array.from({ length: 5_000 }, () => ["GET", "k"])
    const replies = await exec(...reads, ["SELECT", "1"], ["INCR", "n"])
    expect(replies.at(-1)).toMatchObject({ message: DROPPED })
    expect(await client.send("INCR", "n")).toBe(2)
  })

  it("does not tell its own application that such a request was invalid", async () => {
    const script = join(import.meta.dirname, "members/dropped.mjs")
    await new Program([], { ...program, script }).said(/UnknownOutcome: the request was executed/)
  })

  it("draws from a large hash", async () => {
    const { client } = await start()
    for (let first = 0; first < ITEMS; first += AT_ONCE) {
      const fields = Array.from({ length: AT_ONCE }, (_, at) => [`${first + at}`, ""])
      await client.send("HSET", "h", ...fields.flat())
    }
    expect(await client.send("HRANDFIELD", "h", "-10000")).toHaveLength(10_000)
  })

  it("lists keys whose names exceed its heap", async () => {
    const { client } = await start()
    for (let at = 0; at < 1_000; at++) await client.send("SET", `${at}`.padEnd(60_000), "")
    expect(await client.send("SCAN", "0", "COUNT", "1000")).toHaveLength(2)
  })

  it("lets a script delete many hashes", async () => {
    const { client, evaluate } = await start()
    for (let first = 0; first < 40_000; first += AT_ONCE) {
      await evaluate(`for i = 1, ${AT_ONCE} do redis.call('hset', ${first} + i, 'name', i) end`)
    }
    expect(await client.send("DBSIZE")).toBe(40_000)
    expect(await evaluate("for i = 1, 40000 do redis.call('del', i) end")).toBeNull()
    expect(await client.send("DBSIZE")).toBe(0)
  })

  it("stops a script for what it holds, and not for its garbage", async () => {
    const { evaluate } = await start()
    const wasteful = "local s = ('x'):rep(12e6) for i = 1, 50 do local t = ('y'):rep(4e6) end"
    expect(await evaluate(wasteful)).toBeNull()
    // V8 would allocate each of these strings only when it is read.
    for (
      const lazy of [
        "select(2, pcall(function() error(s) end))",
        "redis.error_reply(s).err",
        "string.format(('%%'):rep(512) .. '%s', s)",
        "struct.pack('s', s)"
      ]
    ) {
      const script = `local s, t = ('x'):rep(5e6), {} for i = 1, 40 do t[i] = ${lazy} end
        for i = 1, 40 do t[i]:byte(5) end`
      expect(JSON.stringify(await evaluate(script))).toContain("it needed more memory")
    }
  })
})
