/**
 * A command that not all members of the cluster support is rejected, and the error names the
 * members that do not.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as RedisServer from "../../../src/redis/server/RedisServer.js"
import { FakeNode } from "../FakeNode.js"
import { RawClient, request } from "../RawClient.js"

const HOST = "127.0.0.1"

/** Sends requests to a server whose cluster is at this feature level. */
const at = (featureLevel: number, membersBlocking: FakeNode["membersBlocking"] = []) =>
  Effect.gen(function*() {
    const node = new FakeNode()
    Object.assign(node, { featureLevel, membersBlocking })
    const layer = RedisServer.layer({ host: HOST, port: 0 })
    const services = yield* Layer.build(Layer.provide(layer, node.layer))
    const { port } = yield* Effect.provide(RedisServer.RedisServer, services)
    return (...parts: ReadonlyArray<string>) =>
      Effect.promise(() => RawClient.converse({ host: HOST, port }, parts.join("")))
  })

const BITOP = request("BITOP", "NOT", "to", "from")

describe("a command that needs a higher feature level", () => {
  it.scopedLive("is executed when the cluster is at that level", () =>
    Effect.gen(function*() {
      const converse = yield* at(2)
      assert.strictEqual(yield* converse(request("SET", "from", "\0"), BITOP), "+OK\r\n:1\r\n")
    }))

  it.scopedLive("is rejected before, with the names of the members that lack it", () =>
    Effect.gen(function*() {
      const older = yield* at(1, [{ id: "n2", isDisconnected: true }, {
        id: "n3",
        isDisconnected: false
      }])
      const refusal = yield* older(BITOP)
      assert.match(refusal, /^-ERR BITOP needs feature level 2 .* at level 1: n3 cannot execute/)
      const away = yield* at(1, [{ id: "n2", isDisconnected: true }])
      assert.match(yield* away(BITOP), /no connection to n2\. Start each/)
    }))

  it.scopedLive("is rejected in a transaction, which is then aborted", () =>
    Effect.gen(function*() {
      const converse = yield* at(1)
      const replies = yield* converse(request("MULTI"), BITOP, request("EXEC"))
      assert.match(replies, /^\+OK\r\n-ERR BITOP needs .*\r\n-EXECABORT .*\r\n$/)
    }))
})
