import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import * as Command from "../../../src/contract/Command.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import * as EventLoopLive from "../../../src/live/EventLoopLive.ts"
import { FakeNode } from "../FakeNode.ts"
import { serve } from "../FakeServer.ts"
import type { RawClient } from "../RawClient.ts"
import { request } from "../RawClient.ts"

const addressOf = (client: RawClient) => {
  const { localAddress, localPort } = client.socket
  return `${localAddress}:${localPort}`
}

/** Sends the request and returns the reply. */
const ask = (client: RawClient, ...words: ReadonlyArray<string>) =>
  Effect.promise(async () => {
    const { length } = client.received
    client.send(request(...words))
    const received = await client.until((text) => text.length > length && text.endsWith("\r\n"))
    return received.slice(length)
  })

const idOf = (client: RawClient) =>
  Effect.map(ask(client, "CLIENT", "ID"), (reply) => Number(reply.slice(1)))

/** Two clients, named "one" and "other". */
const two = Effect.gen(function*() {
  const { connect } = yield* serve()
  const [one, other] = [yield* connect, yield* connect]
  yield* ask(one, "CLIENT", "SETNAME", "one")
  yield* ask(other, "CLIENT", "SETNAME", "other")
  return [one, other] as const
})

const ended = (client: RawClient) => Effect.promise(() => client.ended())

describe("CLIENT", () => {
  it.live("LIST lists all connections, or those with the given ids", () =>
    Effect.gen(function*() {
      const [one, other] = yield* two
      const id = yield* idOf(one)
      const lines = (yield* ask(one, "CLIENT", "LIST")).split(/\r?\n/).slice(1, 3)
      expect(lines[0]).toMatch(
        new RegExp(
          `^id=${id} addr=${
            addressOf(one)
          } laddr=\\S+ fd=-?\\d+ name=one age=\\d+ idle=\\d+ flags=N db=0 ` +
            "sub=0 psub=0 ssub=0 multi=-1 qbuf=26 qbuf-free=\\d+ argv-mem=10 multi-mem=0 " +
            "rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=\\d+ events=r " +
            "cmd=client\\|list user=default redir=-1 resp=2 lib-name= lib-ver=$"
        )
      )
      expect(lines[1]).toMatch(new RegExp(`^id=${id + 1} .* name=other .* cmd=client\\|setname `))
      expect(yield* ask(other, "CLIENT", "LIST", "ID", String(id + 1), "9"))
        .toMatch(new RegExp(`^\\$\\d+\r\nid=${id + 1} .*\n\r\n$`))
    }))

  it.live("knows no id of another node's client, which a proxy may bring along", () =>
    Effect.gen(function*() {
      const [elsewhere] = yield* two
      const id = String(yield* idOf(elsewhere))
      const { connect } = yield* serve({}, Object.assign(new FakeNode(), { id: "n2" }))
      // The first client of this node is the stranger whom the id must not name.
      yield* connect
      const client = yield* connect
      expect(yield* ask(client, "CLIENT", "TRACKING", "ON", "REDIRECT", id)).toMatch(/not exist/)
      expect(yield* ask(client, "CLIENT", "KILL", "ID", id)).toBe(":0\r\n")
    }))

  it.live("ID has at most 14 digits, beyond which Lua clients round a number", () =>
    Effect.gen(function*() {
      const connections = 10 ** 13
      for (const id of ["n1", "n2", "n3", "raftcache-0", "raftcache-1", "raftcache-2"]) {
        const { connect } = yield* serve({}, Object.assign(new FakeNode(), { id }))
        expect((yield* idOf(yield* connect)) + connections).toBeLessThan(10 ** 14)
      }
    }))

  it.live("KILL closes the connection with the given address", () =>
    Effect.gen(function*() {
      const [one, other] = yield* two
      expect(yield* ask(one, "CLIENT", "KILL", addressOf(other))).toBe("+OK\r\n")
      yield* ended(other)
    }))

  it.live("KILL closes the connections that match all filters, except its own", () =>
    Effect.gen(function*() {
      const [one, other] = yield* two
      const otherId = String((yield* idOf(one)) + 1)
      expect(yield* ask(one, "CLIENT", "KILL", "ID", otherId, "ADDR", addressOf(one))).toBe(
        ":0\r\n"
      )
      expect(yield* ask(one, "CLIENT", "KILL", "TYPE", "normal", "USER", "default")).toBe(":1\r\n")
      yield* ended(other)
      expect(yield* ask(one, "PING")).toBe("+PONG\r\n")
    }))

  it.live("KILL with MAXAGE closes the connections of at least that many seconds", () =>
    Effect.gen(function*() {
      const now = vi.spyOn(EventLoopLive.service, "nowMillis").mockReturnValue(0)
      yield* Effect.addFinalizer(() => Effect.sync(() => now.mockRestore()))
      const [one, other] = yield* two
      const kill = (age: string) => ask(one, "CLIENT", "KILL", "MAXAGE", age)
      expect(yield* kill("0")).toBe("-ERR maxage should be greater than 0\r\n")
      expect(yield* kill("x")).toBe("-ERR maxage is not an integer or out of range\r\n")
      now.mockReturnValue(1_999)
      expect(yield* kill("2")).toBe(":0\r\n")
      now.mockReturnValue(2_000)
      expect(yield* kill("2")).toBe(":1\r\n")
      yield* ended(other)
    }))

  it.live("KILL with SKIPME no replies before it closes its own connection", () =>
    Effect.gen(function*() {
      const [one] = yield* two
      const id = String(yield* idOf(one))
      expect(yield* ask(one, "CLIENT", "KILL", "ID", id, "SKIPME", "no")).toBe(":1\r\n")
      expect(yield* ended(one)).toBe(`+OK\r\n:${id}\r\n:1\r\n`)
    }))
})

describe("WAIT", () => {
  it.live("counts the other nodes of the majority that has stored the earlier writes", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      // Two voters and a learner.
      expect(yield* converse(request("SET", "a", "1"), request("WAIT", "1", "0"))).toBe(
        "+OK\r\n:1\r\n"
      )
    }))
})

describe("INFO", () => {
  it.live("counts the keys that have expired", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const one = yield* connect
      yield* ask(one, "SET", "a", "1", "PX", "10")
      Machine.apply(node.store, Command.encode({ _tag: "Time", millis: 10 }), 2)
      expect(yield* ask(one, "INFO", "stats")).toContain("expired_keys:1\r\n")
    }))
})

describe("CONFIG RESETSTAT", () => {
  it.live("resets the counters, but not the ids of connections", () =>
    Effect.gen(function*() {
      const { connect } = yield* serve()
      const one = yield* connect
      yield* ask(one, "CONFIG", "RESETSTAT")
      expect(yield* ask(one, "INFO", "stats")).toContain("total_commands_processed:1\r\n")
      expect(yield* idOf(yield* connect)).toBe((yield* idOf(one)) + 1)
    }))
})
