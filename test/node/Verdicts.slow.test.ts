/** Long scripts on whole nodes. Each step of a trial takes some time on the test's clock. */
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, References } from "effect"
import { TestClock } from "effect/testing"
import { sha1 } from "../../src/base/bytes/Sha1.ts"
import * as Command from "../../src/contract/Command.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import type { WriteOutcome } from "../../src/node/Node.ts"
import * as Timeouts from "../../src/node/Timeouts.ts"
import * as States from "../../src/raft/State.ts"
import { PENDING_BYTES } from "../../src/service/RequestRules.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment, told, until } from "./TestCluster.ts"

const call = (...words: ReadonlyArray<string>) => Command.encodeCall(Command.words(...words))

const ENDLESS_TEXT = "redis.call('incr', 'a') while true do end"
const ENDLESS = call("eval", ENDLESS_TEXT, "0")
/** Takes longer than the timeout of a request. */
const LONG = call("eval", "for _ = 1, 3e6 do end return redis.call('incr', 'a')", "0")
const KILL = call("script", "kill")

type Cluster = Effect.Success<ReturnType<typeof TestCluster.make>>

const errorOf = (outcome: WriteOutcome): string => {
  const answer = outcome._tag === "Done" ? EncodedReply.read(outcome.answer) : undefined
  return answer?._tag === "Error" ? answer.message : told(outcome)
}

const onTrial = (cluster: Cluster, ids = cluster.ids) =>
  until(() => ids.every((id) => cluster.store(id).trials.current !== undefined))

/** Sends `script`, and returns when all nodes run it. */
const begin = (cluster: Cluster, id: string, script: Uint8Array) =>
  Effect.tap(Effect.forkChild(cluster.write(id, script)), () => onTrial(cluster))

const expectAll = (cluster: Cluster, value: string | undefined, ids = cluster.ids) =>
  Effect.gen(function*() {
    for (const id of ids) expect(yield* elapse(cluster.read(id, "a"))).toBe(value)
    yield* until(() => new Set(ids.map(cluster.digest)).size === 1)
  })

const test = (
  title: string,
  body: (cluster: Cluster, ids: readonly [string, string, string]) => Effect.Effect<void, unknown>,
  limits = States.defaultLimits
) =>
  it.effect(title, () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 3, limits)
      const leader = yield* elapse(cluster.leader)
      yield* elapse(cluster.write(leader, increment("warm")))
      const [one, other] = cluster.ids.filter((id) => id !== leader)
      yield* body(cluster, [leader, one!, other!])
    }).pipe(Effect.provideService(References.MinimumLogLevel, "None")))

describe("a long script", () => {
  test(
    "gets its reply after the timeout, and so do the requests behind it",
    (cluster, [, one]) =>
      Effect.gen(function*() {
        const script = yield* begin(cluster, one, LONG)
        const beganAt = yield* Clock.currentTimeMillis
        const behind = Effect.all([cluster.write(one, increment("a")), cluster.read(one, "b")], {
          concurrency: 2
        })
        const [written, read] = yield* elapse(behind)
        expect([told(yield* Fiber.join(script)), told(written), read]).toEqual([
          "1",
          "2",
          undefined
        ])
        expect((yield* Clock.currentTimeMillis) - beganAt)
          .toBeGreaterThan(Timeouts.defaults.requestTimeoutMillis)
      })
  )

  test(
    "is not sent in a snapshot until the log with its verdict is synced",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        cluster.hub.cut(leader, one)
        const script = call("eval", "for _ = 1, 7e5 do end return redis.call('incr', 'a')", "0")
        yield* Effect.forkChild(cluster.write(leader, script))
        yield* onTrial(cluster, [leader])
        const gate = cluster.gate(leader)
        // The next sync after the snapshot's own is that of the log.
        cluster.disks.get(leader)!.fault = (operation) =>
          void (operation === "rename" && gate.closeUnsafe())
        yield* Effect.gen(function*() {
          yield* elapse(cluster.snapshot(leader))
          cluster.hub.heal()
          yield* TestClock.adjust(2 * Timeouts.defaults.heartbeatMillis)
          expect(cluster.meters(one).snapshotsReceived).toBe(0)
          expect(cluster.state(leader).progress[one]?.mode).toBe("Snapshot")
        }).pipe(Effect.ensuring(gate.open))
        yield* expectAll(cluster, "1")
      }),
    { ...States.defaultLimits, trailingEntries: 0 }
  )

  test("is kept by the next leader", (cluster, [leader, one, other]) =>
    Effect.gen(function*() {
      const script = yield* begin(cluster, one, LONG)
      yield* elapse(cluster.stop(leader))
      expect(told(yield* elapse(Fiber.join(script)))).toBe("1")
      yield* expectAll(cluster, "1", [one, other])
    }))

  test(
    "is run again by a follower that has given up",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        cluster.store(one).trials.guardMemory = () => () => false
        expect(told(yield* elapse(cluster.write(leader, LONG)))).toBe("1")
        yield* expectAll(cluster, "1")
      })
  )

  test(
    "is stopped if the leader lacks the memory",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        cluster.store(leader).trials.guardMemory = () => () => false
        expect(errorOf(yield* elapse(cluster.write(one, LONG)))).toMatch(/more memory/)
        yield* expectAll(cluster, undefined)
      })
  )
})

describe("an endless script", () => {
  test(
    "is stopped at the leader's limit, with its copies",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        cluster.store(one).trials.timeLimitMillis = 1
        cluster.store(leader).trials.timeLimitMillis = 8_000
        const beganAt = yield* Clock.currentTimeMillis
        const sent = [ENDLESS, ENDLESS, increment("a"), ENDLESS]
        const all = Effect.forEach(sent, (each) => cluster.write(one, each), { concurrency: 4 })
        const copy = expect.stringMatching(/an earlier run of the same script/)
        expect((yield* elapse(all)).map(errorOf))
          .toEqual([expect.stringMatching(/limit of time/), copy, "1", copy])
        expect((yield* Clock.currentTimeMillis) - beganAt).toBeGreaterThanOrEqual(8_000)
      })
  )

  test(
    "is ended by SCRIPT KILL at a follower, with other long ones",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        const scripts = [
          yield* begin(cluster, leader, ENDLESS),
          yield* begin(cluster, leader, LONG)
        ]
        expect(cluster.status(one).busy).toMatch(`a script is running: ${sha1(ENDLESS_TEXT)}, for `)
        expect(told(yield* elapse(cluster.write(one, KILL)))).toBe("Ok")
        for (const script of scripts) {
          expect(errorOf(yield* elapse(Fiber.join(script)))).toMatch(/ended by SCRIPT KILL/)
        }
        expect(cluster.status(one).busy).toBeUndefined()
        yield* expectAll(cluster, undefined)
      })
  )

  test(
    "is ended although the node's queue of writes is full",
    (cluster, [leader]) =>
      Effect.gen(function*() {
        yield* begin(cluster, leader, ENDLESS)
        const large = TestCluster.set("b", "x".repeat(PENDING_BYTES / 16))
        const refused = yield* elapse(
          Effect.raceAll(Array.from({ length: 16 }, () => cluster.write(leader, large)))
        )
        expect(refused).toMatchObject({
          reason: "Overloaded",
          busy: expect.stringMatching(/script/)
        })
        expect(told(yield* elapse(cluster.write(leader, KILL)))).toBe("Ok")
      })
  )

  test(
    "does not hold a node again after a restart",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        yield* begin(cluster, leader, ENDLESS)
        yield* elapse(cluster.write(one, KILL))
        yield* elapse(Effect.forEach(cluster.ids, cluster.stop))
        yield* elapse(Effect.forEach(cluster.ids, cluster.start))
        yield* elapse(cluster.leader)
        yield* expectAll(cluster, undefined)
      })
  )

  test(
    "is named in the refusals of a node without a majority",
    (cluster, [leader, one, other]) =>
      Effect.gen(function*() {
        yield* begin(cluster, leader, ENDLESS)
        yield* elapse(Effect.forEach([leader, other], cluster.stop))
        yield* until(() => cluster.status(one).leader === undefined)
        expect(yield* elapse(cluster.write(one, increment("a"))))
          .toMatchObject({ reason: "NoLeader", busy: expect.stringMatching(/a script is running/) })
      })
  )

  test(
    "holds requests at a follower only as long as the leader hears it",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        yield* begin(cluster, leader, ENDLESS)
        const read = yield* Effect.forkChild(cluster.read(one, "a"))
        yield* elapse(Effect.sleep(3 * Timeouts.defaults.requestTimeoutMillis))
        expect([read.pollUnsafe(), cluster.status(one).suspendsTimeouts]).toEqual([undefined, true])
        cluster.hub.cut(one, leader)
        expect(told(yield* elapse(cluster.write(one, increment("a"))))).toBe("UnknownOutcome")
        expect(cluster.status(one)).toMatchObject({ leader, suspendsTimeouts: false })
      })
  )

  test(
    "is not in a snapshot that was asked for meanwhile",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        yield* begin(cluster, leader, ENDLESS)
        const snapshot = yield* Effect.forkChild(cluster.snapshot(one))
        yield* TestClock.adjust(500)
        yield* elapse(cluster.write(leader, KILL))
        expect((yield* elapse(Fiber.join(snapshot)))._tag).toBe("SnapshotTaken")
        yield* elapse(Effect.andThen(cluster.stop(one), cluster.start(one)))
        yield* expectAll(cluster, undefined)
      })
  )

  test(
    "is abandoned by a follower that gets a snapshot instead of the verdict",
    (cluster, [leader, one]) =>
      Effect.gen(function*() {
        yield* begin(cluster, leader, ENDLESS)
        cluster.hub.isolate(one)
        yield* elapse(cluster.write(leader, KILL))
        for (let at = 0; at < 7; at++) yield* elapse(cluster.write(leader, increment("a")))
        yield* elapse(cluster.snapshot(leader))
        cluster.hub.heal()
        yield* until(() => cluster.state(one).log.base.index > 0)
        yield* expectAll(cluster, "7")
      }),
    { ...States.defaultLimits, trailingEntries: 0 }
  )
})
