/** Embedded nodes with TLS. The layer of Effect has its tests in test/redis/tls. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync } from "node:fs"
import * as Path from "node:path"
import * as RedisClient from "../../src/live/RedisClient.ts"
import type { Options, RaftCacheError } from "../../src/promise/index.ts"
import { open } from "../../src/promise/index.ts"
import * as Certificates from "../live/Certificates.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"
import { freePorts } from "../process/Cluster.ts"

const HOST = "127.0.0.1"

const setting = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const { caFile, issue } = Certificates.authority(folder)
  const tls = { ...issue("node"), caFile }
  const [port = 0, first, second] = yield* Effect.promise(() => freePorts(3))
  const n1 = { id: "n1", peers: `n1=${HOST}:${first}`, data: Path.join(folder, "n1") }
  const join = { at: `rediss://${HOST}:${port}`, listen: `${HOST}:${second}`, tls }
  const n2 = { id: "n2", join, data: Path.join(folder, "n2") }
  return { n1: { ...n1, redis: { port, tls } }, n2, port, tls }
})

const opened = (options: Options) =>
  Effect.acquireRelease(
    Effect.promise(() => open(options)),
    (cache) => Effect.promise(() => cache.close())
  )

describe.runIf(Certificates.hasOpenssl)("an embedded node with TLS", () => {
  it.live("serves clients, and a node that joins", () =>
    Effect.gen(function*() {
      const { n1, n2, port, tls } = yield* setting
      yield* opened(n1)
      yield* RedisClient.ask({ host: HOST, port, tls }, ["SET", "key", "value"])
      const joined = yield* opened(n2)
      assert.strictEqual(yield* Effect.promise(() => joined.get("key")), "value")
    }))

  it.live("does not start with a wrong file, and makes no data folder", () =>
    Effect.gen(function*() {
      const { n1, port, tls } = yield* setting
      const redis = { port, tls: { ...tls, certFile: tls.keyFile } }
      const error = yield* Effect.flip(Effect.tryPromise({
        try: () => open({ ...n1, redis }),
        catch: (cause) => cause as RaftCacheError
      }))
      assert.strictEqual(error.code, "RedisServerError")
      assert.match(error.message, /node.key has no certificate/)
      assert.isFalse(existsSync(n1.data))
    }))
})
