/** The table of blocking commands in docs/reference/redis.md, at the Redis port and in `command`. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { connect } from "../../src/promise/index.ts"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Refusal } from "./RespClient.ts"

const usersFile = join(temporaryFolder(), "users")

let single: Node

beforeAll(async () => {
  writeFileSync(usersFile, textOf({ ann: "" }))
  const flags = ["--users", usersFile, "--max-memory", "1000000"]
  single = (await Cluster.make({ size: 1, flags })).nodes[0]!
  await single.start()
  await single.raised()
})
afterAll(cleanUp)

const logIn = async (node: Node, user: string) => {
  const client = await node.connect()
  onTestFinished(() => client.close())
  if (node === single) await client.send("AUTH", user, PASSWORD)
  return { client, send: (line: string) => client.send(...line.split(" ")) }
}

interface Waiting {
  /** The reply, or the code and the message of the error. */
  readonly outcome: Promise<unknown>
  /** Resolves when the call has had the time to see the state of its keys. */
  readonly look: () => Promise<unknown>
  readonly leave: () => Promise<unknown>
}

const atPort = async (node: Node, line: string): Promise<Waiting> => {
  const [{ client, send }, admin] = [await logIn(node, "ann"), await logIn(node, "admin")]
  const untilBlocked = (count: number) =>
    eventually(async () =>
      `${await admin.send("INFO clients")}`.includes(`blocked_clients:${count}`) || undefined
    )
  const outcome = send(line).then(
    (reply) => reply instanceof Refusal ? reply.message : reply,
    () => "closed"
  )
  await untilBlocked(1)
  return { outcome, look: async () => {}, leave: () => (client.close(), untilBlocked(0)) }
}

const inCommand = async (node: Node, line: string): Promise<Waiting> => {
  const cache = await connect({
    at: `127.0.0.1:${node.redisPort}`,
    ...node === single && { user: "ann", password: PASSWORD },
    log: () => {}
  })
  onTestFinished(() => cache.close())
  const outcome = cache.command(line.split(" ")).catch(({ message, reason }) =>
    reason === "OutOfMemory" ? "OOM" : reason === "Stopping" ? "closed" : message
  )
  const look = () => cache.command(["BLPOP", "none", 0.12])
  await look()
  return { outcome, look, leave: () => cache.close() }
}

const ENTRY = [["s", [["1-0", ["f", "v"]]]]]

const GROUP = "XREADGROUP GROUP g ann BLOCK 0 STREAMS stream >"

const error = (code: RegExp) => expect.stringMatching(code)

describe.each([["the Redis port", atPort], ["command", inCommand]])("%s", (_, wait) => {
  const fresh = async () => {
    const { send } = await logIn(single, "admin")
    await send("FLUSHALL")
    await send("XGROUP CREATE stream g $ MKSTREAM")
    return send
  }

  it.each<[string, Array<string>, unknown]>([
    ["BLPOP k l 0", ["SET k text", "RPUSH l a"], ["l", "a"]],
    ["BRPOP k 0", ["SET k text", "DEL k", "RPUSH k a"], ["k", "a"]],
    ["BLMPOP 0 2 k l LEFT", ["ZADD k 1 a", "RPUSH l a"], ["l", ["a"]]],
    ["BZPOPMIN k z 0", ["RPUSH k a", "ZADD z 1 a"], ["z", "a", "1"]],
    ["BZMPOP 0 2 k z MIN", ["SET k text", "ZADD z 1 a"], ["z", [["a", "1"]]]],
    ["BLMOVE k to LEFT LEFT 0", ["SET k text", "DEL k", "RPUSH k a"], "a"],
    ["BRPOPLPUSH k to 0", ["SET to text", "RPUSH k a"], error(/^WRONGTYPE/)],
    ["XREAD BLOCK 0 STREAMS k s $ $", ["SET k text", "XADD s 1 f v"], ENTRY],
    [GROUP, ["XGROUP DESTROY stream g"], error(/^NOGROUP/)],
    [GROUP, ["DEL stream"], error(/^(UNBLOCKED|NOGROUP)/)],
    [GROUP, ["SET stream text"], error(/^UNBLOCKED/)]
  ])("%s, and then %j", async (line, writes, expected) => {
    const send = await fresh()
    const { look, outcome } = await wait(single, line)
    for (const write of writes) await send(write).then(look)
    expect(await outcome).toEqual(expected)
  })

  it("takes nothing after its client has left", async () => {
    const send = await fresh()
    const { leave, outcome } = await wait(single, "BLPOP k 0")
    await leave()
    await send("RPUSH k a")
    expect([await outcome, await send("LPOP k")]).toEqual(["closed", "a"])
  })

  it("refuses a move when the memory is full, and the item stays", async () => {
    const send = await fresh()
    const { outcome } = await wait(single, "BLMOVE k to LEFT LEFT 0")
    await send(`RPUSH k ${"x".repeat(1_100_000)}`)
    expect([await outcome, await send("LLEN k")]).toEqual([error(/^OOM/), 1])
  })

  it("ends the wait when ACL LOAD withdraws the permission", async () => {
    const send = await fresh()
    const { outcome } = await wait(single, "BLPOP k 0")
    const load = (ann: string) => (writeFileSync(usersFile, textOf({ ann })), send("ACL LOAD"))
    await load("+@all ~other")
    expect(await outcome).toMatch(/^NOPERM/)
    await load("")
  })
})

it("both keep waiting when the leader changes, and each pop is applied once", async () => {
  const cluster = await Cluster.start()
  const leader = await cluster.agreed()
  const [one, other] = cluster.others(leader)
  const waiting = [await atPort(one, "BLPOP k 0"), await inCommand(other, "BLPOP k 0")]
  await leader.end("SIGTERM")
  const { send } = await logIn(await cluster.agreed([one, other]), "admin")
  await send("RPUSH k a a b")
  expect(await Promise.all(waiting.map(({ outcome }) => outcome))).toEqual([["k", "a"], ["k", "a"]])
  expect(await send("LRANGE k 0 -1")).toEqual(["b"])
})
