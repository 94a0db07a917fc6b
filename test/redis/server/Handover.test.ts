/** What a leader does for go-redis, which repeats the open writes when it follows a new leader. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import * as EventLoopLive from "../../../src/live/EventLoopLive.ts"
import { ELECTION_MILLIS, GATE_MILLIS, MOVE_MILLIS } from "../../../src/redis/server/Handover.ts"
import { FakeNode } from "../FakeNode.ts"
import { HOST, serveOnTestClock } from "../FakeServer.ts"
import { RawClient } from "../RawClient.ts"

const GO_REDIS = "CLIENT SETINFO LIB-NAME go-redis(,go1.24)"

const start = (isFollowed = true) =>
  Effect.gen(function*() {
    const node = new FakeNode()
    Object.assign(node.disk, { role: "Leader" })
    let nowMillis = 0
    const loop = { ...EventLoopLive.service, monotonicMillis: () => nowMillis }
    const scope = yield* Scope.make()
    const server = yield* Scope.provide(serveOnTestClock(node, {}, loop), scope)
    const open = (command: string) =>
      Effect.tap(
        RawClient.scoped({ host: HOST, port: server.port() }),
        (client) => Effect.promise(() => {
          client.send(`${command}\r\n`)
          return client.until((text) => text !== "").then(() => void (client.received = ""))
        })
      )
    const [goRedis, other] = [yield* open(GO_REDIS), yield* open("PING")]
    if (isFollowed) yield* open("SUBSCRIBE +switch-master")
    /** Returns when the server has handled all that was sent before. */
    const settle = Effect.promise(async () => {
      for (let round = 0; round < 2; round++) {
        other.received = ""
        other.send("PING\r\n")
        await other.until((text) => text.includes("PONG"))
      }
    })
    const pass = (millis: number) =>
      Effect.gen(function*() {
        for (const end = nowMillis + millis; nowMillis < end; yield* TestClock.adjust(100)) {
          nowMillis += 100
        }
        yield* settle
      })
    const send = (commands: string, client = goRedis) =>
      Effect.suspend(() => {
        client.send(`${commands.replaceAll(", ", "\r\n")}\r\n`)
        return settle
      })
    const follow = (leader: string | undefined) => {
      Object.assign(node.disk, { role: "Follower" })
      node.leader = leader
    }
    const writes = () => node.calls.filter(({ kind }) => kind === "write")
    const close = Effect.forkDetach(Scope.close(scope, Exit.void))
    yield* Effect.addFinalizer(() =>
      Effect.flatMap(close, (fiber) => Effect.andThen(TestClock.adjust(5_000), Fiber.await(fiber)))
    )
    return { close, follow, gate: node.transferGate, goRedis, node, open, pass, send, writes }
  })

describe("a planned transfer", () => {
  it.effect("begins when the open writes of go-redis are answered, and not those of others", () =>
    Effect.gen(function*() {
      const { gate, node, open, send, writes } = yield* start()
      node.holdsWrites = true
      yield* send("INCR a")
      expect(gate.mayBegin()).toBe(false)
      yield* send("INCR b", yield* open("PING"))
      expect(writes()).toHaveLength(2)
      writes()[0]!.answer()
      expect(gate.mayBegin()).toBe(true)
    }))

  it.effect("waits for a hung write only for a while", () =>
    Effect.gen(function*() {
      const { gate, node, pass, send } = yield* start()
      node.holdsWrites = true
      yield* send("INCR a")
      for (let millis = 0; millis < GATE_MILLIS; millis += 100, yield* pass(100)) {
        expect(gate.mayBegin()).toBe(false)
      }
      expect(gate.mayBegin()).toBe(true)
    }))

  it.effect("lets a pipeline that has begun go on", () =>
    Effect.gen(function*() {
      const { follow, gate, goRedis, send, writes } = yield* start()
      goRedis.send("INCR a\r\nINC")
      yield* Effect.promise(() => goRedis.until((text) => text === ":1\r\n"))
      expect(gate.mayBegin()).toBe(false)
      yield* send("R a")
      expect(gate.mayBegin()).toBe(true)
      follow("n2")
      yield* send("GET a, INCR a")
      expect(writes()).toHaveLength(2)
    }))

  it.effect("changes nothing if no client follows the leader", () =>
    Effect.gen(function*() {
      const { follow, gate, node, send, writes } = yield* start(false)
      node.holdsWrites = true
      yield* send("INCR a")
      expect(gate.mayBegin()).toBe(true)
      writes()[0]!.answer()
      follow("n2")
      yield* send("INCR a")
      expect(writes()).toHaveLength(2)
    }))
})

describe("a new write of go-redis at the former leader", () => {
  it.effect.each(["INCR a", "BLPOP jobs 0"])(
    "has no effect if its client moves: %s",
    (command) =>
      Effect.gen(function*() {
        const { follow, gate, goRedis, node, pass, send } = yield* start()
        const calls = node.calls.length
        gate.mayBegin()
        follow("n2")
        yield* send(command)
        yield* pass(MOVE_MILLIS - 100)
        goRedis.socket.end()
        expect(yield* Effect.promise(() => goRedis.ended())).toBe("")
        yield* pass(MOVE_MILLIS)
        expect(node.calls).toHaveLength(calls)
      })
  )

  it.effect("starts a moment after a slow election if its client stays", () =>
    Effect.gen(function*() {
      const { follow, gate, pass, send, writes } = yield* start()
      gate.mayBegin()
      follow(undefined)
      yield* send("INCR a")
      yield* pass(3 * MOVE_MILLIS)
      follow("n2")
      yield* pass(MOVE_MILLIS - 100)
      expect(writes()).toHaveLength(0)
      yield* pass(100)
      expect(writes()).toHaveLength(1)
    }))

  it.effect("starts if no leader is elected", () =>
    Effect.gen(function*() {
      const { follow, gate, pass, send, writes } = yield* start()
      gate.mayBegin()
      follow(undefined)
      yield* send("INCR a")
      yield* pass(ELECTION_MILLIS + MOVE_MILLIS)
      expect(writes()).toHaveLength(1)
    }))

  it.effect("starts at the next check after a transfer has failed", () =>
    Effect.gen(function*() {
      const { node, pass, send, writes } = yield* start()
      Object.assign(node.disk, { transfer: { to: "n2" } })
      yield* send("INCR a")
      expect(writes()).toHaveLength(0)
      Object.assign(node.disk, { transfer: undefined })
      yield* pass(100)
      expect(writes()).toHaveLength(1)
    }))

  it.effect("does not wait after a change of leader that was not planned", () =>
    Effect.gen(function*() {
      const { follow, pass, send, writes } = yield* start()
      yield* pass(100)
      follow("n2")
      yield* send("INCR a")
      expect(writes()).toHaveLength(1)
    }))
})

describe("a leader that shuts down", () => {
  it.effect("serves others until go-redis has its answers, and starts no write of it", () =>
    Effect.gen(function*() {
      const { close, node, open, pass, send, writes } = yield* start()
      const [second, other] = [yield* open(GO_REDIS), yield* open("PING")]
      node.holdsWrites = true
      yield* send("INCR a")
      yield* close
      yield* pass(100)
      yield* send("INCR b", second)
      yield* send("INCR c", other)
      expect([writes().length, node.hasLeft]).toEqual([2, false])
      for (const write of writes()) write.answer()
      yield* TestClock.adjust(10)
      expect([writes().length, node.hasLeft]).toEqual([2, true])
    }))
})
