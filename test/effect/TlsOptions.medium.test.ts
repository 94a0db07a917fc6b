/** The options of `tls.connect`, at each function that takes `tls`. */
import { afterAll, assert, beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Logger, Redacted, Result } from "effect"

import { execFileSync } from "node:child_process"
import { createPrivateKey } from "node:crypto"
import { readFileSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import * as Tls from "node:tls"
import type * as Api from "../../src/api/Connection.ts"

import { RaftCache } from "../../src/index.ts"
import * as ClientTable from "../../src/live/options/ClientTable.ts"
import { check } from "../../src/live/options/OptionCheck.ts"
import { connect, open } from "../../src/promise/index.ts"
import * as Certificates from "../live/Certificates.ts"
import { cleanUp, freePorts, temporaryFolder } from "../process/Cluster.ts"

const passphrase = "open sesame"

const log = (): void => {}

/** A node that speaks only TLS 1.2, and asks for a certificate. All keys are encrypted. */
const start = async () => {
  const folder = temporaryFolder()
  const { caFile, issue } = Certificates.authority(folder)
  const { certFile, keyFile } = issue("node")
  const pfx = execFileSync("openssl", [
    "pkcs12",
    "-export",
    "-in",
    certFile,
    "-inkey",
    keyFile,
    "-passout",
    `pass:${passphrase}`
  ])
  const key = createPrivateKey(readFileSync(keyFile))
  writeFileSync(
    keyFile,
    key.export({ type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase })
  )
  const tls = { caFile, certFile, keyFile, passphrase }
  const [port = 0, first, second] = await freePorts(3)
  const { close } = await open({
    id: "n1",
    peers: `n1=127.0.0.1:${first}`,
    data: Path.join(folder, "n1"),
    redis: { port, tls: { ...tls, maxVersion: "TLSv1.2" } },
    log
  })
  return { at: `127.0.0.1:${port}`, listen: `127.0.0.1:${second}`, close, pfx, tls }
}

const connects = async (at: string, tls: Api.Tls): Promise<void> =>
  (await connect({ at, tls, log })).close()

const clients: Readonly<Record<string, (at: string, tls: Api.Tls) => Promise<unknown>>> = {
  "promises": connects,
  "Effect": (at, given) => {
    const tls = { ...given, passphrase: Redacted.make(given.passphrase!) }
    const layer = Layer.provide(RaftCache.layerClient({ at, tls }), Logger.layer([]))
    return Effect.runPromise(
      Effect.provide(Effect.void, layer)
    )
  }
}

describe.runIf(Certificates.hasOpenssl)("the option tls", () => {
  let node: Awaited<ReturnType<typeof start>>
  beforeAll(async () => void (node = await start()))
  afterAll(() => node.close().then(cleanUp))

  describe.each(Object.entries(clients))("of a client with %s", (_, client) => {
    it("decrypts the key, and lets a function check the node's name", async () => {
      await client(node.at, {
        ...node.tls,
        servername: "other",
        checkServerIdentity: (_, certificate) => Tls.checkServerIdentity("localhost", certificate)
      })
    })

    it.each<readonly [string, Api.Tls, RegExp]>([
      ["a wrong passphrase", { passphrase: "wrong" }, /cannot be decrypted/],
      ["a version that the node lacks", { minVersion: "TLSv1.3" }, /Allow a version/],
      ["a cipher that the node lacks", { ciphers: "AES128-SHA" }, /Allow a cipher/],
      [
        "a check that refuses",
        { checkServerIdentity: () => new Error("not pinned") },
        /not pinned/
      ],
      ["a check that throws", { checkServerIdentity: () => assert.fail("thrown") }, /thrown/]
    ])(
      "fails with %s",
      (_, tls, why) => expect(client(node.at, { ...node.tls, ...tls })).rejects.toThrow(why)
    )
  })

  it("takes a file of PKCS #12, or a context", async () => {
    const { at, pfx, tls: { caFile } } = node
    const tls = {
      ca: readFileSync(caFile),
      pfx,
      passphrase,
      checkServerIdentity: Tls.checkServerIdentity
    }
    await connects(at, tls)
    await connects(at, { secureContext: Tls.createSecureContext(tls) })
    await expect(connects(at, { pfx })).rejects.toThrow(/`passphrase` belongs to `pfx`/)
  })

  it("applies to a node that joins", () => {
    const tls = { ...node.tls, checkServerIdentity: () => new Error("not pinned") }
    const join = { at: node.at, listen: node.listen, tls }
    return expect(open({ id: "n2", data: temporaryFolder(), join, log })).rejects.toThrow(
      /not pinned/
    )
  })
})

it.each<readonly [string, object]>([
  ["minVersion", { minVersion: "1.3" }],
  ["ciphers", { ciphers: "none such" }],
  ["crl", { crl: "a/path" }],
  ["passphrase", { passphrase: {} }],
  ["rejectUnauthorized", { rejectUnauthorized: false }],
  ["pskCallback", { pskCallback: log }],
  ["caFile", { caFile: "ca.crt", secureContext: Tls.createSecureContext() }]
])("a client refuses a value of tls.%s that it cannot use", (name, tls) => {
  const checked = check(ClientTable.client, { at: "a:1", tls }, "connect")
  assert.include(Result.getOrThrow(Result.flip(checked)), `tls.${name}`)
})
