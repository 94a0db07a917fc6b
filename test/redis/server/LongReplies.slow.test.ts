/** Replies that take long: what the client receives, and how other clients are served meanwhile. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as Command from "../../../src/contract/Command.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import { FakeNode } from "../FakeNode.ts"
import { RawClient, request } from "../RawClient.ts"

const HOST = "127.0.0.1"

/** More than the socket buffers hold for a client that does not read. */
const FIELDS = 20_000
const value = "v".repeat(1_000)

const serve = Effect.gen(function*() {
  const node = new FakeNode()
  const layer = RedisServer.layer({ host: HOST, port: 0 })
  const services = yield* Layer.build(Layer.provide(layer, node.layer))
  const { port } = yield* Effect.provide(RedisServer.RedisServer, services)
  return {
    node,
    connect: Effect.promise(() => RawClient.connect({ host: HOST, port })),
    fill: () => {
      for (let at = 0; at < FIELDS; at++) {
        node.apply(Command.encodeCall(Command.words("hset", "h", `f${at}`, value)))
      }
    }
  }
})

const until = (client: RawClient, satisfied: (received: string) => boolean) =>
  Effect.promise(() => client.until(satisfied))

const endsWith = (end: string) => (received: string) => received.endsWith(end)

/** Sends a request, and returns the reply of one line. */
const ask = (client: RawClient, ...words: ReadonlyArray<string>) =>
  Effect.suspend(() => {
    client.received = ""
    client.send(request(...words))
    return until(client, endsWith("\r\n"))
  })

/** Checks only the length, because searching the received text each time would be slow. */
const isLong = (lengthBytes: number) => ({ length }: string) => length >= lengthBytes

/** The length of the reply to HGETALL, which does not depend on the order. */
const replyBytes = Array.from({ length: FIELDS }, (_, at) => {
  const field = `f${at}`
  return `$${field.length}\r\n${field}\r\n$${value.length}\r\n${value}\r\n`.length
}).reduce((sum, length) => sum + length, `*${2 * FIELDS}\r\n`.length)

/** The number of fields that a reply contains with their first value. */
const fieldsIn = (reply: string): number =>
  new Set(reply.match(/\$\d+\r\nf\d+\r\n\$1000\r\nv{1000}\r\n/g)).size

/** Sends a request for all fields and reads nothing. Returns once the node has received it. */
const beginReply = (node: FakeNode, client: RawClient, ...behind: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { length } = node.calls
    client.received = ""
    client.socket.pause()
    client.send(request("HGETALL", "h") + behind.join(""))
    yield* Effect.promise(() => node.called(length + 1))
  })

describe("a reply that takes long", () => {
  it.live("is consistent and delays no other client, even if its client does not read", () =>
    Effect.gen(function*() {
      const { connect, fill, node } = yield* serve
      fill()
      const [client, other] = [yield* connect, yield* connect]
      yield* beginReply(node, client, request("PING"))
      expect(yield* ask(other, "HLEN", "h")).toBe(`:${FIELDS}\r\n`)
      expect(yield* ask(other, "HSET", "h", "f0", "new", "new", "1")).toBe(":1\r\n")
      expect(yield* ask(other, "DEL", "h")).toBe(":1\r\n")
      expect(client.received).toBe("")
      client.socket.resume()
      const reply = yield* until(client, isLong(replyBytes + "+PONG\r\n".length))
      expect(reply.startsWith(`*${2 * FIELDS}\r\n`)).toBe(true)
      expect(fieldsIn(reply)).toBe(FIELDS)
    }))

  it.live("is not interrupted by an invalidation message", () =>
    Effect.gen(function*() {
      const { connect, fill, node } = yield* serve
      fill()
      const [client, other] = [yield* connect, yield* connect]
      client.send(request("HELLO", "3") + request("CLIENT", "TRACKING", "ON"))
      yield* until(client, endsWith("+OK\r\n"))
      yield* beginReply(node, client, request("PING"))
      expect(yield* ask(other, "DEL", "h")).toBe(":1\r\n")
      client.socket.resume()
      const behind = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nh\r\n+PONG\r\n"
      const reply = yield* until(client, isLong(replyBytes + behind.length))
      expect(reply.startsWith(`%${FIELDS}\r\n`)).toBe(true)
      expect(fieldsIn(reply)).toBe(FIELDS)
      expect(reply.endsWith(`\r\n${behind}`)).toBe(true)
    }))

  it.live("does not harm the server if its client disconnects", () =>
    Effect.gen(function*() {
      const { connect, fill, node } = yield* serve
      fill()
      const [client, other] = [yield* connect, yield* connect]
      yield* beginReply(node, client)
      client.socket.resetAndDestroy()
      yield* until(client, () => false)
      expect(yield* ask(other, "HLEN", "h")).toBe(`:${FIELDS}\r\n`)
    }))

  it.live("is left out after CLIENT REPLY SKIP", () =>
    Effect.gen(function*() {
      const { connect, fill } = yield* serve
      fill()
      const client = yield* connect
      client.send(request("CLIENT", "REPLY", "SKIP") + request("HGETALL", "h") + request("PING"))
      expect(yield* until(client, endsWith("\r\n"))).toBe("+PONG\r\n")
    }))
})

describe("many requests that take long", () => {
  it.live("let other clients be served in between", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve
      for (const key of ["a", "b"]) {
        node.apply(Command.encodeCall(Command.words("set", key, key.repeat(1_000))))
      }
      const [client, other] = [yield* connect, yield* connect]
      const replies = ":0\r\n".repeat(100)
      client.send(request("LCS", "a", "b", "LEN").repeat(100))
      yield* Effect.promise(() => node.called(1))
      expect(yield* ask(other, "PING")).toBe("+PONG\r\n")
      expect(client.received.length).toBeLessThan(replies.length)
      expect(yield* until(client, ({ length }) => length >= replies.length)).toBe(replies)
    }))
})
