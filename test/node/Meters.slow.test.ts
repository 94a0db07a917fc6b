/** What a running node counts and times for its metrics. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment } from "./TestCluster.ts"

const IDS = ["n1", "n2", "n3"]

const start = Effect.gen(function*() {
  const cluster = yield* TestCluster.make(IDS, 5)
  const leader = yield* elapse(cluster.leader)
  yield* elapse(cluster.write(leader, increment("n")))
  return { cluster, leader, followers: IDS.filter((id) => id !== leader) }
})

describe("a node", () => {
  it.effect("counts each new leader once", () =>
    Effect.gen(function*() {
      const { cluster, followers, leader } = yield* start
      const before = IDS.map((id) => cluster.meters(id).leaderChanges)
      yield* elapse(cluster.transfer(leader, followers[0]))
      yield* elapse(Effect.sleep(1_000))
      expect(IDS.map((id) => cluster.meters(id).leaderChanges)).toEqual(before.map((n) => n + 1))
    }))

  it.effect("times a slow sync, and the write that waits for it", () =>
    Effect.gen(function*() {
      const { cluster, leader } = yield* start
      const { commits, syncs } = cluster.meters(leader)
      expect(syncs.percentileMicros(100)).toBeLessThan(100_000)
      yield* cluster.gate(leader).close
      const opened = Effect.delay(cluster.gate(leader).open, 150)
      const written = cluster.write(leader, increment("n"))
      yield* elapse(Effect.zip(written, opened, { concurrent: true }))
      expect(commits.count).toBe(2)
      for (const durations of [syncs, commits]) {
        expect(durations.percentileMicros(100)).toBeGreaterThan(100_000)
        expect(durations.percentileMicros(100)).toBeLessThan(300_000)
      }
    }))

  it.effect("counts a write whose outcome is unknown once, and does not time it", () =>
    Effect.gen(function*() {
      const { cluster, followers, leader } = yield* start
      for (const id of followers) yield* cluster.gate(id).close
      expect((yield* elapse(cluster.write(leader, increment("n"))))._tag).toBe("UnknownOutcome")
      expect(cluster.status(leader).pendingWrites).toBe(1)
      for (const id of followers) yield* cluster.gate(id).open
      yield* elapse(Effect.sleep(1_000))
      expect(cluster.status(leader).pendingWrites).toBe(0)
      expect(cluster.meters(leader).unknownWrites).toBe(1)
      expect(cluster.meters(leader).commits.count).toBe(1)
    }))
})
