/** A Redis server whose node loses its leader. Its checks run on the test clock. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Logger, TestClock } from "effect"
import * as EventLoopLive from "../../../src/live/EventLoopLive.js"
import * as Transport from "../../../src/live/Transport.js"
import { REFUSALS, UNKNOWN_OUTCOME } from "../../../src/redis/server/Refusals.js"
import * as Serving from "../../../src/redis/server/Serving.js"
import { EventLoop } from "../../../src/service/EventLoop.js"
import { Listener } from "../../../src/service/Socket.js"
import { OPTIONS } from "../../../src/sim/redis/RedisClients.js"
import { FakeNode } from "../FakeNode.js"
import { HOST } from "../FakeServer.js"
import { RawClient } from "../RawClient.js"

const listen: Listener["Type"]["listen"] = ({ accept }) =>
  Effect.orDie(Transport.listen({ host: HOST, port: 0, allowHalfOpen: true }, accept, () => {}))

/** Sends the commands, and returns whether the server has answered instead of closing. */
const isServed = (client: RawClient, ...commands: ReadonlyArray<string>) =>
  Effect.promise(async () => {
    const token = `token${client.received.length}`
    client.send([...commands, `PING ${token}`, ""].join("\r\n"))
    return (await client.until((text) => text.includes(token))).includes(token)
  })

const start = (options: Partial<Serving.Options> = {}, node = new FakeNode()) =>
  Effect.gen(function*() {
    const logged: Array<string> = []
    const logger = Logger.make(({ message }) => void logged.push(String(message)))
    const server = yield* Serving.make({ ...OPTIONS, ...options }).pipe(
      Effect.provideService(EventLoop, EventLoopLive.service),
      Effect.provideService(Listener, { listen }),
      Effect.provide([node.layer, Logger.replace(Logger.defaultLogger, logger)])
    )
    const connect = RawClient.scoped({ host: HOST, port: server.port() })
    const open = (...commands: ReadonlyArray<string>) =>
      Effect.tap(connect, (client) => isServed(client, ...commands))
    const loseLeaderFor = (millis: number) => {
      node.leader = undefined
      node.leaderLosses++
      return TestClock.adjust(millis)
    }
    return { logged, loseLeaderFor, node, open }
  })

describe("a node without a leader", () => {
  it.scoped.each([
    "SET a 1",
    "GET a",
    "SCAN 0",
    "WATCH a",
    "RAFT READ LINEARIZABLE GET a",
    "RAFT READS local, GET a",
    "MULTI, INCR a, EXEC",
    "SUBSCRIBE news",
    "HELLO 3, CLIENT TRACKING ON BCAST",
    "RAFT STATUS, SET a 1"
  ])("ends an idle connection after 5 s that has sent %s", (commands) =>
    Effect.gen(function*() {
      const { loseLeaderFor, open } = yield* start()
      const client = yield* open(...commands.split(", "))
      yield* loseLeaderFor(5_000)
      expect(yield* isServed(client)).toBe(true)
      yield* TestClock.adjust(100)
      expect(yield* isServed(client)).toBe(false)
    }))

  it.scoped.each([
    "INFO server, RAFT STATUS, RAFT SNAPSHOT, CLUSTER SLOTS",
    "RAFT READ LINEARIZABLE DBSIZE",
    "SET a 1, RAFT READS stale",
    "RAFT READ STALE GET a, SET a 1",
    "HELLO 2 SETNAME raftcache-import, SET a 1"
  ])("keeps a connection that has sent %s", (commands) =>
    Effect.gen(function*() {
      const { logged, loseLeaderFor, open } = yield* start()
      const client = yield* open(...commands.split(", "))
      yield* loseLeaderFor(11_000)
      expect([yield* isServed(client), logged]).toEqual([true, []])
    }))

  it.scoped("first answers the requests that it has accepted, and accepts no more", () =>
    Effect.gen(function*() {
      const { loseLeaderFor, node, open } = yield* start()
      const client = yield* open()
      node.held = true
      client.received = ""
      client.send("INCR a\r\nINCR a\r\nGET a\r\nINCR a\r\n")
      const [first, second, read, third] = yield* Effect.promise(() => node.called(4))
      yield* loseLeaderFor(5_100)
      client.send("INCR a\r\n")
      expect(node.senders[0]!.hasEnded).toBe(true)
      first!.answer({ _tag: "UnknownOutcome" })
      for (const call of [second, third, read]) call!.answer()
      expect(yield* Effect.promise(() => client.ended()))
        .toBe(`-${UNKNOWN_OUTCOME}\r\n:1\r\n-${REFUSALS.NoLeader}\r\n:2\r\n`)
      expect(node.calls).toHaveLength(4)
    }))

  it.scoped("ends a blocking command without a reply", () =>
    Effect.gen(function*() {
      const { loseLeaderFor, node, open } = yield* start()
      const client = yield* open()
      client.received = ""
      client.send("BLPOP jobs 0\r\nPING\r\n")
      yield* Effect.promise(() => node.called(1))
      yield* loseLeaderFor(5_100)
      expect(yield* Effect.promise(() => client.ended())).toBe("")
    }))

  it.scoped("ends a client that has come back, and logs one line for each episode", () =>
    Effect.gen(function*() {
      const { logged, loseLeaderFor, open } = yield* start()
      for (
        const [wait, lines] of [[loseLeaderFor, 1], [TestClock.adjust, 1], [
          loseLeaderFor,
          2
        ]] as const
      ) {
        const client = yield* open("SET a 1")
        yield* wait(5_100)
        expect([yield* isServed(client), logged.length]).toEqual([false, lines])
      }
      expect(logged[0]).toMatch(/no leader for 5 s.*--leaderless-timeout/)
    }))

  it.scoped("does not add up several elections", () =>
    Effect.gen(function*() {
      const { loseLeaderFor, node, open } = yield* start()
      const client = yield* open("SET a 1")
      yield* loseLeaderFor(4_000)
      yield* loseLeaderFor(4_000)
      node.leader = "n2"
      yield* TestClock.adjust(6_000)
      expect(yield* isServed(client)).toBe(true)
    }))

  it.scoped("keeps its clients if it has had no leader since its start", () =>
    Effect.gen(function*() {
      const { open } = yield* start({}, Object.assign(new FakeNode(), { leader: undefined }))
      const client = yield* open("SET a 1")
      yield* TestClock.adjust(11_000)
      expect(yield* isServed(client)).toBe(true)
    }))

  it.scoped("keeps its clients while no quorum can exist elsewhere, and for 5 s more", () =>
    Effect.gen(function*() {
      const { loseLeaderFor, node, open } = yield* start()
      const client = yield* open("SET a 1")
      node.refusing.add("n2")
      yield* loseLeaderFor(9_000)
      node.refusing.clear()
      yield* TestClock.adjust(4_900)
      expect(yield* isServed(client)).toBe(true)
      yield* TestClock.adjust(100)
      expect(yield* isServed(client)).toBe(false)
    }))

  it.scoped.each(
    [
      { leaderlessTimeout: 8_000, electionTimeoutTicks: 30, keptMillis: 8_000 },
      { leaderlessTimeout: 1, electionTimeoutTicks: 30, keptMillis: 1_500 },
      { leaderlessTimeout: 5_000, electionTimeoutTicks: 200, keptMillis: 10_000 },
      { leaderlessTimeout: 0, electionTimeoutTicks: 30, keptMillis: 11_000 }
    ] as const
  )("waits for its timeout and for five election timeouts: %j", (row) =>
    Effect.gen(function*() {
      const { electionTimeoutTicks, keptMillis, leaderlessTimeout } = row
      const { loseLeaderFor, node, open } = yield* start({ leaderlessTimeout })
      node.electionTimeoutTicks = electionTimeoutTicks
      const client = yield* open("SET a 1")
      yield* loseLeaderFor(keptMillis)
      expect(yield* isServed(client)).toBe(true)
      yield* TestClock.adjust(100)
      expect(yield* isServed(client)).toBe(leaderlessTimeout === 0)
    }))
})

describe("+sdown", () => {
  /** The leader has just changed from n2 to this node. */
  const failover = Effect.gen(function*() {
    const { node, open } = yield* start({}, Object.assign(new FakeNode(), { leader: "n2" }))
    node.served.set("n2", { host: "10.0.0.2", port: 6380 })
    const client = yield* open("SUBSCRIBE +sdown")
    yield* TestClock.adjust(100)
    node.leader = "n1"
    const heardAfter = (millis: number) =>
      TestClock.adjust(millis).pipe(
        Effect.zipRight(isServed(client)),
        Effect.map(() => client.received.split("master raftcache 10.0.0.2 6380").length - 1)
      )
    return { heardAfter, node }
  })

  it.scoped("is published once, when a lost leader has had time to answer its writes", () =>
    Effect.gen(function*() {
      const { heardAfter, node } = yield* failover
      node.disconnected.add("n2")
      expect(yield* Effect.forEach([10_000, 500, 11_000], heardAfter)).toEqual([0, 1, 1])
    }))

  it.scoped("is published for a former leader only a request timeout after it is lost", () =>
    Effect.gen(function*() {
      const { heardAfter, node } = yield* failover
      expect(yield* heardAfter(12_000)).toBe(0)
      node.disconnected.add("n2")
      expect(yield* Effect.forEach([5_000, 500], heardAfter)).toEqual([0, 1])
    }))
})
