/** What a server that closes still does for pipelines and workers. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import * as Command from "../../../src/contract/Command.ts"
import * as Closing from "../../../src/redis/server/Closing.ts"
import { QUIET_POLLS } from "../../../src/redis/server/PipelineEnd.ts"
import { UNANSWERED_LIMIT } from "../../../src/redis/server/UnansweredRequests.ts"
import { FakeNode } from "../FakeNode.ts"
import { HOST, serveOnTestClock } from "../FakeServer.ts"
import { RawClient, request } from "../RawClient.ts"

const INCR = request("INCR", "n")

const QUIET_MILLIS = (QUIET_POLLS + 1) * Closing.POLL_MILLIS

const start = Effect.gen(function*() {
  const scope = yield* Scope.make()
  const node = new FakeNode()
  const server = yield* Scope.provide(serveOnTestClock(node), scope)
  const connect = RawClient.scoped({ host: HOST, port: server.port() })
  const [client, other] = [yield* connect, yield* connect]
  const stop = Effect.acquireRelease(
    Effect.tap(Effect.forkChild(Scope.close(scope, Exit.void)), TestClock.adjust(1)),
    (closing) => Effect.andThen(TestClock.adjust(2 * Closing.CLOSING_MILLIS), Fiber.join(closing))
  )
  const called = (count: number) => Effect.promise(() => node.called(count))
  const release = () => {
    node.held = false
    for (const call of node.calls.slice()) call.answer()
  }
  return { called, client, node, other, release, stop }
})

const receives = (client: RawClient, end: string) =>
  Effect.promise(() => client.until((text) => text.endsWith(end)))

describe("a server that closes", () => {
  // The clock of the test stands still, so any wait for a time would last for ever.
  it.effect("closes at once when its clients have disconnected", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const server = yield* Scope.provide(serveOnTestClock(new FakeNode()), scope)
      const client = yield* RawClient.scoped({ host: HOST, port: server.port() })
      client.send(request("PING"))
      yield* receives(client, "+PONG\r\n")
      client.socket.end()
      yield* Effect.promise(() => client.ended())
      const closing = yield* Effect.forkDetach(Scope.close(scope, Exit.void))
      expect(yield* Fiber.await(closing)).toEqual(Exit.void)
    }))

  it.effect("finishes a pipeline that it has begun, and starts no further one", () =>
    Effect.gen(function*() {
      const { called, client, node, release, stop } = yield* start
      const size = 3 * UNANSWERED_LIMIT
      node.held = true
      client.send(INCR.repeat(size - 1) + INCR.slice(0, 5))
      yield* called(UNANSWERED_LIMIT)
      yield* stop
      expect(node.hasLeft).toBe(false)
      release()
      yield* receives(client, `:${size - 1}\r\n`)
      client.send(INCR.slice(5))
      yield* called(size)
      yield* TestClock.adjust(QUIET_MILLIS)
      yield* receives(client, `:${size}\r\n`)
      client.send(INCR)
      yield* TestClock.adjust(20)
      expect([node.hasLeft, node.senders.length]).toEqual([true, size])
    }))

  it.effect("waits for the rest of a pipeline whose first part is answered", () =>
    Effect.gen(function*() {
      const { client, node, stop } = yield* start
      client.send(INCR + INCR.slice(0, 5))
      yield* receives(client, ":1\r\n")
      yield* stop
      expect(node.hasLeft).toBe(false)
      client.send(INCR.slice(5))
      expect(yield* receives(client, ":2\r\n")).toBe(":1\r\n:2\r\n")
    }))

  it.effect("waits for a pause after a large piece, and holds the replies back until then", () =>
    Effect.gen(function*() {
      const { called, client, node, other, stop } = yield* start
      client.send(INCR.repeat(300))
      yield* receives(client, ":300\r\n")
      yield* stop
      expect(node.hasLeft).toBe(false)
      client.send(INCR.repeat(300))
      yield* called(600)
      other.send(request("GET", "n"))
      yield* receives(other, "600\r\n")
      expect(client.received).toMatch(/:300\r\n$/)
      yield* TestClock.adjust(QUIET_MILLIS)
      expect(node.hasLeft).toBe(true)
      expect(yield* receives(client, ":600\r\n")).toMatch(/:600\r\n$/)
    }))

  it.effect("does not wait long for the rest of a request", () =>
    Effect.gen(function*() {
      const { client, node, stop } = yield* start
      client.send(INCR + INCR.slice(0, 5))
      yield* receives(client, ":1\r\n")
      yield* stop
      yield* TestClock.adjust(QUIET_MILLIS)
      expect(node.hasLeft).toBe(true)
    }))

  it.effect("does not wait for a client that always has a request in flight", () =>
    Effect.gen(function*() {
      const { called, client, node, stop } = yield* start
      node.held = true
      client.send(INCR + INCR.slice(0, 5))
      const [first] = yield* called(1)
      yield* stop
      client.send(INCR.slice(5))
      yield* called(2)
      first!.answer()
      yield* receives(client, ":1\r\n")
      yield* TestClock.adjust(20)
      expect(node.hasLeft).toBe(true)
    }))

  it.effect("ends in time although a pipeline never does", () =>
    Effect.gen(function*() {
      const { called, client, node, stop } = yield* start
      node.held = true
      client.send(INCR + INCR.slice(0, 5))
      yield* called(1)
      const closing = yield* stop
      yield* TestClock.adjust(Closing.CLOSING_MILLIS - 1)
      expect(closing.pollUnsafe()).toBeDefined()
      expect(yield* Effect.promise(() => client.ended())).toMatch(/^-UNKNOWN/)
    }))

  it.effect("gives a worker its time from the reply to its pop", () =>
    Effect.gen(function*() {
      const { called, client, node, release, stop } = yield* start
      node.apply(Command.encodeCall(Command.words("RPUSH", "tasks", "task")))
      node.held = true
      client.send(request("BRPOP", "tasks", "0"))
      yield* called(1)
      yield* stop
      yield* TestClock.adjust(2 * Closing.WORKERS_MILLIS)
      release()
      yield* receives(client, "task\r\n")
      yield* TestClock.adjust(Closing.WORKERS_MILLIS - 1)
      expect(node.hasLeft).toBe(false)
      client.send(request("HSET", "unacked", "task", "1"))
      expect(yield* receives(client, ":1\r\n")).toMatch(/:1\r\n$/)
    }))
})
