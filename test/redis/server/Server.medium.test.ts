import { describe, expect, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { vi } from "vitest"
import * as Command from "../../../src/contract/Command.ts"
import * as Key from "../../../src/contract/Key.ts"
import * as Refusals from "../../../src/redis/server/Refusals.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import { UNANSWERED_LIMIT } from "../../../src/redis/server/UnansweredRequests.ts"
import type { FakeNode } from "../FakeNode.ts"
import { serve } from "../FakeServer.ts"
import type { RawClient } from "../RawClient.ts"
import { request } from "../RawClient.ts"

const called = (node: FakeNode, count: number) => Effect.promise(() => node.called(count))

const until = (client: RawClient, satisfied: (received: string) => boolean) =>
  Effect.promise(() => client.until(satisfied))

/**
 * A round trip. Meanwhile, the server has read what other clients sent before, unless it does not
 * read from them at the moment.
 */
const ping = (client: RawClient, round: number) => {
  client.send(request("PING"))
  return until(client, (received) => received.length === 7 * round)
}

const has = (text: string) => (received: string) => received.includes(text)

const kinds = (node: FakeNode) => node.calls.map(({ kind }) => kind)

describe("a client of the Redis server", () => {
  it.live("receives the replies to a pipeline in order, even if it closes its side", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const replies = yield* converse(
        request("PING"),
        request("SET", "a", "1"),
        request("get", "a"),
        "ECHO typed\r\n",
        request("INCR", "a"),
        request("GET", "b"),
        request("HELLO", "3"),
        request("GET", "b"),
        request("MGET", "a", "b")
      )
      const greeting = "%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.4.0\r\n" +
        "$5\r\nproto\r\n:3\r\n$2\r\nid\r\n:ID\r\n$4\r\nmode\r\n$10\r\nstandalone\r\n" +
        "$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n"
      expect(replies.replace(/(?<=id\r\n:)\d+/, "ID")).toBe(
        "+PONG\r\n+OK\r\n$1\r\n1\r\n$5\r\ntyped\r\n:2\r\n$-1\r\n" + greeting +
          "_\r\n*2\r\n$1\r\n2\r\n_\r\n"
      )
    }))

  it.live.each(["end", "resetAndDestroy"] as const)(
    "leaves orphans behind after %s",
    (leave) =>
      Effect.gen(function*() {
        const { connect, node } = yield* serve()
        const [client, other] = [yield* connect, yield* connect]
        node.held = true
        client.send(request("SET", "a", "1"))
        const [call] = yield* called(node, 1)
        expect(node.senders[0]).toMatchObject({ kind: "Redis", hasEnded: false })
        client.socket[leave]()
        for (const round of [1, 2, 3]) yield* ping(other, round)
        const { hasLeft } = node.senders[0]!
        call!.answer()
        expect(hasLeft).toBe(true)
      })
  )

  it.live("is a bulk load if two large values take all the room of its connection", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const client = yield* connect
      node.held = true
      client.send(request("SET", "a", "v".repeat(2_500_000)).repeat(2))
      for (const call of yield* called(node, 2)) call.answer()
      expect(node.senders[0]!.isBulk).toBe(true)
    }))

  it.live("receives the same replies if its bytes arrive one by one", () =>
    Effect.gen(function*() {
      const { connect } = yield* serve()
      const client = yield* connect
      client.socket.setNoDelay(true)
      for (const byte of request("SET", "a", "\r\n") + request("GET", "a")) client.send(byte)
      expect(yield* until(client, has("$2"))).toBe("+OK\r\n$2\r\n\r\n\r\n")
    }))

  it.live("may use every byte in keys and values", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const bytes = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code)).join("")
      expect(yield* converse(request("SET", bytes, bytes), request("GET", bytes)))
        .toBe(`+OK\r\n$256\r\n${bytes}\r\n`)
    }))

  it.live("is disconnected by QUIT, and no later request is executed", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const client = yield* connect
      client.send(request("SET", "a", "1") + request("QUIT") + request("SET", "a", "2"))
      expect(yield* Effect.promise(() => client.ended())).toBe("+OK\r\n+OK\r\n")
      expect(kinds(node)).toEqual(["write"])
    }))

  it.live("receives a protocol error after its other replies, and is disconnected", () =>
    Effect.gen(function*() {
      const { connect } = yield* serve()
      const client = yield* connect
      client.send(request("INCR", "a") + "*1\r\n:1\r\n" + request("PING"))
      expect(yield* Effect.promise(() => client.ended()))
        .toBe(":1\r\n-ERR Protocol error: expected '$', got ':'\r\n")
    }))

  it.live("is disconnected without a reply if it sends HTTP, as a browser would", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const client = yield* connect
      client.send("POST / HTTP/1.1\r\nHost: x\r\n\r\nFLUSHALL\r\n")
      expect(yield* Effect.promise(() => client.ended())).toBe("")
      expect(node.calls).toEqual([])
    }))

  it.live("receives an error for a value that is too long, and stays connected", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const value = "v".repeat(Command.VALUE_LIMIT_BYTES)
      const replies = yield* converse(
        request("SET", "a", `${value}v`),
        request("SET", "b", value),
        request("STRLEN", "b"),
        request("SET", "k".repeat(Key.LIMIT_BYTES + 1), "")
      )
      expect(replies).toBe(
        "-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n+OK\r\n" +
          `:${Command.VALUE_LIMIT_BYTES}\r\n` +
          `-ERR the key is longer than ${Key.LIMIT_BYTES} bytes. Use a shorter one\r\n`
      )
    }))

  it.live("receives an error instead of a reply that would be too long", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const value = "v".repeat(Command.VALUE_LIMIT_BYTES)
      const replies = yield* converse(
        request("SET", "a", value),
        request("MGET", ...Array.from({ length: 65 }, () => "a"))
      )
      expect(replies).toMatch(
        /^\+OK\r\n-ERR the reply would have more than 536870912 bytes\. Ask for/
      )
    }))
})

describe("a connection", () => {
  it.live("sends consecutive writes to the node without waiting", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(request("SET", "a", "1") + request("PING") + request("INCR", "a"))
      yield* called(node, 2)
      expect(kinds(node)).toEqual(["write", "write"])
      for (const { answer } of node.calls) answer()
      expect(yield* until(client, has(":2"))).toBe("+OK\r\n+PONG\r\n:2\r\n")
    }))

  it.live("uses one read of the node for all reads that arrive together", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(request("GET", "a") + request("PING") + request("EXISTS", "a"))
      const [read] = yield* called(node, 1)
      read!.answer()
      expect(yield* until(client, has(":0"))).toBe("$-1\r\n+PONG\r\n:0\r\n")
      client.send(request("GET", "a"))
      const calls = yield* called(node, 2)
      expect(kinds(node)).toEqual(["read", "read"])
      calls[1]!.answer()
    }))

  it.live("shows each read the writes before it, and none after it", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(
        request("SET", "a", "1") + request("SET", "a", "2") + request("GET", "a") +
          request("SET", "a", "3") + request("GET", "a")
      )
      // All are sent to the node at once, and the two reads share one read of the node.
      const calls = yield* called(node, 4)
      expect(kinds(node)).toEqual(["write", "write", "read", "write"])
      for (const at of [0, 1, 3, 2]) calls[at]!.answer()
      expect(yield* until(client, has("3"))).toBe("+OK\r\n+OK\r\n$1\r\n2\r\n+OK\r\n$1\r\n3\r\n")
    }))

  it.live("rejects a read if a snapshot has replaced the write after it", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(
        request("SET", "a", "1") + request("GET", "a") + request("SET", "a", "2") +
          request("GET", "a")
      )
      const [first, read, second] = yield* called(node, 3)
      second!.answer({ _tag: "UnknownOutcome" })
      read!.answer()
      first!.answer()
      expect(yield* until(client, has("$1"))).toMatch(
        /^\+OK\r\n-TRYAGAIN .*\r\n-UNKNOWN .*\r\n\$1\r\n1\r\n$/
      )
    }))

  it.live("lets writes wait for an earlier WATCH, and for a read with client tracking", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const watching = yield* connect
      watching.send(request("WATCH", "a") + request("SET", "a", "1"))
      const [watch] = yield* called(node, 1)
      yield* ping(yield* connect, 1)
      expect(kinds(node)).toEqual(["read"])
      watch!.answer()
      const write = (yield* called(node, 2))[1]!
      write.answer()

      const tracking = yield* connect
      tracking.send(
        request("HELLO", "3") + request("CLIENT", "TRACKING", "ON") + request("GET", "a") +
          request("SET", "a", "2")
      )
      const read = (yield* called(node, 3))[2]!
      yield* ping(yield* connect, 1)
      expect(kinds(node)).toEqual(["read", "write", "read"])
      read.answer()
      yield* called(node, 4)
    }))

  it.live("lets a transaction wait only if a key is watched", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      const transaction = request("MULTI") + request("GETEX", "a") + request("EXEC")
      client.send(request("INCR", "a") + request("GET", "a") + transaction + request("INCR", "a"))
      const calls = yield* called(node, 4)
      expect(kinds(node)).toEqual(["write", "read", "write", "write"])
      for (const { answer } of calls) answer()
      expect(yield* until(client, has(":2")))
        .toBe(":1\r\n$1\r\n1\r\n+OK\r\n+QUEUED\r\n*1\r\n$1\r\n1\r\n:2\r\n")

      // Whether a key is watched is known once all requests before EXEC are answered.
      client.send(request("WATCH", "a") + request("INCR", "b") + transaction)
      const watch = (yield* called(node, 5))[4]!
      watch.answer()
      const increment = (yield* called(node, 6))[5]!
      yield* ping(yield* connect, 1)
      expect(node.calls.length).toBe(6)
      increment.answer()
      yield* called(node, 7)
    }))

  it.live("replies in the order of the requests, in whatever order the node answers", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(request("SET", "a", "1") + request("INCR", "b") + request("PING"))
      const calls = yield* called(node, 2)
      calls[1]!.answer()
      calls[0]!.answer({ _tag: "UnknownOutcome" })
      expect(yield* until(client, has("PONG")))
        .toBe("-UNKNOWN write outcome unknown\r\n:1\r\n+PONG\r\n")
    }))

  it.live("changes the protocol for the replies after HELLO, not for earlier ones", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(request("GET", "a") + request("HELLO", "3") + request("GET", "a"))
      const [before] = yield* called(node, 1)
      before!.answer()
      const [, after] = yield* called(node, 2)
      after!.answer()
      const replies = yield* until(client, has("_\r\n"))
      expect(replies).toMatch(/^\$-1\r\n%7\r\n[^]*_\r\n$/)
    }))
})

describe("a request that the node does not execute", () => {
  it.live.each(
    [
      ["NoLeader", "CLUSTERDOWN No Raft leader: "],
      ["Overloaded", "TRYAGAIN "],
      ["Stopping", "CLUSTERDOWN This node is stopping: "]
    ] as const
  )(
    "receives an error if the reason is %s, and its client stays connected",
    ([reason, text]) =>
      Effect.gen(function*() {
        const { connect, node } = yield* serve()
        node.held = true
        const client = yield* connect
        client.send(request("GET", "a") + request("GET", "b"))
        ;(yield* called(node, 1))[0]!.answer({ _tag: "Refused", reason })
        yield* until(client, (received) => received.split("\r\n").length === 3)
        client.send(request("INCR", "a"))
        ;(yield* called(node, 2))[1]!.answer({ _tag: "Refused", reason })
        client.send(request("PING"))
        const lines = (yield* until(client, has("PONG"))).split("\r\n")
        const refusal = `-${Refusals.REFUSALS[reason]}`
        expect(lines).toEqual([refusal, refusal, refusal, "+PONG", ""])
        expect(refusal.startsWith(`-${text}`)).toBe(true)
      })
  )

  it.live("receives exactly this error if it is a write with an unknown outcome", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(request("SET", "a", "1"))
      ;(yield* called(node, 1))[0]!.answer({ _tag: "UnknownOutcome" })
      expect(yield* until(client, has("\r\n"))).toBe("-UNKNOWN write outcome unknown\r\n")
    }))
})

describe("a client that sends requests faster than they are answered", () => {
  it.live("has a limited number of requests in progress, and receives every reply", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      const count = 5 * UNANSWERED_LIMIT
      client.send(request("INCR", "a").repeat(count))
      yield* called(node, UNANSWERED_LIMIT)
      // After a round trip of another client, the first one has started all requests that it may
      // start.
      const other = yield* connect
      yield* ping(other, 1)
      expect(node.calls.length).toBe(UNANSWERED_LIMIT)
      node.held = false
      for (const { answer } of node.calls) answer()
      const replies = Array.from({ length: count }, (_, index) => `:${index + 1}\r\n`).join("")
      expect(yield* until(client, (received) => received.length >= replies.length)).toBe(replies)
    }))

  it.live("is not read from while its earlier requests wait", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      node.held = true
      const client = yield* connect
      const echo = request("ECHO", "e".repeat(64 * 1024))
      const count = 300
      client.send(request("INCR", "a") + request("GET", "a") + echo.repeat(count))
      const [write] = yield* called(node, 1)
      const other = yield* connect
      for (let round = 1; round <= 50; round++) yield* ping(other, round)
      // The socket buffers hold less than half of it.
      expect(client.socket.writableLength).toBeGreaterThan((count * echo.length) / 2)
      write!.answer()
      const [, read] = yield* called(node, 2)
      read!.answer()
      const replies = ":1\r\n$1\r\n1\r\n" + echo.slice(echo.lastIndexOf("$")).repeat(count)
      const received = yield* until(client, (text) => text.length >= replies.length)
      expect(received === replies).toBe(true)
    }))

  it.live("has few replies in memory while it does not read, and loses none", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const other = yield* connect
      const values = ["a", "b", "c"].map((letter) => letter.repeat(64 * 1024))
      for (const value of values) other.send(request("SET", value[0]!, value))
      yield* called(node, 3)
      const looked = vi.spyOn(node.store, "countLookup")

      const client = yield* connect
      client.socket.pause()
      const count = 400
      let replies = ""
      for (let sent = 0; sent < count; sent++) {
        const value = values[sent % values.length]!
        client.send(request("GET", value[0]!))
        yield* called(node, 4 + sent)
        replies += `$${value.length}\r\n${value}\r\n`
      }
      yield* until(other, (received) => received === "+OK\r\n".repeat(3))
      // The socket buffers take some of them, and ours no more than its limit.
      expect(looked.mock.calls.length).toBeLessThan(count / 2)

      client.socket.resume()
      const received = yield* until(client, (text) => text.length >= replies.length)
      expect(received === replies).toBe(true)
      expect(looked.mock.calls.length).toBe(count)
    }))

  it.live("may disconnect at any time", () =>
    Effect.gen(function*() {
      const { connect, converse, node } = yield* serve()
      node.held = true
      const client = yield* connect
      client.send(request("INCR", "a") + request("GET", "a"))
      const [write] = yield* called(node, 1)
      client.socket.resetAndDestroy()
      yield* until(client, () => false)
      yield* converse(request("PING"))
      write!.answer()
      node.held = false
      expect(yield* converse(request("GET", "a"))).toBe("$1\r\n1\r\n")
    }))
})

describe("the Redis server", () => {
  it.live("rejects and counts connections beyond its limit, as Redis does", () =>
    Effect.gen(function*() {
      const { connect, converse } = yield* serve({ connectionsLimit: 2 })
      const one = yield* connect
      const two = yield* connect
      one.send(request("INFO", "stats", "clients"))
      expect(yield* until(one, has("rejected"))).toContain("connected_clients:2\r\nmaxclients:2")
      expect(yield* converse("")).toBe("-ERR max number of clients reached\r\n")
      two.send(request("INFO", "stats"))
      expect(yield* until(two, has("rejected"))).toContain("rejected_connections:1")
      two.send(request("QUIT"))
      yield* Effect.promise(() => two.ended())
      expect(yield* converse(request("PING"))).toBe("+PONG\r\n")
    }))

  it.live("explains what to do if its port is in use", () =>
    Effect.gen(function*() {
      const { where } = yield* serve()
      const error = yield* Effect.flip(serve({ port: where.port }))
      expect(error.reason).toBe("AddressInUse")
      expect(error.message).toBe(
        `port ${where.port} of 127.0.0.1 is already in use (EADDRINUSE). ` +
          `Stop the process that uses it, or choose another ` +
          "port for Redis clients (0 takes any free one)"
      )
    }))

  it.live("explains what to do if it cannot listen on its address", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(serve({ host: "192.0.2.1", protectedMode: false }))
      expect(error.reason).toBe("Listen")
      expect(error.message).toContain("Choose an address of this machine")
    }))

  it.live("answers the requests that it has received before it closes", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { connect, node } = yield* Scope.provide(serve(), scope)
      node.held = true
      const busy = yield* connect
      const idle = yield* connect
      busy.send(request("INCR", "a"))
      const [write] = yield* called(node, 1)
      const closing = yield* Effect.forkChild(Scope.close(scope, Exit.void))
      expect(yield* Effect.promise(() => idle.ended())).toBe("")
      write!.answer()
      expect(yield* Effect.promise(() => busy.ended())).toBe(":1\r\n")
      yield* Fiber.join(closing)
    }))

  it.effect("leaves requests unanswered that its stopping node refuses", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { connect, node } = yield* Scope.provide(serve(), scope)
      node.held = true
      const client = yield* connect
      client.send(request("INCR", "a") + request("INCR", "a") + request("PING"))
      const [begun, refused] = yield* called(node, 2)
      const closing = yield* Effect.forkChild(Scope.close(scope, Exit.void))
      while (!node.hasLeft) yield* Effect.yieldNow
      begun!.answer()
      refused!.answer({ _tag: "Refused", reason: "Stopping" })
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS)
      expect(yield* Effect.promise(() => client.ended())).toBe(":1\r\n")
      yield* Fiber.join(closing)
    }))

  it.effect("answers what it has begun, and leaves the rest for the client to send again", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { connect, node } = yield* Scope.provide(serve(), scope)
      node.held = true
      const client = yield* connect
      client.send(request("INCR", "a"))
      const [begun] = yield* called(node, 1)
      const closing = yield* Effect.forkChild(Scope.close(scope, Exit.void))
      while (!node.hasLeft) yield* Effect.yieldNow
      client.send(request("INCR", "a"))
      begun!.answer()
      yield* until(client, has(":1"))
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS - 1)
      expect(client.socket.readableEnded).toBe(false)
      yield* TestClock.adjust(1)
      expect(yield* Effect.promise(() => client.ended())).toBe(":1\r\n")
      expect(node.calls).toHaveLength(1)
      yield* Fiber.join(closing)
    }))

  it.effect("waits a limited time for open requests, and then reports their true state", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { connect, node } = yield* Scope.provide(serve(), scope)
      node.held = true
      const client = yield* connect
      client.send(request("INCR", "a") + request("GET", "a"))
      yield* called(node, 1)
      const closed = yield* Deferred.make<void>()
      yield* Effect.forkChild(
        Scope.close(scope, Exit.void).pipe(
          Effect.andThen(Deferred.succeed(closed, undefined))
        )
      )
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS)
      yield* TestClock.adjust(RedisServer.CLOSE_GRACE_MILLIS - 1)
      expect(yield* Deferred.isDone(closed)).toBe(false)
      expect(client.closed).toBe(false)
      yield* TestClock.adjust(1)
      yield* Deferred.await(closed)
      expect(yield* Effect.promise(() => client.ended())).toBe("-UNKNOWN write outcome unknown\r\n")
    }))
})
