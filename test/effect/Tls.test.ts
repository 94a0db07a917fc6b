/** An embedded node with TLS. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"

import * as Path from "node:path"
import { RaftCache } from "../../src/index.ts"
import * as RedisClient from "../../src/live/RedisClient.ts"
import * as Certificates from "../live/Certificates.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"
import { freePorts } from "../process/Cluster.ts"

const HOST = "127.0.0.1"

it.live.runIf(Certificates.hasOpenssl)(
  "serves clients with TLS",
  () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const { caFile, issue } = Certificates.authority(folder)
      const tls = { ...issue("node"), caFile }
      const [port = 0, peerPort] = yield* Effect.promise(() => freePorts(2))
      const node = RaftCache.layer({
        id: "n1",
        peers: `n1=${HOST}:${peerPort}`,
        data: Path.join(folder, "n1"),
        redis: { port, tls }
      })
      const ping = RedisClient.ask({ host: HOST, port, tls }, ["PING"])
      assert.strictEqual(yield* Effect.provide(ping, node), "PONG")
    })
)
