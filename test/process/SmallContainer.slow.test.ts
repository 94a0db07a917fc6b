/** A node with a small heap, which is told that its container is small. No client ends it. */
import { once } from "node:events"
import * as Net from "node:net"
import { join } from "node:path"
import { afterEach, assert, describe, it } from "vitest"
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, Cluster } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"
import type { RespClient } from "./RespClient.ts"
import { Refusal } from "./RespClient.ts"

const MIB = 1024 * 1024
const shares = MemoryShares.of({ heapBytes: 64 * MIB, machineBytes: 256 * MIB })

const container = (mib: number) => ({
  environment: {
    NODE_OPTIONS: "--max-old-space-size=64 " +
      `--import=data:text/javascript,process.constrainedMemory=()=>${mib * MIB}`
  }
})

type Words = ReadonlyArray<string>

const sockets: Array<Net.Socket> = []

afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy()
  return cleanUp()
})

const start = async (mib = 256) => {
  const node = (await Cluster.start({ size: 1, program: container(mib) })).nodes[0]!
  return { node, client: await node.connect() }
}

const times = <A>(length: number, make: (at: number) => A): Array<A> =>
  Array.from({ length }, (_, at) => make(at))

const text = (length: number): string => "x".repeat(length)

const encode = (words: Words): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`

/** Sends the bytes on a new connection, which reads nothing. */
const stall = async (node: Node, bytes: string): Promise<Net.Socket> => {
  const socket = Net.connect(node.address).on("error", () => {}).pause()
  sockets.push(socket)
  await new Promise((done) => socket.write(bytes, done))
  return socket
}

const figure = async (client: RespClient, name: string): Promise<number> =>
  Number(new RegExp(`^${name}:(\\d+)`, "m").exec(String(await client.send("INFO")))![1])

const reaches = (client: RespClient, name: string, holds: (value: number) => boolean) =>
  eventually(async () => holds(await figure(client, name)) || undefined, () => [name])

/** Writes 1 MB. */
const write = (client: RespClient, batch: number) =>
  client.send("MSET", ...times(125, (at) => [`${125 * batch + at}`, text(8_000)]).flat())

describe("a node in a small container", () => {
  it("refuses writes at its share, says why, and opens in a smaller one", async () => {
    const { client, node } = await start()
    let batch = 0
    while (await write(client, batch) === "OK") assert.isBelow(++batch, 256)
    assert.match((await write(client, batch) as Refusal).message, /^OOM/)
    assert.closeTo(await figure(client, "used_memory"), shares.keysBytes, 2 * MIB)
    assert.isBelow(await figure(client, "used_memory_rss"), 256 * MIB)
    await node.program.said(/that fit the memory of this machine or container/)
    await node.end("SIGTERM")
    await node.start(container(128))
    await node.serves
    const again = await node.connect()
    assert.strictEqual(await again.send("GET", "0"), text(8_000))
    assert.strictEqual(await again.send("DEL", ...times(500, String)), 500)
    assert.instanceOf(await write(again, 0), Refusal)
  })

  it("tracks no more for near caches than its share", async () => {
    const { client, node } = await start()
    const script = join(import.meta.dirname, "members/lookups.mjs")
    await new Program([`127.0.0.1:${node.redisPort}`], { script }).said(/looked up/)
    assert.closeTo(await figure(client, "mem_tracking"), shares.trackingBytes, 5_000)
    assert.isAbove(await figure(client, "near_tracking_keys"), 1_000)
    assert.strictEqual(await client.send("SET", "a", "1"), "OK")
  })

  it("closes those that hold the most of any kind, and forgets them", async () => {
    // The program alone crowds this container, so the share is in force from the start.
    const { client, node } = await start(64)
    await client.send("MSET", "short", text(15_000), "long", text(1_000_000))
    const names = times(9_000, String)
    const prefixes = times(50, (at) => ["PREFIX", `${at}:${text(50_000)}`]).flat()
    const kinds = {
      halfSent: encode(["SET", "a", text(2_000_000)]).slice(0, -1),
      queued: encode(["MULTI"]) + encode(["GET", "a"]).repeat(5_000),
      watched: encode(["WATCH", ...names.slice(0, 3_000)]),
      subscribed: encode(["SUBSCRIBE", ...names.slice(0, 4_000)]),
      blocked: encode(["BLPOP", ...names.slice(0, 3_000), "0"]),
      prefixes: encode(["CLIENT", "TRACKING", "ON", "BCAST", ...prefixes]),
      named: encode(["CLIENT", "SETNAME", text(1_000_000)]),
      unread: encode(["GET", "short"]).repeat(1_000),
      answers: encode(["GETEX", "long", "PERSIST"]).repeat(10)
    }
    for (const [kind, bytes] of Object.entries(kinds)) {
      await client.send("CONFIG", "RESETSTAT")
      for (let count = 0; count < 10; count++) {
        await stall(node, bytes)
        assert.strictEqual(await client.send("SET", "a", "1"), "OK", kind)
      }
      await eventually(
        async () => await figure(client, "evicted_clients") || undefined,
        () => [kind]
      )
      await client.send("CLIENT", "KILL", "SKIPME", "yes")
      await reaches(client, "mem_clients_normal", (bytes) => bytes === 0)
    }
    await node.program.said(/closed the connection of .* to free memory/)
  })

  it("closes readers whose long replies keep replaced values", async () => {
    const { client, node } = await start()
    for (let round = 0; await figure(client, "evicted_clients") === 0; round++) {
      assert.isBelow(round, 12)
      for (let batch = 0; batch < 24; batch++) await write(client, batch)
      await once(await stall(node, encode(["MGET", ...times(3_000, String)])), "readable")
    }
    await node.program.said(/large reply/)
  })

  it("outlives a message that matches many patterns with many sets", async () => {
    const { client, node } = await start(512)
    const patterns = times(6_000, (at) => `${"[a]".repeat(80)}[a${at}]`)
    await stall(node, encode(["PSUBSCRIBE", ...patterns])).then((socket) => socket.resume())
    await reaches(client, "pubsub_patterns", (count) => count === patterns.length)
    await client.send("PUBLISH", "a".repeat(81), text(15_000))
    await reaches(client, "pubsub_patterns", (count) => count === 0)
    await node.program.said(/bytes of messages wait in its output buffer/)
  })

  it("bounds short writes that store much, in a transaction, a script or a pipeline", async () => {
    const { client } = await start()
    await client.send("SET", "long", text(MIB))
    const copies = times(60, (at) => ["COPY", "long", `${at}`])
    const replies = await client.sendAll([["MULTI"], ...copies, ["EXEC"]])
    assert.match((replies.at(-1) as Refusal).message, /^EXECABORT.* OOM/)
    const script = "for i = 1, 1e5 do redis.call('copy', 'long', i) end"
    assert.match((await client.send("EVAL", script, "0") as Refusal).message, /more memory/)
    assert.strictEqual(await client.send("DBSIZE"), 1)
    await client.sendAll(times(1_000, (at) => ["SETRANGE", `${at}`, `${MIB}`, "x"]))
    assert.closeTo(await figure(client, "used_memory"), shares.keysBytes, 2 * MIB)
  })

  it("keeps its slow log within its share", async () => {
    const { client } = await start()
    await client.send("CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "1000000")
    await client.sendAll(times(1_000, () => ["EXISTS", ...times(30, () => text(128))]))
    assert.isBelow(Number(await client.send("SLOWLOG", "LEN")), shares.slowLogBytes / (30 * 128))
  })
})
