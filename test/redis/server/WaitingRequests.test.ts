import { describe, expect, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, Scope, TestClock } from "effect"
import { once } from "node:events"
import * as RedisServer from "../../../src/redis/server/Server.js"
import type { Users } from "../../../src/redis/state/Users.js"
import { serve } from "../FakeServer.js"
import { RawClient, request } from "../RawClient.js"

describe.each([
  ["AUTH", "ann", "a"],
  ["HELLO", "2", "AUTH", "ann", "a"]
])("a task that waits, as of %s,", (...words) => {
  const waiting = Effect.gen(function*() {
    const asked = yield* Deferred.make<Parameters<Users["verify"]>>()
    const verify: Users["verify"] = (...given) => Deferred.unsafeDone(asked, Exit.succeed(given))
    const { connect, converse } = yield* serve({ users: { initial: undefined, names: [], verify } })
    const client = yield* connect
    client.send(request(...words) + request("PING"))
    const [, , done, signal] = yield* Deferred.await(asked)
    return { client, converse, done, signal: signal! }
  })

  it.scopedLive("is cancelled when its connection closes, and its late reply does no harm", () =>
    Effect.gen(function*() {
      const { client, converse, done, signal } = yield* waiting
      expect(signal.aborted).toBe(false)
      client.socket.resetAndDestroy()
      yield* Effect.promise(() => once(signal, "abort"))
      done(true)
      expect(yield* converse(request("QUIT"))).toBe("+OK\r\n")
    }))

  it.scopedLive("goes on if its client has only closed its sending side", () =>
    Effect.gen(function*() {
      const { client, converse, done, signal } = yield* waiting
      client.socket.end()
      yield* converse(request("QUIT"))
      expect(signal.aborted).toBe(false)
      done(true)
      expect(yield* Effect.promise(() => client.ended())).toMatch(/\+PONG\r\n$/)
    }))
})

describe("a request that waits for the feature level", () => {
  it.effect("is left unanswered by a server that closes", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { node, where } = yield* Scope.extend(serve(), scope)
      Object.assign(node, { featureLevel: 1, held: true })
      const client = yield* Effect.promise(() => RawClient.connect(where))
      client.send(request("BITOP", "NOT", "to", "from"))
      yield* Effect.promise(() => node.called(1))
      const closing = yield* Effect.fork(Scope.close(scope, Exit.void))
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS)
      yield* TestClock.adjust(RedisServer.CLOSE_GRACE_MILLIS)
      yield* Fiber.join(closing)
      expect(yield* Effect.promise(() => client.ended())).toBe("")
    }))
})
