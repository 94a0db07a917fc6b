import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { TestClock } from "effect/testing"
import * as Alarms from "../../src/live/Alarms.ts"
import { Node } from "../../src/node/Node.ts"
import { fakeNode, QUIET } from "../node/Fakes.ts"

/** The log of a node that reports these statuses, and then nothing unusual. */
const logOf = (statuses: Array<object>, isFull = () => false, meters = {}) =>
  Effect.gen(function*() {
    const status = () => ({
      ...QUIET,
      nowMillis: 10_000,
      leader: "n1",
      appliedIndex: 9,
      ...statuses.shift()
    })
    const state = () => ({ log: { last: 9 }, snapshots: {} })
    const lines: Array<string> = []
    const logger = Logger.make(({ logLevel, message }) =>
      lines.push(`${logLevel.toUpperCase()} ${message}`)
    )
    yield* Layer.build(Alarms.layerOf({
      timeMillis: 10_000,
      get isFull() {
        return isFull()
      }
    })).pipe(
      Effect.provideService(Node, fakeNode({ meters, state, status } as never)),
      Effect.provide(Logger.layer([logger]))
    )
    yield* TestClock.adjust("2 minutes")
    return lines
  }).pipe(Effect.scoped)

describe("a follower that cannot catch up", () => {
  it.effect("is logged once although its rates change, and again when that has ended", () =>
    Effect.gen(function*() {
      const lines = yield* logOf([2.5e6, 2.4e6, 2.6e6].map((taken) => ({
        slowFollowers: [{ id: "n3", taken, written: 9e6 }]
      })))
      assert.deepStrictEqual(lines.map((line) => line.split(". ")[0]), [
        "WARN n3 cannot catch up: it replicates only 2.5 MB/s, and clients write 9 MB/s",
        "INFO this node no longer has a follower that is too slow for the writes"
      ])
    }))
})

describe("a leader with congested links", () => {
  it.effect("is logged once, with the command that transfers leadership", () =>
    Effect.gen(function*() {
      const [warning, ...rest] = yield* logOf(
        [1_200, 900].map((heartbeatDelayMillis) => ({ id: "n1", heartbeatDelayMillis }))
      )
      assert.match(warning!, /^WARN .* n1 are congested: .* 1\.2 s .* raftcache transfer ID/)
      assert.deepStrictEqual(rest, [
        "INFO this node is no longer a leader with congested network links"
      ])
    }))
})

it.effect("a wait for the feature level is logged only if it lasts", () =>
  Effect.gen(function*() {
    const waiting = { awaitsLevel: true, busy: "the leader is old" }
    assert.isEmpty(yield* logOf([waiting, waiting]))
    assert.deepStrictEqual(yield* logOf(Array.from({ length: 20 }, () => waiting)), [
      "ERROR this node serves no requests, because the leader is old",
      "INFO this node no longer waits for the feature level"
    ])
  }))

describe("an operator is needed", () => {
  const levelsOf = (...given: Parameters<typeof logOf>) =>
    Effect.map(logOf(...given), (lines) => lines.map((line) => line.split(" ")[0]).join(" "))

  it.effect.each([
    { clockErrorMillis: 9_000 },
    { nowMillis: 0 },
    { diskWaitMillis: 5_000 },
    { slowFollowers: [{ id: "n3", taken: 1e6, written: 9e6 }] },
    { heartbeatDelayMillis: 900 }
  ])("if %j lasts for a minute without a break", (status) =>
    Effect.gen(function*() {
      const statuses = [...Array(80).fill(status), {}, ...Array(121).fill(status)]
      assert.strictEqual(yield* levelsOf(statuses), "WARN INFO WARN ERROR INFO")
    }))

  it.effect("if the memory is full again and again, but not if it is full for a moment", () =>
    Effect.gen(function*() {
      let polls = 0
      assert.strictEqual(yield* levelsOf([], () => polls++ < 4), "")
      assert.strictEqual(yield* levelsOf([], () => polls++ % 8 === 0), "ERROR")
      assert.strictEqual(yield* levelsOf([], () => true), "ERROR")
    }))
})

it.effect.each(
  [
    ["is replayed", { appliedIndex: 5 }, false],
    ["may be outdated, because there is no leader", { leader: undefined }, false],
    ["is current", {}, true]
  ] as const
)(
  "out of memory counts only the current state: one that %s",
  ([, status, isReported]) =>
    Effect.gen(function*() {
      const reported = new Set<boolean>()
      let polls = 0
      yield* logOf(Array(4).fill(status), () => polls++ < 4, {
        set wasFullLately(value: boolean) {
          reported.add(value)
        }
      })
      assert.strictEqual(reported.has(true), isReported)
    })
)
