/** The secret between nodes (docs/security.md), on real processes. */
import { afterEach, assert, describe, it, onTestFinished } from "@effect/vitest"
import { Result } from "effect"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as Tls from "node:tls"
import { clusterIdOf } from "../../src/live/NodeOptions.ts"
import * as Members from "../../src/service/Members.ts"
import { authority } from "../live/Certificates.ts"
import { cleanUp, Cluster, freePorts, Node, raftInfo, temporaryFolder } from "./Cluster.ts"
import { APIS } from "./Embedded.ts"
import { Program } from "./Program.ts"
import { relay } from "./Relay.ts"
import { need } from "./Tool.ts"

afterEach(cleanUp)

const host = "127.0.0.1"
const SECRET = randomBytes(32).toString("hex")

const fileOf = (content: string | Uint8Array): string => {
  const file = join(temporaryFolder(), "secret")
  writeFileSync(file, content)
  return file
}

const withSecret = (secret = SECRET) => ["--cluster-secret-file", fileOf(`${secret}\n`)]

/** Nodes that are not started, one for each list of flags. `ports` are their peer ports. */
const nodesOf = async (...flags: ReadonlyArray<ReadonlyArray<string>>) => {
  const [ports, redis] = [await freePorts(flags.length), await freePorts(flags.length)]
  const peers = ports.map((port, at) => `n${at + 1}=${host}:${port}`).join(",")
  const nodes = flags.map((own, at) =>
    new Node(`n${at + 1}`, redis[at]!, temporaryFolder(), ["--peers", peers, ...own])
  )
  return { nodes, peers, ports }
}

const occurrences = (text: string, part: string): number => text.split(part).length - 1

describe("a relay between nodes", () => {
  /** Says which of the things that the nodes have sent each other the relay has seen. */
  const seen = async (flags: ReadonlyArray<string>) => {
    const bound = await freePorts(2)
    const { nodes, peers, ports } = await nodesOf(
      ...bound.map((port) => [...flags, "--bind", `${host}:${port}`])
    )
    const relays = await Promise.all(
      ports.map((port, at) => relay(port, { host, port: bound[at]! }))
    )
    await Promise.all(nodes.map((node) => node.start()))
    const clients = await Promise.all(nodes.map((node) => node.connect()))
    // A long payload is written in another way than a short one.
    const values = { short: "a short value", long: "a long value".repeat(10_000) }
    for (const client of clients) {
      for (const [key, value] of Object.entries(values)) {
        assert.strictEqual(await client.send("SET", key, value), "OK")
      }
    }
    const wire = Buffer.concat(relays.map((passed) => passed()))
    assert.isAbove(wire.length, values.long.length)
    const clusterId = clusterIdOf(Result.getOrThrow(Members.parse(peers)))
    const sent = [clusterId, `${host}:${nodes[0]!.redisPort}`, "a short value", "a long value"]
    return sent.map((text) => wire.includes(text))
  }

  it("sees the cluster's id, addresses and values without a secret", async () => {
    assert.deepStrictEqual(await seen([]), [true, true, true, true])
  })

  it("sees none of them with a secret", async () => {
    assert.deepStrictEqual(await seen(withSecret()), [false, false, false, false])
  })
})

describe("nodes with a secret", () => {
  const other = randomBytes(32).toString("hex")

  it.each([
    ["a wrong secret", other, "does not accept this node's secret", "none of this node's secrets"],
    ["no secret", undefined, "n1 refused the connection: n1 requires", "does not use it"]
  ])("refuse a node with %s, and both ends say why, once", async (_, secret, ofN3, ofN1) => {
    const debug = ["--log-level", "debug"]
    const own = [...withSecret(), ...debug]
    const { nodes: founders, peers } = await nodesOf(own, own, own)
    await Promise.all(founders.map((node) => node.start()))
    for (const node of founders) await node.raised()
    await Promise.all(founders.map((node) => node.end("SIGKILL")))
    const [n1, n2, { folder, redisPort }] = founders as [Node, Node, Node]
    const wrong = secret ? withSecret(secret) : []
    const n3 = new Node("n3", redisPort, folder, ["--peers", peers, ...wrong, ...debug])
    const nodes = [n1, n2, n3]
    await Promise.all([n1.start(), n3.start()])
    const toN1 = new RegExp(`no connection to n1 .*${ofN3}`)
    await Promise.all([n3.program.said(toN1), n1.program.said(new RegExp(ofN1))])
    // n3 dials n1 again and again while the others elect a leader.
    await n2.start()
    const [client, stranger] = [await n1.connect(), await n3.connect()]
    assert.strictEqual(await client.send("SET", "key", "value"), "OK")
    assert.strictEqual((await raftInfo(stranger))["leader_id"], "")
    assert.strictEqual(occurrences(n1.program.output, ofN1), 1)
    assert.lengthOf(n3.program.output.split("\n").filter((line) => toN1.test(line)), 1)

    const replies = [
      await client.send("INFO", "everything"),
      await client.send("CONFIG", "GET", "*")
    ]
    const shown = JSON.stringify([replies, nodes.map(({ program }) => program.output)])
    for (const part of ["leader_id", "maxmemory-policy"]) assert.include(shown, part)
    for (const each of [SECRET, other]) assert.notInclude(shown, each.slice(0, 16))
  })

  it("take no trusted certificate for the secret, at either end", async (context) => {
    need(context, "openssl")
    const { caFile, issue } = authority(temporaryFolder())
    const { certFile, keyFile } = issue("n2")
    const pem = {
      ca: readFileSync(caFile),
      cert: readFileSync(certFile),
      key: readFileSync(keyFile)
    }
    const { nodes: [n1], ports } = await nodesOf(withSecret(), [])
    const received: Array<Buffer> = []
    const n2 = Tls.createServer(pem, (socket) => {
      socket.on("error", () => {}).on("data", (bytes: Buffer) => received.push(bytes))
    })
    await once(n2.listen(ports[1], host), "listening")
    onTestFinished(() => void n2.close())
    await n1!.start({
      environment: { NODE_EXTRA_CA_CERTS: caFile, NODE_TLS_REJECT_UNAUTHORIZED: "0" }
    })
    await n1!.program.said(/no connection to n2 .* shows a certificate instead of the cluster's/)
    assert.deepStrictEqual(received, [])

    const dialled = Tls.connect({ ...pem, host, port: ports[0]! })
    const [error] = await once(dialled, "error")
    assert.match(error.code, /ALERT_HANDSHAKE_FAILURE/)
    await n1!.program.said(/refused a connection from .* none of this node's secrets/)
  })

  it("let a node join, and count as running for recover", async () => {
    const cluster = await Cluster.start({ flags: withSecret(), size: 2 })
    const [n1, n2] = cluster.nodes as [Node, Node]
    const n3 = await cluster.joining("n3", n2)
    await n3.start()
    assert.strictEqual(await (await n3.connect()).send("SET", "key", "value"), "OK")
    await n1.end("SIGTERM")
    const to = temporaryFolder()
    const recover = new Program(["recover", "--data", n1.folder, "--to", to, "--force"])
    await recover.said(/n2 at \S+ answers[^]*no recovery is needed/)
  })

  it("work together, whether they are servers or embedded by any API", async () => {
    const { nodes: [server], peers } = await nodesOf(withSecret(), ...APIS.map(() => []))
    const script = join(import.meta.dirname, "EmbeddedMember.mjs")
    const embedded = APIS.map((api, at) => {
      const options = { id: `n${at + 2}`, peers, data: temporaryFolder(), secret: SECRET }
      return new Program([api, "0", JSON.stringify(options)], { script })
    })
    await Promise.all([server!.start(), ...embedded.map((each) => each.said(/takes tasks/))])
    await server!.program.said(/this node serves requests/)
    assert.notInclude(server!.program.output, "refused")
  })
})

describe("the command refuses in one line, which does not show the secret,", () => {
  const flag = "--cluster-secret-file"

  it.each<readonly [string, () => ReadonlyArray<string>, string]>([
    ["a short secret", () => withSecret(SECRET.slice(0, 31)), "fewer than 32 characters"],
    ["a binary file", () => [flag, fileOf(new Uint8Array(40).fill(200))], "not text in UTF-8"],
    ["a secret with an accent", () => withSecret(`${SECRET}é`), "beyond printable ASCII"],
    ["a long file", () => withSecret(SECRET.repeat(1_000)), "more than 1024 characters"],
    ["a huge file", () => withSecret(SECRET.repeat(100_000)), "at most 1048576 bytes"],
    ["the secret in place of the file", () => [flag, SECRET], "cannot be read (ENOENT)"],
    ["an empty name", () => [flag, ""], "the value is empty"],
    ["a mode without a secret", () => ["--cluster-tls", "require"], "there is no secret"]
  ])("%s", async (_, flags, why) => {
    const { nodes: [node] } = await nodesOf(flags())
    const program = node!.launch()
    assert.strictEqual((await program.ended).code, 2)
    assert.include(program.output.split("\n")[0], why)
    assert.notInclude(program.output, SECRET.slice(0, 16))
  })
})
