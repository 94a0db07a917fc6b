/**
 * A node with a low limit of open files refuses clients so that it can still write its log, and
 * logs the number of clients that it accepts.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { join } from "node:path"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"
import { Refusal, RespClient } from "./RespClient.ts"

const MAIN = join(import.meta.dirname, "../../dist/main.js")
const FILES = 200

/** More than one log segment, so that the node opens files while all clients are connected. */
const VALUES = 10
const VALUE_BYTES = 8 * 1024 * 1024

afterEach(cleanUp)

describe("a node with a low limit of open files", () => {
  it("accepts fewer clients, says so, and still writes its log", async () => {
    const [peerPort, redisPort] = await freePorts(2)
    const node = ["--id", "n1", "--peers", `n1=127.0.0.1:${peerPort}`, "--data", temporaryFolder()]
    const redis = ["--redis", `127.0.0.1:${redisPort}`]
    const program = new Program(
      ["-c", `ulimit -n ${FILES}; exec "$@"`, "sh", process.execPath, MAIN, ...node, ...redis],
      { command: "sh" }
    )
    await program.said(/ready for Redis clients/)
    const [, told] = await program.said(/accepts at most (\d+) Redis clients instead of 10000/)
    const active = await RespClient.connect(redisPort!)
    assert.deepStrictEqual(await active.send("CONFIG", "GET", "maxclients"), ["maxclients", told!])

    const idle = await Promise.all(
      Array.from({ length: FILES }, () => RespClient.connect(redisPort!))
    )
    const replies = await Promise.all(
      idle.map((client) => client.send("PING").catch(() => new Refusal("closed")))
    )
    assert.lengthOf(replies.filter((reply) => reply === "PONG"), Number(told) - 1)

    const value = "v".repeat(VALUE_BYTES)
    for (let at = 0; at < VALUES; at++) {
      assert.strictEqual(await active.send("SET", `key-${at}`, value), "OK")
    }
    assert.notInstanceOf(await active.send("RAFT", "SNAPSHOT"), Refusal)
    assert.deepStrictEqual(await program.signal("SIGTERM"), { code: 0, signal: null })
  })

  it("accepts as many clients as --max-clients allows", async () => {
    const [peerPort, redisPort] = await freePorts(2)
    const node = ["--id", "n1", "--peers", `n1=127.0.0.1:${peerPort}`, "--data", temporaryFolder()]
    const program = new Program(
      [...node, "--redis", `127.0.0.1:${redisPort}`, "--max-clients", "1"]
    )
    await program.said(/ready for Redis clients/)
    const first = await RespClient.connect(redisPort!)
    assert.deepStrictEqual(await first.send("CONFIG", "GET", "maxclients"), ["maxclients", "1"])
    const second = await RespClient.connect(redisPort!)
    // The error reply may be lost when the connection is closed right after it.
    const refusal = new Refusal("ERR max number of clients reached")
    assert.deepStrictEqual(await second.send("PING").catch(() => refusal), refusal)
  })
})
