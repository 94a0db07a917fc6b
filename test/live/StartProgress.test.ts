import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { TestClock } from "effect/testing"
import * as StartProgress from "../../src/live/StartProgress.ts"
import { Node } from "../../src/node/Node.ts"

/** A follower whose log ends at entry 100. `opened` tells that it has read its data folder. */
const starting = Effect.gen(function*() {
  const lines: Array<string> = []
  const logger = Logger.make(({ logLevel, message }) =>
    lines.push(`${logLevel.toUpperCase()} ${message}`)
  )
  const attach = yield* Effect.provide(
    StartProgress.begin,
    Logger.layer([logger])
  )
  const is = { leader: "n2" as string | undefined, appliedIndex: 0, leaderCommit: 0 }
  const snapshots: { incoming?: object } = {}
  const node = {
    status: () => is,
    state: () => ({ log: { last: 100 }, snapshots }),
    leaderCommit: () => is.leaderCommit
  } as unknown as Node["Service"]
  return { is, lines, snapshots, opened: Effect.provideService(Layer.build(attach), Node, node) }
})

describe("a node that starts", () => {
  it.effect("logs its progress every 10 s, until it has caught up", () =>
    Effect.gen(function*() {
      const { is, lines, opened, snapshots } = yield* starting
      yield* TestClock.adjust(StartProgress.INTERVAL_MILLIS - 1)
      expect(lines).toEqual([])
      yield* TestClock.adjust(1)
      yield* opened
      is.appliedIndex = 40
      yield* TestClock.adjust("10 seconds")
      is.leaderCommit = 900
      snapshots.incoming = { received: 25, snapshot: { id: { index: 800 }, sizeBytes: 50 } }
      yield* TestClock.adjust("10 seconds")
      is.appliedIndex = 900
      yield* TestClock.adjust("1 second")
      is.leaderCommit = 5_000
      yield* TestClock.adjust("1 minute")
      expect(lines).toEqual([
        "WARN after 10 s, this node is still starting, and has not loaded its data yet",
        "WARN after 20 s, this node is still catching up: it has applied 40 of 100 log entries",
        "WARN after 30 s, this node is still catching up: it has applied 40 of 900 log entries, " +
        "and has received 50% of the leader's snapshot",
        "INFO after 31 s, this node has caught up"
      ])
    }))

  it.effect("has not caught up before the leader has reported its last entry", () =>
    Effect.gen(function*() {
      const { is, lines, opened } = yield* starting
      yield* opened
      is.appliedIndex = 100
      yield* TestClock.adjust("1 second")
      is.leaderCommit = 900
      yield* TestClock.adjust("9 seconds")
      expect(lines).toEqual([expect.stringContaining("100 of 900")])
    }))

  it.effect("logs nothing if it is only a moment behind steady writes", () =>
    Effect.gen(function*() {
      const { is, lines, opened } = yield* starting
      yield* opened
      for (let second = 0; second < 30; second++) {
        is.appliedIndex = (is.leaderCommit += 1_000) - 10
        yield* TestClock.adjust("1 second")
      }
      expect(lines).toEqual([])
    }))

  it.effect("does not count the wait for its first leader", () =>
    Effect.gen(function*() {
      const { is, lines, opened } = yield* starting
      is.leader = undefined
      yield* opened
      yield* TestClock.adjust("30 seconds")
      is.leader = "n2"
      yield* TestClock.adjust("9 seconds")
      expect(lines).toEqual([])
      yield* TestClock.adjust("1 second")
      expect(lines).toEqual([expect.stringContaining("0 of 100")])
    }))
})
