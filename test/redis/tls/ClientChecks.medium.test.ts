/** The options of Node.js with which an embedded server checks the certificates of clients. */
import { Effect, Layer, Logger, ManagedRuntime } from "effect"
import { copyFileSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { RaftCache, RedisServer } from "../../../src/index.ts"
import * as RedisClient from "../../../src/live/RedisClient.ts"
import { open } from "../../../src/promise/index.ts"
import type { TlsOptions } from "../../../src/promise/OpenOptions.ts"
import * as Certificates from "../../live/Certificates.ts"
import { cleanUp, freePorts, temporaryFolder } from "../../process/Cluster.ts"

const host = "127.0.0.1"

const makeFiles = () => {
  const folder = temporaryFolder()
  const { caFile, issue, revoke } = Certificates.authority(folder)
  const other = Certificates.authority(folder, "other")
  const clients = {
    trusted: issue("trusted"),
    revoked: issue("revoked"),
    none: {},
    foreign: other.issue("foreign")
  }
  const [crl, both] = [revoke(clients.revoked), join(folder, "both.crl")]
  writeFileSync(
    both,
    Buffer.concat([other.revoke(clients.foreign), crl].map((path) => readFileSync(path)))
  )
  return { both, ca: readFileSync(caFile), caFile, clients, crl, revoke, server: issue("node") }
}

type Files = ReturnType<typeof makeFiles>

type Start = (
  redis: { port: number; tls: TlsOptions },
  log: (level: string, text: string) => void
) => Promise<void>

const ENTRY_POINTS: Record<string, Start> = {
  "open": async (redis, log) => {
    const peers = `n1=${host}:${await freePorts(1)}`
    const cache = await open({ id: "n1", peers, data: temporaryFolder(), redis, log })
    onTestFinished(() => cache.close())
  },
  "RedisServer.layer": async (redis, log) => {
    const logger = Logger.make(({ logLevel, message }) => log(logLevel.toLowerCase(), `${message}`))
    const runtime = RedisServer.layer({ host, ...redis }).pipe(
      Layer.provide(RaftCache.layerMemory),
      Layer.provide(Logger.layer([logger])),
      ManagedRuntime.make
    )
    onTestFinished(() => runtime.dispose())
    await runtime.context()
  }
}

const SIGNED = "trusted revoked"

describe.runIf(Certificates.hasOpenssl).each(Object.keys(ENTRY_POINTS))("%s", (entryPoint) => {
  let files: Files
  beforeAll(() => void (files = makeFiles()))
  afterAll(cleanUp)

  const start = async (settings: object) => {
    const [port = 0] = await freePorts(1)
    const lines: Array<string> = []
    await ENTRY_POINTS[entryPoint]!(
      { port, tls: { ...files.server, ...settings } },
      (level, text) => {
        if (level !== "info" && /tls|Redis clients/.test(text)) lines.push(`${level} ${text}`)
      }
    )
    const served = () =>
      Effect.filter(
        Object.entries(files.clients),
        ([, pair]) =>
          Effect.isSuccess(
            RedisClient.ask({ host, port, tls: { caFile: files.caFile, ...pair } }, ["PING"])
          )
      ).pipe(Effect.map((all) => all.map(([name]) => name).join(" ")), Effect.runPromise)
    return { log: lines.join("\n"), served }
  }

  it.each<[string, (files: Files) => object, string]>([
    [
      "the usual three",
      ({ ca }) => ({ ca, requestCert: true, rejectUnauthorized: true }),
      SIGNED
    ],
    [
      "requestCert and a list",
      ({ ca }) => ({ ca: [`${ca}`, ""], requestCert: true }),
      SIGNED
    ],
    ["ca and authClients", ({ ca }) => ({ ca, authClients: "optional" }), `${SIGNED} none`],
    ["caFile and requestCert", ({ caFile }) => ({ caFile, requestCert: true }), SIGNED],
    [
      "the bytes of a crl",
      ({ caFile, crl }) => ({ caFile, crl: readFileSync(crl) }),
      "trusted"
    ],
    ["the path of a crl", ({ ca, crl }) => ({ ca, requestCert: true, crl }), "trusted"],
    ["two lists in one file", ({ both, caFile }) => ({ caFile, crl: both }), "trusted"]
  ])(
    "starts with %s, and serves only the intended clients",
    async (_, settings, clients) => {
      const { log, served } = await start(settings(files))
      expect([await served(), log]).toEqual([clients, ""])
    }
  )

  it.each<[string, (files: Files) => object, RegExp]>([
    ["caFile and ca", ({ ca, caFile }) => ({ ca, caFile }), /Give only one/],
    ["caFile and no request", ({ caFile }) => ({ caFile, requestCert: false }), /contradicts/],
    ["no authority", () => ({ requestCert: true }), /needs their CA/],
    ["an empty list of authorities", () => ({ ca: [], requestCert: true }), /needs their CA/],
    ["a path as ca", ({ caFile }) => ({ ca: caFile, requestCert: true }), /needs their CA/],
    ["half a ca", ({ ca }) => ({ ca: ca.subarray(0, 200), requestCert: true }), /truncated/],
    ["a missing crl", ({ caFile, crl }) => ({ caFile, crl: [crl, `${crl}.not`] }), /cannot read/],
    ["a certificate as crl", ({ caFile }) => ({ caFile, crl: caFile }), /revocation list/],
    [
      "half a crl",
      ({ caFile, crl }) => ({ caFile, crl: readFileSync(crl).subarray(0, 99) }),
      /revocation list/
    ],
    ["a number as crl", ({ caFile }) => ({ caFile, crl: 7 }), /revocation list/],
    ["ca alone", ({ ca }) => ({ ca }), /tls.ca would keep nobody out/],
    [
      "ca and no rejection",
      ({ ca }) => ({ ca, requestCert: true, rejectUnauthorized: false }),
      /tls.ca would keep nobody out/
    ],
    ["a crl that checks nobody", ({ crl }) => ({ crl }), /would keep nobody out/]
  ])(
    "does not start with %s",
    (_, settings, why) => expect(start(settings(files))).rejects.toThrow(why)
  )

  it("reads the file of a crl again whenever it changes", async () => {
    const crl = join(temporaryFolder(), "current.crl")
    copyFileSync(files.crl, crl)
    const { served } = await start({ caFile: files.caFile, crl })
    for (
      const [pair, left] of [
        [files.clients.trusted, "revoked"],
        [files.clients.revoked, "trusted"]
      ] as const
    ) {
      copyFileSync(files.revoke(pair), crl)
      await expect.poll(served, { timeout: 60_000, interval: 250 }).toBe(left)
    }
  })
})
