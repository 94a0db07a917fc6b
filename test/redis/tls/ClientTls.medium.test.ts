/** Which clients a server with TLS serves, and what the others are told (live/RedisClient.ts). */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { readFileSync } from "node:fs"
import * as Tls from "node:tls"
import * as RedisClient from "../../../src/live/RedisClient.ts"
import type { Files } from "../../../src/live/tls/TlsFiles.ts"
import type { ServerTls } from "../../../src/live/tls/TlsOptions.ts"
import * as ClearClients from "../../../src/redis/tls/ClearClients.ts"
import * as Certificates from "../../live/Certificates.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"
import { serve } from "../FakeServer.ts"
import { request } from "../RawClient.ts"

const certificates = Effect.map(temporaryFolder, (folder) => {
  const { caFile, issue } = Certificates.authority(folder)
  const other = () => Certificates.authority(folder, "other")
  return { caFile, issue, other, server: issue("node") }
})

/** The reply to PING, or the error. */
const ping = (where: RedisClient.Address, tls?: Files) =>
  Effect.match(RedisClient.ask(tls === undefined ? where : { ...where, tls }, ["PING"]), {
    onFailure: ({ message }) => message,
    onSuccess: String
  })

/** Sends `requests`, closes its side, and returns all that arrives. */
const converse = (where: RedisClient.Address, caFile: string, requests: string) =>
  Effect.promise(async () => {
    const { host, port } = where
    const socket = Tls.connect({ host, port, ca: readFileSync(caFile) }).end(requests, "latin1")
    return Buffer.concat(await socket.toArray()).toString("latin1")
  })

describe.runIf(Certificates.hasOpenssl)("a server with TLS", () => {
  it.live("tells a client without TLS that the port requires it", () =>
    Effect.gen(function*() {
      const { converse, node, where } = yield* serve({ tls: (yield* certificates).server })
      assert.match(yield* converse(request("SET", "a", "1")), /^-ERR this port requires TLS.*\r\n$/)
      assert.match(yield* ping(where), /requires TLS. Write the address as rediss:\/\/127/)
      assert.isEmpty(node.calls)
    }))

  it.live("answers only the first few requests of such a client", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve({ tls: (yield* certificates).server })
      const replies = yield* converse(request("PING").repeat(1000))
      assert.lengthOf(replies.match(/^-ERR/gm) ?? [], ClearClients.REQUESTS_LIMIT)
    }))

  it.live("serves both kinds of clients in the mode optional", () =>
    Effect.gen(function*() {
      const { caFile, server } = yield* certificates
      const { where } = yield* serve({ tls: { ...server, mode: "optional" } })
      assert.deepStrictEqual([yield* ping(where), yield* ping(where, { caFile })], ["PONG", "PONG"])
    }))

  it.live.each<readonly [ServerTls["authClients"], ReadonlyArray<string>]>([
    [undefined, ["trusted"]],
    ["yes", ["trusted"]],
    ["optional", ["trusted", "none"]],
    ["no", ["trusted", "none", "foreign"]]
  ])("serves clients by their certificates: %j", ([authClients, served]) =>
    Effect.gen(function*() {
      const { caFile, issue, other, server } = yield* certificates
      const { where } = yield* serve({ tls: { ...server, caFile, authClients } })
      const clients = { trusted: issue("trusted"), none: {}, foreign: other().issue("foreign") }
      for (const [name, pair] of Object.entries(clients)) {
        const reply = yield* ping(where, { caFile, ...pair })
        assert.match(reply, served.includes(name) ? /^PONG$/ : /--tls-cert/, name)
      }
    }))

  it.live("answers a long pipeline with large values, though the client has closed its side", () =>
    Effect.gen(function*() {
      const { caFile, server } = yield* certificates
      const { where } = yield* serve({ tls: server })
      const texts = Array.from({ length: 300 }, (_, at) => String(at).repeat(at % 50 ? 9 : 200_000))
      const requests = texts.map((text) => request("ECHO", text)).join("")
      const expected = texts.map((text) => `$${text.length}\r\n${text}\r\n`).join("")
      assert.isTrue((yield* converse(where, caFile, requests)) === expected)
    }))

  it.live("tells a client that there is no room for it", () =>
    Effect.gen(function*() {
      const { caFile, server } = yield* certificates
      const { where } = yield* serve({ tls: server, connectionsLimit: 0 })
      assert.strictEqual(yield* ping(where, { caFile }), "ERR max number of clients reached")
    }))
})

describe.runIf(Certificates.hasOpenssl)("a client with TLS", () => {
  it.live("sends nothing to a server that it cannot verify, and says why", () =>
    Effect.gen(function*() {
      const { caFile, issue, other, server } = yield* certificates
      const cases: ReadonlyArray<readonly [Certificates.Pair, Files, RegExp]> = [
        [server, {}, /unable to verify .* Pass the CA certificate .* --tls-ca$/],
        [server, { caFile: other().caFile }, /Pass the CA certificate .* --tls-ca$/],
        [issue("elsewhere", { names: "DNS:elsewhere.test" }), { caFile }, /certificate lists$/],
        [issue("old", { days: -1 }), { caFile }, /has expired.* Renew/]
      ]
      for (const [pair, tls, message] of cases) {
        const { node, where } = yield* serve({ tls: pair })
        const error = yield* Effect.flip(RedisClient.ask({ ...where, tls }, ["SET", "a", "1"]))
        assert.match(error.message, message)
        assert.strictEqual(error.reason, "Refused")
        // A round trip, during which the server would have read the request.
        yield* ping(where)
        assert.isEmpty(node.calls)
      }
    }))

  it.live("suggests redis:// if the server answers without TLS", () =>
    Effect.gen(function*() {
      const { where } = yield* serve({ connectionsLimit: 0 })
      assert.match(yield* ping(where, {}), /has failed .* write the address as redis:/)
    }))

  it.effect("suggests redis:// if the server does not answer the handshake", () =>
    Effect.gen(function*() {
      const { where } = yield* TestClock.withLive(serve())
      const time = Effect.forever(TestClock.adjust(RedisClient.REPLY_LIMIT_MILLIS))
      const message = yield* Effect.race(ping(where, {}), time)
      assert.match(message, /waited 10 s.* write the address as redis:/)
    }))
})
