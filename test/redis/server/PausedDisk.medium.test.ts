/** What the Redis clients of a follower notice while its disk pauses. The nodes are complete. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { TestClock } from "effect/testing"
import * as Readiness from "../../../src/cli/http/Readiness.ts"
import * as Command from "../../../src/contract/Command.ts"
import { Node } from "../../../src/node/Node.ts"
import { defaultLimits } from "../../../src/raft/State.ts"
import { DEFAULT_TIMEOUT_MILLIS } from "../../../src/redis/server/Leaderless.ts"
import { DISK_WAIT_MILLIS } from "../../../src/redis/state/Downloads.ts"
import * as TestCluster from "../../node/TestCluster.ts"
import { elapse, until } from "../../node/TestCluster.ts"
import { serve } from "../ClusterServer.ts"

const BOUND_BYTES = 20_000
const LIMITS = {
  ...defaultLimits,
  aheadBytes: BOUND_BYTES,
  inflightBytes: BOUND_BYTES,
  windowsBytes: BOUND_BYTES
}

/** Longer than a request timeout, and than the time after which clients are sent away. */
const PAUSE_SECONDS = 7

const start = Effect.gen(function*() {
  const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 7, LIMITS)
  const leader = yield* elapse(cluster.leader)
  const id = cluster.ids.find((each) => each !== leader)!
  const server = yield* serve(cluster, id, DEFAULT_TIMEOUT_MILLIS)
  const openGates = Effect.forEach(cluster.ids, (each) => cluster.gate(each).open)
  yield* Effect.addFinalizer(() => Effect.andThen(openGates, elapse(server.close)))
  const open = (...commands: ReadonlyArray<string>) =>
    Effect.gen(function*() {
      const client = server.connect()
      client.send(commands)
      yield* TestClock.adjust(100)
      return client
    })
  const atLeader = (...words: ReadonlyArray<string>) =>
    elapse(cluster.write(leader, Command.encodeCall(Command.words(...words))))
  /** Publishes m1, m2 and so on, one in each second. */
  const publishFor = (seconds: number, meanwhile = () => {}) =>
    Effect.gen(function*() {
      for (let second = 1; second <= seconds; second++) {
        yield* atLeader("publish", "news", `m${second}`)
        meanwhile()
        yield* TestClock.adjust(1_000)
      }
    })
  const pauseBeyondBound = Effect.gen(function*() {
    yield* cluster.gate(id).close
    for (let count = 0; count < 8; count++) {
      yield* atLeader("set", "a", "x".repeat(BOUND_BYTES / 2))
    }
  })
  return { atLeader, cluster, id, open, openGates, pauseBeyondBound, publishFor }
})

const messagesOf = ({ received }: { received: string }) => received.match(/^m\d+/gm)?.length ?? 0

describe("while a follower's disk pauses", () => {
  it.effect("its clients write, read and get messages, also on new connections", () =>
    Effect.gen(function*() {
      const { cluster, id, open, openGates, publishFor } = yield* start
      const [writer, subscriber] = [yield* open("DEL visits"), yield* open("SUBSCRIBE news")]
      yield* cluster.gate(id).close
      yield* publishFor(PAUSE_SECONDS, () => writer.send(["INCR visits", "GET visits"]))
      expect(writer.received).not.toMatch(/^-/m)
      expect(writer.received).toMatch(/:7\r\n\$1\r\n7\r\n$/)
      const late = yield* open("CLIENT SETINFO lib-name redis-py", "INCR visits", "SUBSCRIBE news")
      yield* publishFor(1)
      expect([subscriber, late].map(messagesOf)).toEqual([PAUSE_SECONDS + 1, 1])
      yield* Effect.andThen(openGates, TestClock.adjust(200))
      expect([writer, subscriber, late].filter(({ isClosed }) => isClosed)).toEqual([])
    }))

  it.effect("its subscribers stay if all disks pause, and it is one fsync behind", () =>
    Effect.gen(function*() {
      const { atLeader, cluster, id, open, openGates, publishFor } = yield* start
      const subscriber = yield* open("SUBSCRIBE news")
      yield* cluster.gate(id).close
      yield* atLeader("incr", "visits")
      yield* Effect.forEach(cluster.ids, (each) => cluster.gate(each).close)
      yield* Effect.forkChild(cluster.write(id, TestCluster.increment("visits")))
      yield* TestClock.adjust(PAUSE_SECONDS * 1_000)
      yield* openGates
      yield* publishFor(1)
      expect([subscriber.isClosed, messagesOf(subscriber)]).toEqual([false, 1])
    }))

  it.effect("it is not ready, so that no rollout stops a second node", () =>
    Effect.gen(function*() {
      const { atLeader, cluster, id, openGates } = yield* start
      const node = yield* Effect.provide(Node, cluster.services(id))
      const check = elapse(yield* Readiness.make(node, () => true))
      yield* cluster.gate(id).close
      yield* atLeader("set", "a", "1")
      expect(yield* elapse(cluster.read(id, "a"))).toBe("1")
      expect(Option.getOrNull(yield* check)).toMatch(/the disk of this node/)
      yield* openGates
      expect(yield* check).toEqual(Option.none())
    }))

  it.effect.each([[true, /^-TRYAGAIN[^\n]*\n$/], [false, /^:\d+/]] as const)(
    "it refuses a backup only if its log lacks earlier writes (%s)",
    ([isBehind, reply]) =>
      Effect.gen(function*() {
        const { atLeader, cluster, id, open, openGates } = yield* start
        yield* Effect.andThen(atLeader("set", "a", "1"), TestClock.adjust(100))
        yield* cluster.gate(id).close
        if (isBehind) yield* Effect.andThen(atLeader("set", "a", "2"), TestClock.adjust(100))
        const client = yield* open("RAFT BACKUP")
        yield* TestClock.adjust(DISK_WAIT_MILLIS)
        yield* Effect.andThen(openGates, until(() => cluster.status(id).snapshotIndex > 0))
        yield* until(() => client.received !== "")
        expect(client.received).toMatch(reply)
      })
  )

  it.effect("beyond the bound, a read of a key is refused at once, and a probe waits", () =>
    Effect.gen(function*() {
      const { open, pauseBeyondBound } = yield* start
      const first = yield* open("GET a")
      yield* pauseBeyondBound
      yield* until(() => first.isClosed)
      expect((yield* open("RAFT READ linearizable GET a")).received).toMatch(/^-READONLY/)
      const probe = yield* open("RAFT READ linearizable DBSIZE")
      expect(probe.received).toBe("")
      yield* until(() => probe.received !== "")
      expect(probe.received).toMatch(/^-TRYAGAIN/)
    }))

  it.effect("beyond the bound, a subscriber is sent away once, and misses nothing later", () =>
    Effect.gen(function*() {
      const { open, openGates, pauseBeyondBound, publishFor } = yield* start
      const first = yield* open("SUBSCRIBE news")
      yield* pauseBeyondBound
      yield* until(() => first.isClosed)
      const second = yield* open("CLIENT SETINFO lib-name redis-py", "SUBSCRIBE news")
      expect((yield* open("INCR visits")).received).toMatch(/^-READONLY/)
      yield* publishFor(2)
      yield* Effect.andThen(openGates, TestClock.adjust(1_000))
      expect([second.isClosed, messagesOf(second)]).toEqual([false, 2])
    }))
})
