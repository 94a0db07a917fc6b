/** Blocking commands on the connections of one server, over a fake node. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import * as Waiters from "../../../src/access/waiters/Waiters.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Closing from "../../../src/redis/server/Closing.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import { WAITED_KEYS_LIMIT } from "../../../src/service/RequestRules.ts"
import type { FakeNode } from "../FakeNode.ts"
import { serve } from "../FakeServer.ts"
import { RawClient, request } from "../RawClient.ts"

const requests = (...lines: ReadonlyArray<string>): string =>
  lines.map((line) => request(...line.split(" "))).join("")

const NIL = "*-1\r\n"

const setUp = Effect.gen(function*() {
  const served = yield* serve()
  const ask = (...lines: ReadonlyArray<string>) => served.converse(requests(...lines))
  const untilBlocked = (count: number) =>
    Effect.repeat(ask("INFO clients"), {
      until: (info) => info.includes(`blocked_clients:${count}\r`)
    })
  const blockedNow = Effect.map(
    ask("INFO clients"),
    (info) => Number(/blocked_clients:(\d+)/.exec(info)![1])
  )
  /** Sends the requests on a new connection, and returns when one of them waits. */
  const block = (...lines: ReadonlyArray<string>) =>
    Effect.gen(function*() {
      const before = yield* blockedNow
      const client = yield* served.connect
      client.send(requests(...lines))
      yield* untilBlocked(before + 1)
      return client
    })
  const writes = () => served.node.calls.filter(({ kind }) => kind === "write").length
  return { ...served, ask, block, blockedNow, untilBlocked, writes }
})

const receives = (client: RawClient, expected: string) =>
  Effect.map(
    Effect.promise(() => client.until(({ length }) => length >= expected.length)),
    (received) => expect(received).toBe(expected)
  )

const ended = (client: RawClient) => Effect.promise(() => client.ended())

const firstWrite = (node: FakeNode) =>
  Effect.promise(async () => {
    const find = () => node.calls.find(({ kind }) => kind === "write")
    while (find() === undefined) await node.called(node.calls.length + 1)
    return find()!
  })

const call = (line: string): Uint8Array => Command.encodeCall(Command.words(...line.split(" ")))

describe("a blocking pop", () => {
  it.effect.each([
    ["BLPOP x k 0", "RPUSH k a b", request("k", "a")],
    ["BRPOP k 0", "RPUSH k a b", request("k", "b")],
    ["BLMOVE k to LEFT RIGHT 0", "RPUSH k a b", "$1\r\na\r\n"],
    ["BRPOPLPUSH k to 0", "RPUSH k a b", "$1\r\nb\r\n"],
    ["BLMPOP 0 2 x k LEFT COUNT 5", "RPUSH k a b", `*2\r\n$1\r\nk\r\n${request("a", "b")}`]
  ])(
    "%s waits for %s, and writes nothing until then",
    ([waits, pushes, reply]) =>
      Effect.gen(function*() {
        const { ask, block, node, writes } = yield* setUp
        const observers = node.store.observers.size
        const client = yield* block(waits!)
        expect(writes()).toBe(0)
        yield* ask(pushes!)
        yield* receives(client, reply!)
        expect([writes(), node.store.observers.size]).toEqual([2, observers])
      })
  )

  it.effect("serves the oldest waiters, with one pop for each item", () =>
    Effect.gen(function*() {
      const { ask, block, blockedNow, writes } = yield* setUp
      const clients = yield* Effect.replicateEffect(block("BLPOP k 0"), 4)
      yield* ask("RPUSH k a b")
      yield* receives(clients[0]!, request("k", "a"))
      yield* receives(clients[1]!, request("k", "b"))
      expect([yield* blockedNow, writes()]).toEqual([2, 3])
    }))

  it.effect("keeps its place if another command takes the item first", () =>
    Effect.gen(function*() {
      const { ask, block, node } = yield* setUp
      const [first] = yield* Effect.replicateEffect(block("BLPOP k 0"), 2)
      node.held = true
      node.apply(call("rpush k a"))
      const pop = yield* firstWrite(node)
      node.apply(call("lpop k"))
      node.held = false
      pop.answer()
      yield* ask("RPUSH k b")
      yield* receives(first!, request("k", "b"))
    }))

  it.effect("holds back the requests behind it, but not the replies before it", () =>
    Effect.gen(function*() {
      const { ask, block } = yield* setUp
      const client = yield* block("SET a 1", "BLPOP k 0", "INCR a", "QUIT")
      expect(yield* ask("INCR a", "RPUSH k x")).toBe(":2\r\n:1\r\n")
      expect(yield* ended(client)).toBe(`+OK\r\n${request("k", "x")}:3\r\n+OK\r\n`)
    }))

  it.effect("does not wait in a transaction, with a bad argument, or for another type", () =>
    Effect.gen(function*() {
      const { ask } = yield* setUp
      expect(yield* ask("MULTI", "BLPOP k 0", "EXEC")).toBe(`+OK\r\n+QUEUED\r\n*1\r\n${NIL}`)
      expect(yield* ask("BLPOP k -1")).toBe("-ERR timeout is negative\r\n")
      expect(yield* ask("SET k v", "BLPOP k 0")).toMatch(/^\+OK\r\n-WRONGTYPE /)
    }))

  it.effect.each(
    [
      ["BLPOP k 0", ["DEL k", "RPUSH k a"], request("k", "a")],
      ["BLPOP k l 0", ["RPUSH l a"], request("l", "a")],
      ["BZMPOP 0 2 k z MIN", ["ZADD z 1 a"], `*2\r\n$1\r\nz\r\n*1\r\n${request("a", "1")}`],
      [
        "XREAD BLOCK 0 STREAMS k s 9 0",
        ["XADD s 1 f v"],
        `*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-0\r\n${request("f", "v")}`
      ]
    ] as const
  )(
    "%s waits on if k gets another type",
    ([waits, lines, reply]) =>
      Effect.gen(function*() {
        const { ask, block } = yield* setUp
        const client = yield* block("SELECT 1", waits)
        for (const line of ["SET k text", ...lines]) yield* ask("SELECT 1", line)
        yield* receives(client, `+OK\r\n${reply}`)
      })
  )

  it.effect("is refused for too many keys", () =>
    Effect.gen(function*() {
      const { ask } = yield* setUp
      const keys = "k ".repeat(WAITED_KEYS_LIMIT + 1)
      expect(yield* ask(`BLPOP ${keys}0`)).toMatch(/^-ERR .* at most 10000 keys/)
    }))

  it.effect("is refused at once by a full store only if it needs memory", () =>
    Effect.gen(function*() {
      const { ask, node } = yield* setUp
      yield* ask("RPUSH k a b")
      node.store.limitBytes = 1
      expect(yield* ask("BLMOVE empty to LEFT LEFT 0")).toMatch(/^-OOM /)
      expect(yield* ask("BLPOP k 0")).toBe(request("k", "a"))
    }))

  it.effect("waits in a full store if eviction can make room", () =>
    Effect.gen(function*() {
      const { ask, block, converse, node } = yield* setUp
      yield* converse(request("SET", "p:1", `[1,"json",0,null,"p:",7]\n`, "EX", "3600"))
      node.store.limitBytes = 1
      const client = yield* block("BLMOVE k to LEFT LEFT 0")
      node.store.limitBytes = 0
      yield* ask("RPUSH k a")
      yield* receives(client, "$1\r\na\r\n")
    }))
})

describe("XREAD BLOCK", () => {
  const entry = (id: string) =>
    `*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n${id}\r\n${request("f", "v")}`

  it.effect("gives a new entry to all readers, more than one step serves, and writes nothing", () =>
    Effect.gen(function*() {
      const { ask, block, writes } = yield* setUp
      yield* ask("XADD s 1-1 f v")
      // Each reader has enough keys that a step ends after it.
      const others = Array.from({ length: Waiters.STEP_KEYS }, (_, at) => `other${at}`)
      const line = `XREAD BLOCK 0 STREAMS s ${others.join(" ")}${" $".repeat(others.length + 1)}`
      const readers = yield* Effect.replicateEffect(block(line), 3)
      const ahead = yield* block("XREAD BLOCK 0 STREAMS s 2-1")
      yield* ask("XADD s 2-1 f v")
      for (const reader of readers) yield* receives(reader, entry("2-1"))
      yield* ask("XADD s 3-1 f v")
      yield* receives(ahead, entry("3-1"))
      expect(writes()).toBe(3)
    }))

  it.effect("in a group gives each entry to one consumer, and ends with the group", () =>
    Effect.gen(function*() {
      const { ask, block } = yield* setUp
      yield* ask("XGROUP CREATE s g $ MKSTREAM")
      const ann = yield* block("XREADGROUP GROUP g ann BLOCK 0 STREAMS s >")
      const bob = yield* block("XREADGROUP GROUP g bob BLOCK 0 STREAMS s >", "QUIT")
      yield* ask("XADD s 1-1 f v")
      yield* receives(ann, entry("1-1"))
      yield* ask("XGROUP DESTROY s g")
      expect(yield* ended(bob)).toMatch(/^-NOGROUP the consumer group this client was blocked/)
    }))

  it.effect.each(["DEL s", "SET s text"])(
    "in a group ends at %s",
    (line) =>
      Effect.gen(function*() {
        const { ask, block } = yield* setUp
        yield* ask("XGROUP CREATE s g $ MKSTREAM")
        const client = yield* block("XREADGROUP GROUP g ann BLOCK 0 STREAMS s >")
        yield* ask(line)
        yield* receives(client, "-UNBLOCKED the stream key no longer exists\r\n")
      })
  )

  it.effect("is refused in RAFT READ", () =>
    Effect.gen(function*() {
      const { ask } = yield* setUp
      expect(yield* ask("RAFT READ stale XREAD BLOCK 0 STREAMS s $")).toMatch(/^-ERR .* waits/)
    }))
})

describe("a waiting client", () => {
  it.effect("gets nil at its timeout, and the wait counts neither as slow nor as latency", () =>
    Effect.gen(function*() {
      const { ask, connect } = yield* setUp
      yield* ask("CONFIG SET slowlog-log-slower-than 300000")
      const client = yield* connect
      client.send(requests("BLMOVE k to LEFT LEFT 0.3"))
      yield* receives(client, NIL)
      expect(yield* ask("SLOWLOG GET")).not.toContain("BLMOVE")
      const stats = yield* ask("INFO commandstats")
      expect(Number(/cmdstat_blmove:calls=1,usec=(\d+)/.exec(stats)![1])).toBeLessThan(300_000)
    }))

  it.effect.each(["end", "destroy", "resetAndDestroy"] as const)(
    "that leaves by %s takes nothing, and its later requests are not executed",
    (how) =>
      Effect.gen(function*() {
        const { ask, block, untilBlocked } = yield* setUp
        const client = yield* block("BLPOP k 0", "SET later 1")
        client.socket[how]()
        expect(yield* ended(client)).toBe("")
        yield* untilBlocked(0)
        yield* ask("RPUSH k a")
        expect(yield* ask("LLEN k", "EXISTS later")).toBe(":1\r\n:0\r\n")
      })
  )

  it.effect("that has closed only its sending side gets what is there already", () =>
    Effect.gen(function*() {
      const { ask } = yield* setUp
      expect(yield* ask("RPUSH k a", "BLPOP k 0", "BLPOP k 0")).toBe(`:1\r\n${request("k", "a")}`)
    }))

  it.effect.each([
    ["UNBLOCK ID", `${NIL}+OK\r\n`],
    ["UNBLOCK ID ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n+OK\r\n"],
    ["KILL id ID", ""]
  ])("has the flag b until CLIENT %s", ([subcommand, reply]) =>
    Effect.gen(function*() {
      const { ask, block } = yield* setUp
      const client = yield* block("BLPOP k 0", "QUIT")
      const [, id] = /id=(\d+) .* flags=b .* cmd=blpop/.exec(yield* ask("CLIENT LIST"))!
      expect(yield* ask(`CLIENT ${subcommand!.replace("ID", id!)}`)).toBe(":1\r\n")
      expect(yield* ended(client)).toBe(reply)
      expect(yield* ask("CLIENT LIST")).not.toContain("flags=b")
    }))

  it.effect("is told if the outcome of its pop is unknown", () =>
    Effect.gen(function*() {
      const { block, node } = yield* setUp
      const client = yield* block("BLPOP k 0")
      node.held = true
      node.apply(call("rpush k a"))
      const pop = yield* firstWrite(node)
      pop.answer({ _tag: "UnknownOutcome" })
      yield* receives(client, "-UNKNOWN write outcome unknown\r\n")
    }))

  it.effect("loses its connection without a reply at a node without a leader", () =>
    Effect.gen(function*() {
      const { block, node } = yield* setUp
      const client = yield* block("BLPOP k 0", "PING")
      node.held = true
      node.apply(call("rpush k a"))
      const pop = yield* firstWrite(node)
      pop.answer({ _tag: "Refused", reason: "NoLeader" })
      expect(yield* ended(client)).toBe("")
    }))

  it.effect("loses its connection without a reply at a node that stops", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { untilBlocked, where } = yield* Scope.provide(setUp, scope)
      const client = yield* RawClient.scoped(where)
      client.send(requests("BLPOP k 0"))
      yield* untilBlocked(1)
      const closing = yield* Effect.forkChild(Scope.close(scope, Exit.void))
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS)
      expect(yield* ended(client)).toBe("")
      yield* Fiber.join(closing)
    }))
})

describe("a node that stops", () => {
  const stopping = Effect.gen(function*() {
    const scope = yield* Scope.make()
    const served = yield* Scope.provide(setUp, scope)
    const [worker, other] = [
      yield* RawClient.scoped(served.where),
      yield* RawClient.scoped(served.where)
    ]
    worker.send(requests("BLPOP k 0"))
    yield* served.untilBlocked(1)
    const stop = Effect.tap(Effect.forkChild(Scope.close(scope, Exit.void)), TestClock.adjust(1))
    return { ...served, other, stop, worker }
  })

  const ITEM = "*2\r\n$1\r\nk\r\n$1\r\na\r\n"

  it.effect.each(["is in flight", "has just ended"])(
    "lets a worker record its item if the pop %s, and pops no further item",
    (moment) =>
      Effect.gen(function*() {
        const { node, other, stop, untilBlocked, worker } = yield* stopping
        node.held = true
        node.apply(call("rpush k a b"))
        const pop = yield* firstWrite(node)
        node.held = false
        if (moment === "has just ended") pop.answer()
        const closing = yield* stop
        if (moment === "is in flight") pop.answer()
        yield* receives(worker, ITEM)
        other.send(requests("HSET unacked a 1"))
        yield* receives(other, ":1\r\n")
        worker.send(requests("BLPOP k 0"))
        yield* untilBlocked(1)
        yield* TestClock.adjust(Closing.WORKERS_MILLIS + RedisServer.LINGER_MILLIS)
        expect(yield* ended(worker)).toBe(ITEM)
        other.socket.destroy()
        worker.socket.destroy()
        yield* Fiber.join(closing)
      })
  )

  it.effect("does not wait for a worker whose last pop is older", () =>
    Effect.gen(function*() {
      const { node, stop, worker } = yield* stopping
      node.apply(call("rpush k a"))
      yield* receives(worker, ITEM)
      yield* TestClock.adjust(Closing.WORKERS_MILLIS)
      yield* stop
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS)
      expect(yield* ended(worker)).toBe(ITEM)
    }))
})
