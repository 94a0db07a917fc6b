/**
 * Authentication of clients, operators and joining nodes. A node without a password serves only its
 * own machine.
 */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"
import { Refusal, RespClient } from "./RespClient.ts"

afterEach(cleanUp)

const MAIN = Path.join(import.meta.dirname, "../../dist/main.js")

const PASSWORD = "pässword with spaces"

/** Starts n1 as a single node with additional flags. */
const alone = async (redisHost: string, ...more: ReadonlyArray<string>) => {
  const folder = temporaryFolder()
  const [peerPort, redisPort] = await freePorts(2)
  const passwordFile = Path.join(folder, "password")
  writeFileSync(passwordFile, `${PASSWORD}\n`)
  const where = ["--peers", `n1=127.0.0.1:${peerPort}`, "--redis", `${redisHost}:${redisPort}`]
  const program = new Program(
    ["--id", "n1", ...where, "--data", Path.join(folder, "n1"), ...more],
    {
      workingFolder: folder
    }
  )
  return { folder, passwordFile, program, redisPort: redisPort! }
}

describe("a node", () => {
  it("without a password does not start if it would serve other machines", async () => {
    const { program } = await alone("0.0.0.0")
    assert.deepStrictEqual(await program.ended, { code: 1, signal: null })
    assert.match(program.output, /--requirepass-file.*--protected-mode no/)
  })

  it("without a password serves other machines with --protected-mode no", async () => {
    const { program } = await alone("0.0.0.0", "--protected-mode", "no")
    await program.said(/ready for Redis clients/)
  })

  it("with an empty users file and no password does not start", async () => {
    const { program } = await alone("127.0.0.1", "--users", "/dev/null")
    assert.deepStrictEqual(await program.ended, { code: 2, signal: null })
    assert.match(program.output, /--users: \/dev\/null lists no users, so clients would need no/)
  })

  it("gets no hash of a placeholder from hash-password", async () => {
    const line = `echo '\${PASSWORD}' | "$0" "$1" hash-password`
    const hash = new Program(["-c", line, process.execPath, MAIN], { command: "sh" })
    assert.deepStrictEqual([(await hash.ended).code, hash.standardOutput], [2, ""])
  })

  it("reads a password and users from files with a byte-order mark and CRLF", async () => {
    const ofNotepad = (text: string) => `\ufeff${text}\r\n`
    const folder = temporaryFolder()
    const [password, users] = [Path.join(folder, "password"), Path.join(folder, "users")]
    writeFileSync(password, ofNotepad(PASSWORD))
    const hash = new Program([
      "-c",
      `"$0" "$1" hash-password <"$2"`,
      process.execPath,
      MAIN,
      password
    ], {
      command: "sh"
    })
    assert.strictEqual((await hash.ended).code, 0, hash.output)
    writeFileSync(users, ofNotepad(`ann ${hash.standardOutput.trim()}`))
    const { program, redisPort } = await alone(
      "127.0.0.1",
      "--requirepass-file",
      password,
      "--users",
      users
    )
    await program.said(/ready for Redis clients/)
    const client = await RespClient.connect(redisPort)
    assert.strictEqual(await client.send("AUTH", PASSWORD), "OK")
    assert.strictEqual(await client.send("AUTH", "ann", PASSWORD), "OK")
  })

  it("with a password accepts only clients, operators and nodes that know it", async () => {
    const { folder, passwordFile, program, redisPort } = await alone(
      "0.0.0.0",
      "--requirepass-file",
      "password"
    )
    await program.said(/ready for Redis clients/)
    const client = await RespClient.connect(redisPort)
    assert.deepStrictEqual(
      await client.send("GET", "a"),
      new Refusal("NOAUTH Authentication required.")
    )
    client.close()

    const status = ["status", "--at", `127.0.0.1:${redisPort}`]
    const stranger = new Program(status)
    assert.strictEqual((await stranger.ended).code, 1)
    assert.include(stranger.output, "NOAUTH")
    const archivist = new Program(["backup", Path.join(folder, "backup"), ...status.slice(1)])
    await archivist.said(/NOAUTH .* --password-file or RAFTCACHE_PASSWORD/)
    const operator = new Program([...status, "--password-file", passwordFile])
    assert.strictEqual((await operator.ended).code, 0, operator.output)

    const [peerPort, joinedPort] = await freePorts(2)
    const where = ["--listen", `127.0.0.1:${peerPort}`, "--redis", `127.0.0.1:${joinedPort}`]
    const data = ["--data", Path.join(folder, "n2")]
    const joined = new Program(
      ["--id", "n2", "--join", `127.0.0.1:${redisPort}`, ...where, ...data],
      { environment: { RAFTCACHE_REQUIREPASS: PASSWORD } }
    )
    await joined.said(/ready for Redis clients/)
  })
})
