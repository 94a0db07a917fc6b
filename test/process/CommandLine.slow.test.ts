/**
 * The command line: its flags, and its messages for invalid ones.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"
import { RespClient } from "./RespClient.ts"

afterEach(cleanUp)

/** Runs the command until it ends. */
const say = async (words: ReadonlyArray<string>, environment: Record<string, string> = {}) => {
  const program = new Program(words, { environment, workingFolder: temporaryFolder() })
  const { code } = await program.ended
  return { code, output: program.output }
}

const { version } = JSON.parse(
  readFileSync(new URL("../../package.json", import.meta.url), "utf8")
) as { readonly version: string }

describe("the command line", () => {
  it.each(["--version", "-v"])("prints its version: %s", async (flag) => {
    assert.deepStrictEqual(await say([flag]), { code: 0, output: `${version}\n` })
  })

  it.each(["--help", "-h", "help"])("prints its usage: %s", async (word) => {
    const { code, output } = await say([word])
    assert.strictEqual(code, 0)
    assert.match(output, /--peers LIST/)
    assert.match(output, /raftcache dev/)
  })

  it("tells only what can be said of a command: members --help", async () => {
    const { code, output } = await say(["members", "--help"])
    assert.strictEqual(code, 0)
    assert.match(output, /members replace OLD-ID/)
    assert.notMatch(output, /--max-memory/)
  })

  it.each(["--help", "sim --seed 1"])("exits quietly if its output is closed: %s", async (line) => {
    const program = new Program(line.split(" "), { workingFolder: temporaryFolder() })
    program.stopReading()
    assert.strictEqual((await program.ended).code, 141)
    assert.strictEqual(program.output, "")
  })

  it("refuses invalid flags with exit code 2 and a reason", async () => {
    assert.deepStrictEqual(await say(["--id", "n1", "--peers", "n1"]), {
      code: 2,
      output: `raftcache: --peers: "n1" is not id=host:port\nsee raftcache help node\n`
    })
  })

  it("reads flags from environment variables, unless they are given", async () => {
    const [peerPort, redisPort, otherPort] = await freePorts(3)
    const program = new Program(["--redis", `127.0.0.1:${redisPort}`], {
      environment: {
        RAFTCACHE_ID: "n1",
        RAFTCACHE_PEERS: `n1=127.0.0.1:${peerPort}`,
        RAFTCACHE_REDIS: `127.0.0.1:${otherPort}`,
        RAFTCACHE_ELECTION_TIMEOUT: "150"
      },
      workingFolder: temporaryFolder()
    })
    await program.said(new RegExp(`ready .* redis://127\\.0\\.0\\.1:${redisPort}\\b`))
    const client = await RespClient.connect(redisPort!)
    assert.strictEqual(await client.send("SET", "key", "value"), "OK")
    assert.deepStrictEqual(await program.signal("SIGTERM"), { code: 0, signal: null })
  })

  it("exits with code 1 if an address is in use, and names it", async () => {
    const [peerPort, redisPort, otherPeerPort, otherRedisPort] = await freePorts(4)
    const words = (id: string, redis: number, peers: number) => {
      const node = ["--id", id, "--peers", `${id}=127.0.0.1:${peers}`]
      return [...node, "--redis", `127.0.0.1:${redis}`, "--data", temporaryFolder()]
    }
    const first = new Program(words("n1", redisPort!, peerPort!))
    await first.said(/ready/)
    const sameRedis = await say(words("n2", redisPort!, otherPeerPort!))
    assert.strictEqual(sameRedis.code, 1)
    assert.match(
      sameRedis.output,
      new RegExp(`^raftcache: port ${redisPort} .* is already in use`, "m")
    )
    const samePeer = await say(words("n2", otherRedisPort!, peerPort!))
    assert.strictEqual(samePeer.code, 1)
    assert.match(
      samePeer.output,
      new RegExp(`^raftcache: .*nodes on 127\\.0\\.0\\.1:${peerPort}`, "m")
    )
  })
})
