/** Which members a joining node asks, and for how long. The members are servers with set replies. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, References } from "effect"
import { TestClock } from "effect/testing"
import * as Net from "node:net"
import * as JoinCluster from "../../src/live/JoinCluster.ts"

const self = { id: "n4", host: "127.0.0.1", port: 7104 }

const ADDED = ":7\r\n"
const NO_LEADER = "-CLUSTERDOWN No Raft leader\r\n"
/** Closes the connection without a reply. */
const SILENCE = ""

/** A member that gives these replies in turn, and then repeats the last one. */
const member = (...replies: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    let requests = 0
    const server = Net.createServer((socket) =>
      socket.once("data", () => socket.end(replies[requests++] ?? replies.at(-1)!))
    )
    yield* Effect.callback((resume) =>
      void server.listen(0, "127.0.0.1", () => resume(Effect.void))
    )
    yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
    const { port } = server.address() as Net.AddressInfo
    return { host: "127.0.0.1", port, requests: () => requests }
  })

type Member = Effect.Success<ReturnType<typeof member>>

/** Joins, and skips each delay between two rounds of requests. */
const enter = (at: Member, ...others: ReadonlyArray<Member>) =>
  Effect.gen(function*() {
    const joining = yield* Effect.forkChild(
      JoinCluster.enter(self, { at, others, replaces: undefined })
    )
    while (joining.pollUnsafe() === undefined) {
      yield* Effect.promise(() => new Promise(setImmediate))
      const next = (yield* Clock.currentTimeMillis) + JoinCluster.RETRY_MILLIS
      const { sleeps } = yield* TestClock.testClockWith((clock) => Effect.sync(clock.stateUnsafe))
      if (sleeps.some(([millis]) => millis === next)) {
        yield* TestClock.setTime(next)
      }
    }
    return yield* Fiber.join(joining)
  }).pipe(Effect.provideService(References.MinimumLogLevel, "None"))

describe("a node that joins", () => {
  it.effect("asks the next address if one does not answer or has no leader", () =>
    Effect.gen(function*() {
      const all = yield* Effect.all([
        member(SILENCE),
        member(NO_LEADER),
        member(ADDED),
        member(ADDED)
      ])
      yield* enter(...all)
      assert.deepStrictEqual(all.map(({ requests }) => requests()), [1, 1, 1, 0])
    }))

  it.effect("asks again until a member answers", () =>
    Effect.gen(function*() {
      const late = yield* member(SILENCE, SILENCE, ADDED)
      yield* enter(late)
      assert.strictEqual(late.requests(), 3)
    }))

  it.effect("gives up if no address answers for a long time, and names them all", () =>
    Effect.gen(function*() {
      const [one, other] = yield* Effect.all([member(SILENCE), member(SILENCE)])
      const { message } = yield* Effect.flip(enter(one, other))
      assert.match(message, new RegExp(`^no answer from .*:${one.port} .*; no .*:${other.port} `))
      assert.strictEqual(yield* Clock.currentTimeMillis, JoinCluster.ANSWER_WAIT_MILLIS)
    }))

  it.effect("waits longer for a cluster that answers, but has no leader", () =>
    Effect.gen(function*() {
      const rounds = JoinCluster.ANSWER_WAIT_MILLIS / JoinCluster.RETRY_MILLIS + 5
      const slow = yield* member(...Array<string>(rounds).fill(NO_LEADER), ADDED)
      yield* enter(slow, yield* member(SILENCE))
      assert.strictEqual(slow.requests(), rounds + 1)
    }))

  it.effect("stops at a permanent refusal", () =>
    Effect.gen(function*() {
      const [strict, other] = yield* Effect.all([member("-NOAUTH Log in\r\n"), member(ADDED)])
      assert.strictEqual((yield* Effect.flip(enter(strict, other))).message, "NOAUTH Log in")
      assert.deepStrictEqual([strict.requests(), other.requests()], [1, 0])
    }))
})
