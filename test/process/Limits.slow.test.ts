/**
 * The limits of docs/limits.md that protect the memory of a node, tested on a node with a small
 * heap. Requests within each limit are answered, and slightly larger ones are refused.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import * as Net from "node:net"
import { request } from "../redis/RawClient.ts"
import { cleanUp, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import { Refusal } from "./RespClient.ts"

afterEach(cleanUp)

const MEBIBYTE = 1024 * 1024
const BIG = "x".repeat(8 * MEBIBYTE)

const start = async () => {
  const [port, redisPort] = await freePorts(2)
  const node = new Node("n1", redisPort!, temporaryFolder(), ["--peers", `n1=127.0.0.1:${port}`])
  await node.start({ environment: { NODE_OPTIONS: "--max-old-space-size=128" } })
  const client = await node.connect()
  // Wait until it is the leader.
  while (await client.send("SET", "big", BIG) instanceof Refusal) continue
  return { node, client }
}

interface Received {
  readonly sizeBytes: number
  /** The last bytes of the reply. */
  readonly end: string
}

const PONG = "+PONG\r\n"

/** Sends requests on a new connection. Keeps only the end of the replies, which may be long. */
const ask = (port: number, ...requests: ReadonlyArray<ReadonlyArray<string>>): Promise<Received> =>
  new Promise((resolve, reject) => {
    const socket = Net.connect({ host: "127.0.0.1", port })
    let [sizeBytes, end] = [0, ""]
    socket.on("error", reject)
    socket.on("end", () => reject(new Error(`closed after ${sizeBytes} bytes of replies`)))
    socket.on("data", (bytes: Buffer) => {
      sizeBytes += bytes.length
      end = (end + bytes.subarray(-END_BYTES).toString("latin1")).slice(-END_BYTES)
      if (!end.endsWith(PONG)) return
      socket.destroy()
      resolve({ sizeBytes: sizeBytes - PONG.length, end: end.slice(0, -PONG.length) })
    })
    for (const words of [...requests, ["PING"]]) socket.write(request(...words), "latin1")
  })

const END_BYTES = 300

const times = (count: number, ...words: ReadonlyArray<string>) =>
  Array.from({ length: count }, () => words)

describe("a node with a heap of 128 MB", () => {
  it("answers requests within each limit, refuses larger ones, and continues", async () => {
    const { client, node } = await start()
    const exec = (requests: ReadonlyArray<ReadonlyArray<string>>) =>
      ask(node.redisPort, ["MULTI"], ...requests, ["EXEC"])

    // The reply of a transaction has no limit, because it is produced as fast as the client reads
    // it.
    const values = await exec(times(100, "GET", "big"))
    assert.isAbove(values.sizeBytes, 800 * MEBIBYTE)
    assert.match(values.end, /xxx\r\n$/)

    // Long reads in a transaction: 1,024.
    const LONG_BYTES = 64 * 1024 + 1
    await client.send("SET", "long", "x".repeat(LONG_BYTES))
    const counts = (count: number) => times(count, "BITCOUNT", "long")
    assert.match((await exec(counts(1_024))).end, new RegExp(`(:${4 * LONG_BYTES}\r\n){9}$`))
    assert.match((await exec(counts(1_025))).end, /-EXECABORT .* the reads of this .*\r\n$/)

    // Bytes copied by writes in a transaction: 64 MiB besides the longest. A copied value counts
    // one eighth.
    const copies = (count: number) => times(count, "COPY", "big", "copy", "REPLACE")
    assert.include((await exec(copies(64))).end, ":1\r\n".repeat(64))
    assert.match((await exec(copies(65))).end, /-EXECABORT .* would copy too many bytes .*\r\n$/)

    // Size of a reply: 512 MiB.
    const reply = (count: number) =>
      ask(node.redisPort, ["MGET", ...Array.from({ length: count }, () => "big")])
    assert.isAbove((await reply(64)).sizeBytes, 512 * MEBIBYTE)
    assert.match((await reply(65)).end, /^-ERR the reply would have more .*\r\n$/)

    // Sizes of a key and a value.
    const name = "k".repeat(64 * 1024)
    assert.strictEqual(await client.send("SET", name, "v"), "OK")
    assert.instanceOf(await client.send("SET", `${name}k`, "v"), Refusal)
    assert.instanceOf(await client.send("APPEND", "big", "x"), Refusal)
    assert.strictEqual(await client.send("DBSIZE"), 4)
    client.close()
  })
})
