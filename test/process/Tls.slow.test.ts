/** TLS at the Redis port of the command: for operators, for nodes that join, and over time. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { X509Certificate } from "node:crypto"
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import * as Certificates from "../live/Certificates.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import { eventually } from "./Eventually.ts"
import { Program } from "./Program.ts"
import * as TlsCluster from "./TlsCluster.ts"

afterEach(cleanUp)

const run = async (...words: ReadonlyArray<string>) => {
  const program = new Program(words)
  return { code: (await program.ended).code, output: program.output }
}

describe.runIf(Certificates.hasOpenssl)("a node with TLS", () => {
  it("lets a node join, and serves an operator who gives a URL with a password", async () => {
    const passwordFile = Path.join(temporaryFolder(), "password")
    writeFileSync(passwordFile, "p@ss word\n")
    const { caFile, client, cluster } = await TlsCluster.make(1, "--requirepass-file", passwordFile)
    const first = cluster.nodes[0]!
    await first.start()
    const second = await cluster.joining("n2", first)
    await second.start()
    await second.program.said(/ready for Redis clients at rediss:[^]*serves requests/)

    const at = ["--at", `rediss://:p%40ss%20word@localhost:${second.redisPort}`]
    const asInRedis = ["--tls-cert-file", client.certFile, "--tls-key-file", client.keyFile]
    const { code, output } = await run("members", ...at, ...asInRedis, "--tls-ca", caFile)
    assert.match(output, /n1 .*\n.*n2 /)
    assert.strictEqual(code, 0)
  })

  it("takes a new certificate while it runs, and keeps the old one if that is bad", async () => {
    const { cluster, issue, pem, server } = await TlsCluster.start(1)
    const node = cluster.nodes[0]!
    const open = await node.connect()
    const answersAs = (servername: string) => {
      node.tls = { ...pem, servername }
      return node.ask((client) => client.send("PING"))
    }
    const expectExpiryOf = async (certFile: string) => {
      const seconds = Date.parse(new X509Certificate(readFileSync(certFile)).validTo) / 1000
      assert.include(
        String(await open.send("INFO", "server")),
        `tls_certificate_expiry:${seconds}\r\n`
      )
    }
    const renewed = issue("renewed", { days: 90, names: "DNS:renewed.test" })
    await expectExpiryOf(server.certFile)

    copyFileSync(renewed.certFile, server.certFile)
    await node.program.said(/previous TLS certificate stays in use: .* does not belong to/)
    await eventually(() => answersAs("localhost"))

    copyFileSync(renewed.keyFile, server.keyFile)
    await node.program.said(/reloaded the TLS files/)
    await eventually(() => answersAs("renewed.test"))

    issue("node", { days: -1 })
    await node.program.said(/previous TLS certificate stays in use: .* expired at/)
    await eventually(() => answersAs("renewed.test"))
    await expectExpiryOf(renewed.certFile)
    open.close()
  })

  it("does not start with wrong files or flags, and makes no data folder", async () => {
    const { caFile, issue } = Certificates.authority(temporaryFolder())
    const pair = issue("node")
    const cases: ReadonlyArray<readonly [ReadonlyArray<string>, RegExp]> = [
      [TlsCluster.flagsOf({ ...pair, keyFile: caFile }), /ca.crt has no complete private key/],
      [["--tls", "optional"], /TLS needs a certificate \(--tls-cert/],
      [[...TlsCluster.flagsOf(pair), "--tls-auth-clients", "yes"], /CA certificate \(--tls-ca/]
    ]
    for (const [flags, message] of cases) {
      const node = (await Cluster.make({ flags, size: 1 })).nodes[0]!
      assert.strictEqual((await node.launch().ended).code, 2)
      assert.match(node.program.output, message)
      assert.isFalse(existsSync(node.folder))
    }
  })
})
