/**
 * `raftcache dev` as a process.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { existsSync } from "node:fs"
import * as Net from "node:net"
import { join } from "node:path"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"
import { RespClient } from "./RespClient.ts"

const WANTED_PORT = 6379

/** A module that makes stdin look like a terminal, on which `q` is pressed at once. */
const PRESSES_Q = `data:text/javascript,${
  encodeURIComponent(`
    const stdin = Object.assign(process.stdin, { isTTY: true, setRawMode() {} })
    stdin.on("newListener", (event) => {
      if (event === "keypress") setImmediate(() => stdin.emit(event, "q", {}))
    })`)
}`

afterEach(cleanUp)

/** Resolves with the ports of all nodes. */
const ready = async (program: Program): Promise<ReadonlyArray<number>> => {
  const [, first, others] = await program.said(
    /redis:\/\/127\.0\.0\.1:(\d+)(?: {2}\(([\d, ]+): any)?/
  )
  await program.said(/stop {3}Ctrl-C/)
  return [first, ...(others ?? "").split(", ")].filter((port) => port !== "").map(Number)
}

describe("raftcache dev", () => {
  it("runs three nodes that serve clients, keeps their data, and ends on SIGTERM", async () => {
    const workingFolder = temporaryFolder()
    for (const kept of [null, "value"]) {
      // An operator's shell may export the login of the tools.
      const environment = { RAFTCACHE_PASSWORD: "of another cluster" }
      const program = new Program(["dev"], { environment, workingFolder })
      const ports = await ready(program)
      assert.strictEqual(ports.length, 3)
      assert.match(program.output, /^raftcache \S+ {2}3 nodes {2}ready in \d+ ms {2}leader n[123] /)
      const clients = await Promise.all(ports.map((port) => RespClient.connect(port)))
      for (const client of clients) assert.strictEqual(await client.send("GET", "key"), kept)
      assert.strictEqual(await clients[0]!.send("SET", "key", "value"), "OK")
      for (const client of clients) assert.strictEqual(await client.send("GET", "key"), "value")
      assert.deepStrictEqual(await program.signal("SIGTERM"), { code: 0, signal: null })
    }
  })

  it("serves the status page of each node with --http, and prints the addresses", async () => {
    const program = new Program(["dev", "--memory", "--nodes", "2", "--http", "127.0.0.1:0"])
    const [, ...urls] = await program.said(/page +(\S+) +(\S+)\n/)
    for (const [at, url] of urls.entries()) {
      assert.match(await (await fetch(url)).text(), new RegExp(`node n${at + 1} [^]*keys: \\d`))
    }
  })

  it("quits on q, and does not report the loss of the leader that this causes", async () => {
    const environment = { NODE_OPTIONS: `--import=${PRESSES_Q}` }
    const program = new Program(["dev"], { environment, workingFolder: temporaryFolder() })
    assert.deepStrictEqual(await program.ended, { code: 0, signal: null })
    assert.match(program.standardOutput, /q quit .*\n$/)
  })

  it("keeps no data with --memory, and avoids ports that are in use", async () => {
    const workingFolder = temporaryFolder()
    const occupier = Net.createServer()
    // It does not matter if another process uses it already.
    await new Promise<void>((resolve) => {
      occupier.once("error", () => resolve())
      occupier.listen(WANTED_PORT, "127.0.0.1", resolve)
    })
    const program = new Program(["dev", "--memory", "--nodes", "1"], { workingFolder })
    const [port, ...none] = await ready(program)
    assert.deepStrictEqual(none, [])
    assert.notStrictEqual(port, WANTED_PORT)
    const client = await RespClient.connect(port!)
    assert.strictEqual(await client.send("SET", "key", "value"), "OK")
    assert.deepStrictEqual(await client.send("WAITAOF", "0", "0", "0"), [0, 0])
    assert.deepStrictEqual(await program.signal("SIGINT"), { code: 0, signal: null })
    assert.isFalse(existsSync(join(workingFolder, "data")))
    occupier.close()
  })

  it("serves clients from --port on, and refuses to start if such a port is in use", async () => {
    const [wanted] = await freePorts(1)
    const words = ["dev", "--memory", "--nodes", "1", "--port", String(wanted)]
    const program = new Program(words)
    assert.deepStrictEqual(await ready(program), [wanted!])
    const second = new Program(words)
    assert.deepStrictEqual(await second.ended, { code: 1, signal: null })
    assert.include(second.output, `port ${wanted} of 127.0.0.1 is already in use (EADDRINUSE)`)
    assert.deepStrictEqual(await program.signal("SIGINT"), { code: 0, signal: null })
  })
})
