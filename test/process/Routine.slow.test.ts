/** What scripts and people do with a node: signals, other folders, secrets in wrong places. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { copyFileSync, readFileSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import { connect } from "../../src/promise/index.ts"
import * as Certificates from "../live/Certificates.ts"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import { cleanUp, Cluster, freePorts, Node, temporaryFolder } from "./Cluster.ts"
import * as Http from "./Http.ts"
import { MAIN, Program } from "./Program.ts"
import * as TlsCluster from "./TlsCluster.ts"
import * as Tool from "./Tool.ts"

afterEach(cleanUp)

const fileWith = (text: string): string => {
  const file = Path.join(temporaryFolder(), "file")
  writeFileSync(file, text)
  return file
}

const alone = async (flags: ReadonlyArray<string>, environment = {}): Promise<Node> => {
  const [node] = (await Cluster.make({ size: 1, flags, program: { environment } })).nodes
  await node!.launch().said(/serves requests/)
  return node!
}

describe.runIf(Certificates.hasOpenssl)("SIGHUP", () => {
  it("reads the users and the certificate again, and keeps what it cannot replace", async () => {
    const { caFile, issue } = Certificates.authority(temporaryFolder())
    const [pair, renewed] = [issue("node"), issue("renewed", { days: 90 })]
    const users = fileWith(textOf({ ann: "" }))
    const node = await alone(["--users", users, ...TlsCluster.flagsOf(pair)])
    node.tls = { ca: readFileSync(caFile) }
    writeFileSync(users, textOf({ bob: "" }))
    for (const file of ["certFile", "keyFile"] as const) copyFileSync(renewed[file], pair[file])
    void node.program.signal("SIGHUP")
    await node.program.said(/reloaded the users file[^]*reloaded the TLS files/)
    writeFileSync(users, "")
    void node.program.signal("SIGHUP")
    await node.program.said(
      /cannot reload the users file, so the previous users stay in force: \S+ lists no users/
    )
    assert.strictEqual(await (await node.connect()).send("AUTH", "bob", PASSWORD), "OK")
  })
})

describe("a node that is given the parent of its data folder", () => {
  it("uses its data, and warns", async () => {
    const node = await alone([])
    await (await node.connect()).send("SET", "a", "kept")
    await node.end("SIGTERM")
    const peers = ["--peers", `n1=127.0.0.1:${await freePorts(1)}`]
    const again = new Node("n1", node.redisPort, Path.dirname(node.folder), peers)
    await again.launch().said(/WARN.*uses the data in[^]*serves requests/)
    assert.strictEqual(await (await again.connect()).send("GET", "a"), "kept")
  })
})

describe("a password", () => {
  it("can come from the standard input or from a pipe", async () => {
    const { redisPort } = await alone([], { RAFTCACHE_REQUIREPASS: "words" })
    const status = `"${process.execPath}" "${MAIN}" status --at 127.0.0.1:${redisPort}`
    const line =
      `echo words | ${status} --password-file - && ${status} --password-file <(echo words)`
    const { code, output } = await Tool.run("bash", ["-c", line])
    assert.strictEqual(code, 0, output)
  })
})

describe("a secret", () => {
  const MARKER = "marker0123456789".repeat(2)

  it("appears in no output of a node, whoever sends it", async () => {
    const users = fileWith(textOf({ ann: "" }))
    const node = await alone(["--users", users, "--log-level", "debug", ...Http.ANY_PORT], {
      RAFTCACHE_REQUIREPASS: MARKER,
      RAFTCACHE_CLUSTER_SECRET: `"${MARKER}"`,
      RAFTCACHE_FROM: `redis://:${MARKER}@127.0.0.1:1`
    })
    const client = await node.connect()
    await client.sendAll([["AUTH", MARKER], ["CONFIG", "SET", "slowlog-log-slower-than", "0"]])
    const lines: Array<string> = []
    const at = `redis://:${MARKER}@127.0.0.1:${node.redisPort}`
    const cache = await connect({ at, log: (_, message) => void lines.push(message) })
    await cache.set("a", "1")
    writeFileSync(users, `ann ${MARKER} >${MARKER}`)
    const replies = await client.sendAll([
      `AUTH ${MARKER} wrong`,
      `AUTH ann ${MARKER}`,
      `HELLO 2 AUTH default ${MARKER}`,
      `HELLO AUTH default ${MARKER}`,
      `CONFIG SET requirepass ${MARKER}`,
      `CONFIG SET masterauth ${MARKER}`,
      `ACL SETUSER ann >${MARKER}`,
      `MIGRATE host 1 key 0 1 AUTH ${MARKER}`,
      `RAFT ADD n2=redis://:${MARKER}@127.0.0.1:1`,
      "ACL LOAD",
      "ACL LIST",
      "CONFIG GET *",
      "CLIENT LIST",
      "RAFT MEMBERS",
      "INFO everything"
    ].map((line) => line.split(" ")))
    const slow = await client.send("SLOWLOG", "GET", "-1")
    const pages = await Promise.all(["/", "/metrics"].map((path) => Http.get(node, path)))
    const own = [await cache.status(), await cache.members(), lines]
    await cache.close()
    await node.program.signal("SIGTERM")
    assert.notInclude(JSON.stringify([replies, slow, pages, own, node.program.output]), MARKER)
    // The secret by which a client of `connect` owns its row is random, and travels in RAFT LINK.
    assert.notMatch(JSON.stringify(slow), /"LINK","(?!\(redacted\))/i)
  })

  it("appears in no message of a command, wherever it is put by mistake", async () => {
    const [closed] = await freePorts(1)
    const url = `redis://:${MARKER}@127.0.0.1:${closed}`
    const node = `--id n1 --data ${temporaryFolder()}`
    const member = `${node} --peers n1=127.0.0.1:0`
    for (
      const line of [
        url,
        `status ${url}`,
        `status --at ${url}`,
        `status --at ${url}?family=0`,
        `status --password=${MARKER}`,
        `status --password-file ${MARKER}`,
        `import ${url}`,
        `import --from ${url} --at ${url}`,
        `wal verify --data none --from ${url}`,
        `${node} --peers ${url}`,
        `${node} --listen a:1 --join a:1,password=${MARKER}`,
        `${member} --redis ${url}`,
        `${member} --requirepass-file ${MARKER}`,
        `${member} --cluster-secret-file ${MARKER}`,
        `${member} --users ${fileWith(`user ann on >${MARKER}`)}`
      ]
    ) {
      const program = new Program(line.split(" "))
      assert.notStrictEqual((await program.ended).code, 0, line)
      assert.notInclude(program.output, MARKER, line)
    }
  })
})

it("the program says which arguments it cannot use", async () => {
  const dev = ["dev", "--data", temporaryFolder()]
  for (
    const [flag, output] of [
      ["--memory", /--data cannot be used/],
      ["--nodes=2", /Ctrl-C/],
      ["--nodes=1", /has a cluster of 2, and --nodes 1 does not change/]
    ] as const
  ) {
    const program = new Program([...dev, flag])
    await program.said(output)
    await program.signal("SIGKILL")
  }
  await new Program(["hash-password", "word"]).said(/takes no arguments/)
  await new Program(["demo", "-v"]).said(/take no other arguments/)
})
